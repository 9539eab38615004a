/*
 * Who may lead one partition after crashes and damage: the rules of src/meta/plan.c,
 * src/meta/recovery.c and src/part/part.c, for spin. Three brokers, min.insync.replicas=2.
 * A record is known by its offset and the epoch that wrote it. Sets of brokers are bits.
 *
 * The claim: whoever is elected has every committed record, and a deposed leader commits nothing
 * that its successor lacks. It holds with any number of crashes and silent replicas, and with one
 * disk that lies, whoever answers. check.sh names the variants and the mistakes.
 */
#ifndef RECORDS
#define RECORDS 2
#endif
#ifndef EPOCHS
#define EPOCHS 3 /* leaders that act; the next one is only checked */
#endif

#define NONE      3
#define UNKNOWN   255 /* in place of a record */
#define BIT(r)    (1 << (r))
#define HAS(s, r) (((s) >> (r)) & 1)
#define SIZE(s)   (HAS(s, 0) + HAS(s, 1) + HAS(s, 2))
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define LOG(r, i) logs[(r) * RECORDS + (i)]
#define NO_EPOCHS(r) (LOG(r, 0) == UNKNOWN) /* it knows where it ends, but has neither batches nor epochs */
#ifdef MISTAKE_UNKNOWN_DIFFERS
#define COMPARABLE(a, b) ((a) != (b))
#else
#define COMPARABLE(a, b) (!NO_EPOCHS(a) && !NO_EPOCHS(b))
#endif
#define LATEST(r) (ends[r] > 0 && !NO_EPOCHS(r) -> LOG(r, ends[r] - 1) : 0)
#define AT(r, i)  ((i) < ends[r] -> LOG(r, i) : 0)
#define AGREED(r) (agreed[r] > LATEST(r) -> agreed[r] : LATEST(r))
#define ENDS_LATER(a, b) (LATEST(a) > LATEST(b) || (LATEST(a) == LATEST(b) && ends[a] > ends[b]))
/* is_later(), after agree(a, b) */
#define IS_LATER(a, b) (common < MIN(ends[a], ends[b]) && AGREED(a) != AGREED(b) -> AGREED(a) > AGREED(b) : ENDS_LATER(a, b))
#define FOLLOWED(f, r, n) (!HAS(seen_isr[r], f) || f == r || (acked_in[f] == leads_in[r] && acked[f] >= n))
#define IN_SYNC_MIN MIN(2, SIZE(replicas & ~adding))

/* The controller. */
byte leader = 0, epoch = 1, replicas = 7, adding, isr = 7, eligible, last_known;
bit is_new; /* it has not heard the leader */

/* The disks. */
byte logs[3 * RECORDS], ends[3], agreed[3];

/* What a broker believes, which may be long out of date. leads_in 0: it does not lead. */
byte leads_in[3], seen_isr[3];
byte marks[3]; /* high watermarks; above the end in a log that is short */
bit may_commit[3];
byte acked_in[3], acked[3]; /* by its last fetch */

byte committed[RECORDS], n_committed;
bit has_lied;
byte old_of = NONE, old_log[RECORDS], old_end, old_mark, old_agreed; /* a snapshot of one disk */

hidden byte i, k, common, best, lacking, heard, members;

inline agree(a, b) {
    common = 0;
    do
    :: common < RECORDS && AT(a, common) != 0 && AT(a, common) == AT(b, common) -> common++
    :: else -> break
    od
}

inline cut(r, to) {
    do
    :: ends[r] > to -> ends[r]--; LOG(r, ends[r]) = 0
    :: else -> break
    od
}

/* Only a disk that is rolled back needs agreements, so the other variants are spared their states. */
inline store_agreed(r, e) {
#ifdef ROLL_BACK
    agreed[r] = (e > agreed[r] -> e : agreed[r])
#else
    skip
#endif
}

/* review_agreement() */
inline review_agreement(r) {
    if
    :: marks[r] < ends[r] && LATEST(r) + 1 < epoch -> store_agreed(r, epoch)
    :: else
    fi
}

inline check_has_committed(r) {
    for (i : 0 .. RECORDS - 1) {
        assert(i >= n_committed || AT(r, i) == committed[i])
    }
}

/* ---- the controller ---- */

/* `members` become the in-sync set: list_candidates() */
inline take_members() {
    eligible = (eligible | isr) & ~members & ~last_known & replicas;
    last_known = last_known & ~members & replicas;
    isr = members;
    if
    :: SIZE(isr) >= IN_SYNC_MIN && leader != NONE && !is_new -> eligible = 0; last_known = 0
    :: else
    fi
}

inline elect(r) {
    check_has_committed(r);
    if
    :: epoch < EPOCHS ->
        leader = r;
        epoch++;
        members = (HAS(isr, r) -> isr : BIT(r));
        take_members()
    :: else
    fi
}

inline fence(r) {
    leader = (leader == r -> NONE : leader);
    members = (SIZE(isr) > 1 -> isr & ~BIT(r) : isr);
    take_members()
}

/* rw_plan_doubt() */
inline register_after_crash(r) {
    fence(r);
#ifndef MISTAKE_TRUST_THE_LAST
    last_known = last_known | (BIT(r) & (isr | eligible));
    members = isr & ~BIT(r);
    take_members();
#endif
    leads_in[r] = 0; seen_isr[r] = 0; may_commit[r] = 0; acked_in[r] = 0; acked[r] = 0
}

/* lacks_committed(), for all that were heard. */
inline find_lacking() {
    lacking = 0;
    for (i : 0 .. 2) {
        for (k : 0 .. 2) {
            agree(i, k);
            if
            :: HAS(heard, k) && (ends[i] < marks[k] || (COMPARABLE(i, k) && common < MIN(marks[k], ends[k]))) -> lacking = lacking | BIT(i)
            :: else
            fi
        }
    }
}

/* rw_recovery_choose() */
inline recover() {
    heard = heard & replicas;
    find_lacking();
    best = NONE;
    for (i : 0 .. 2) {
        k = (best == NONE -> i : best);
        agree(i, k);
        if
#ifdef MISTAKE_LATEST_OF_ALL
        :: HAS(heard, i) &&
#else
        :: HAS(heard & last_known, i) &&
#endif
           (best == NONE || HAS(lacking, best) > HAS(lacking, i) ||
            (HAS(lacking, best) == HAS(lacking, i) && IS_LATER(i, best))) -> best = i
        :: else
        fi
    }
    for (i : 0 .. 2) {
        agree(i, best);
        best = (HAS(heard, i) && ends[i] > ends[best] &&
                (common == ends[best] || (marks[i] > ends[best] && marks[i] <= ends[i] && !NO_EPOCHS(i))) -> i : best)
    }
    if
    :: HAS(lacking, best) -> assert(heard != replicas) /* or the partition would wait for good */
    :: !HAS(lacking, best) && NO_EPOCHS(best) -> assert(n_committed == 0) /* its repair is not modeled */
    :: else -> elect(best)
    fi
}

#define WAITS (leader == NONE)
#define CANDIDATES (isr | eligible | last_known)
/* lacks_second_witness() */
#if defined(MISTAKE_ONE_WITNESS)
#define SUFFICE(answers) 1
#elif defined(MISTAKE_ANY_WITNESS)
#define SUFFICE(answers) (SIZE((answers) & replicas) >= 2 || !(CANDIDATES & ~(answers)))
#else
#define SUFFICE(answers) (SIZE((answers) & CANDIDATES) >= 2 || !(CANDIDATES & ~(answers)))
#endif
/* One that is in sync or eligible would be elected without a comparison. */
#define MAY_RECOVER(answers) (WAITS && ((answers) & last_known) && !((answers) & (isr | eligible)) && SUFFICE(answers))

/* ---- a broker ---- */

inline learn(r) {
    leads_in[r] = (leader == r -> epoch : 0);
    seen_isr[r] = (leader == r -> isr : 0);
#ifndef MISTAKE_ONLY_FOLLOWERS_AGREE
    if
    :: leader == r -> review_agreement(r)
    :: else
    fi;
#endif
#ifdef MISTAKE_COMMIT_ALONE
    may_commit[r] = leader == r
#else
    may_commit[r] = leader == r && SIZE(isr) >= IN_SYNC_MIN && !(eligible | last_known)
#endif
}

inline commit(r) {
    k = marks[r];
    assert(k >= n_committed || committed[k] == LOG(r, k));
    committed[k] = LOG(r, k);
    marks[r]++;
    n_committed = (marks[r] > n_committed -> marks[r] : n_committed);
    if
    :: leader != NONE -> check_has_committed(leader)
    :: else
    fi
}

/* One round of a follower: it cuts what differs, or copies a record. */
inline fetch(r) {
    agree(r, leader);
    assert(NO_EPOCHS(r) || common >= MIN(marks[r], ends[r])); /* no follower has to refuse a cut */
    if
    :: common < ends[r] -> k = (common > 0 -> LATEST(r) : 0); store_agreed(r, k); cut(r, common)
    :: common == ends[r] && ends[r] < ends[leader] -> LOG(r, ends[r]) = LOG(leader, ends[r]); ends[r]++
    :: else
    fi;
#ifndef MISTAKE_ONLY_LEADERS_AGREE
    review_agreement(r);
#endif
    acked_in[r] = epoch;
    acked[r] = ends[r];
    marks[r] = (MIN(marks[leader], ends[r]) > marks[r] -> MIN(marks[leader], ends[r]) : marks[r])
}

#define SERVES (leader != NONE && leads_in[leader] == epoch)

active [3] proctype broker() {
end:
    do
    :: d_step { learn(_pid) }
    :: d_step { leads_in[_pid] && ends[_pid] < RECORDS -> LOG(_pid, ends[_pid]) = leads_in[_pid]; ends[_pid]++ }
    :: d_step { may_commit[_pid] && marks[_pid] < ends[_pid] && FOLLOWED(0, _pid, marks[_pid] + 1) &&
                FOLLOWED(1, _pid, marks[_pid] + 1) && FOLLOWED(2, _pid, marks[_pid] + 1) -> commit(_pid) }
    :: d_step { SERVES && leader != _pid && HAS(replicas, _pid) && !leads_in[_pid] -> fetch(_pid) }
    /* The leader waits for one that it proposes, so this is one step. */
    :: d_step { SERVES && !HAS(isr, _pid) && HAS(replicas, _pid) && acked_in[_pid] == epoch && acked[_pid] == ends[leader] ->
                members = isr | BIT(_pid); take_members(); learn(leader) }
    :: d_step { HAS(isr, _pid) -> fence(_pid) }
    :: d_step { register_after_crash(_pid) }
    /* The high watermark is stored every few seconds. */
    :: d_step { marks[_pid] > 0 -> marks[_pid]--; register_after_crash(_pid) }
    :: d_step { WAITS && HAS(isr | eligible, _pid) -> elect(_pid) }
    :: d_step { MAY_RECOVER(BIT(_pid)) -> heard = BIT(_pid); recover() }
    :: d_step { MAY_RECOVER(7 & ~BIT(_pid)) -> heard = 7 & ~BIT(_pid); recover() }
    :: d_step { _pid == 0 && MAY_RECOVER(7) -> heard = 7; recover() }
#ifdef CUT /* also what a snapshot without records does */
    :: d_step { !has_lied && ends[_pid] > 0 -> has_lied = 1; cut(_pid, 0); register_after_crash(_pid) }
    :: d_step { !has_lied && ends[_pid] > 1 -> has_lied = 1; cut(_pid, 1); register_after_crash(_pid) }
#endif
#ifdef LOSE_EPOCHS
    :: d_step { !has_lied && ends[_pid] > 0 -> has_lied = 1; cut(_pid, 1); LOG(_pid, 0) = UNKNOWN; register_after_crash(_pid) }
#endif
#ifdef ROLL_BACK /* to any earlier state, and any number of times */
    :: d_step { old_of == NONE -> old_of = _pid; old_end = ends[_pid]; old_mark = marks[_pid];
                old_agreed = agreed[_pid]; old_log[0] = LOG(_pid, 0); old_log[RECORDS - 1] = LOG(_pid, RECORDS - 1) }
    :: d_step { old_of == _pid -> ends[_pid] = old_end; marks[_pid] = old_mark; agreed[_pid] = old_agreed;
                for (i : 0 .. RECORDS - 1) { LOG(_pid, i) = old_log[i] };
                register_after_crash(_pid) }
#endif
#ifdef NEW_CONTROLLER /* release_candidates() */
    :: d_step { _pid == 0 && !is_new -> is_new = 1 }
    :: d_step { _pid == leader && is_new -> is_new = 0; members = isr; take_members() }
#endif
#ifdef MOVE /* from brokers 0 and 1 to brokers 1 and 2 */
    :: d_step { _pid == 2 && epoch == 1 && isr == 7 && !adding && replicas == 7 && !leads_in[0] && !ends[0] -> adding = 4; isr = 3 }
    :: d_step { _pid == 2 && adding && (isr & 6) == 6 -> adding = 0; replicas = 6; fence(0) }
#endif
    od
}
