/*
 * SURVEY: lists a partition's folder, and acts on what cold/survey.h concludes.
 *
 * 1. Rows whose objects are not there, of records that the segments still have, go. So these are
 *    copied again.
 * 2. Holes are filled with the objects that have their offsets.
 * 3. Notes are put (cold/notes.h), and garbage is removed. If it is void, the metadata must tell
 * that to replicas that are away.
 *
 * A restored partition also lists the folders of its sources. At first its whole log is a hole,
 * which ends where their objects do; there it begins, or at the old log start if that is later.
 * A log that came from a backup, or was lost, goes on behind its own objects in the same way.
 *
 * A *partial* survey of a large folder does only step 3. It lists the notes, and the offsets where
 * garbage is expected. Whatever is unusual makes it list all.
 */
#include "broker/cold/tier_private.h"

#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/cold/folder.h"
#include "broker/cold_state/listing.h"
#include "config/ownership.h"
#include "broker/controller_link/own_keys.h"
#include "broker/metadata/view.h"
#include "broker/partition/troubles.h"
#include "cold/notes.h"
#include "cold/prefixes.h"
#include "meta/levels.h"
#include "meta/tiering.h"
#include "wire/error.h"

enum { DOUBTS_MAX = 5 };
enum { NAMES_PER_SURVEY = 100 }; /* whole listings are so rare that they add this on average */
enum { SURVEYS_MAX = 8 /* on a shard */, REMOVALS_MAX = 4000 /* before uploads have their turn */ };

struct rw_cold_survey {
    struct rw_tier *tier;
    struct rw_link link; /* while it waits for its turn */
    struct rw_folder folder;
    struct rw_cold_listing listing, notes, garbage;
    struct rw_state_listing states;
    struct rw_cold_sources sources;
    size_t n_listed;       /* of them */
    int64_t sources_start; /* their log start, while the partition has yet to begin */
    int64_t sources_end;   /* above 0: the log is to begin there */
    bool takes_over, resumes, is_listing_states;
    struct {
        struct rw_cold_prefixes prefixes; /* yet to be listed */
        int64_t below;                    /* it has the objects that begin below */
        bool lacks_tails;
    } part;
    bool is_partial, is_unusual;
    struct rw_cold_findings findings;
    struct rw_tiering_event result;
    struct rw_own_edits note;
    struct rw_arena arena;
};

static void begin_some(struct rw_cold_shard *home);

static struct rw_cold_survey *survey_of(struct rw_folder *f)
{
    return RW_CONTAINER(f, struct rw_cold_survey, folder);
}

/* why NULL: it has its result. */
static void end_survey(struct rw_cold_survey *v, const char *why)
{
    struct rw_tier *t = v->tier;
    struct rw_cold_shard *home = t->home;
    home->surveys -= rw_list_empty(&v->link);
    rw_list_remove(&v->link);
    t->survey = NULL;
    if (why)
        rw_tier_failed(t, why);
    else
        rw_tier_done(t, v->result);
    rw_cold_listing_deinit(&v->listing);
    rw_cold_listing_deinit(&v->notes);
    rw_cold_listing_deinit(&v->garbage);
    rw_arena_deinit(&v->arena);
    rw_free(v->findings.found);
    rw_free(v);
    begin_some(home);
}

static struct rw_cold_surveyor surveyor_of(const struct rw_cold_survey *v)
{
    struct rw_tier *t = v->tier;
    const struct rw_partition *p = t->partition;
    const struct rw_tiering_facts facts = rw_tier_facts(t);
    return (struct rw_cold_surveyor){.topic_id = p->topic_id,
                                     .sources = &v->sources,
                                     .takes_over = v->takes_over,
                                     .only_reads = rw_tier_why_barred(t) != NULL,
                                     .resumes = v->resumes,
                                     .end = p->part.end,
                                     .rows = p->rows,
                                     .start = rw_max(p->part.start, v->sources_start),
                                     .local_start = rw_max(p->part.local_start, v->sources_end),
                                     .removable = rw_tiering_removable(&t->machine, &facts),
                                     .floor = p->cold.floor,
                                     .stamp = rw_tier_stamp(p),
                                     .leader_epoch = (int32_t)rw_max(p->part.leader_epoch, 0)};
}

/* ---- 3. garbage ---- */

static void garbage_removed(struct rw_folder *f)
{
    struct rw_cold_survey *v = survey_of(f);
    struct rw_tier *t = v->tier;
    v->result.has_failed_removals = f->err.code != RW_OK;
    v->result.has_left_garbage |= f->err.code != RW_OK;
    t->folder.is_known = !v->result.has_left_garbage && !v->is_unusual;
    if (rw_tier_is_current(t) && f->err.code)
        rw_partition_trouble_begin(t->partition, RW_TROUBLE_COLD_STALLED, "%s", f->err.text);
    else if (rw_tier_is_current(t) && !t->due_us && !t->barred)
        rw_partition_trouble_end(t->partition, RW_TROUBLE_COLD_STALLED);
    end_survey(v, NULL);
}

void rw_tier_note_object(struct rw_tier *t, const struct rw_cold_name *name)
{
    t->folder.from = rw_min(t->folder.from, name->from);
    if (name->is_tail)
        t->folder.tails_from = rw_min(t->folder.tails_from, name->from);
}

static int sort_out(struct rw_cold_survey *v, const struct rw_cold_surveyor *s,
                    const struct rw_cold_name *name)
{
    struct rw_tier *t = v->tier;
    const bool is_empty_note = name->note == RW_COLD_START || name->note == RW_COLD_CLAIM;
    if (s->only_reads)
        return RW_OK;
    if (is_empty_note) /* a folder that is given up needs none */
        return t->machine.term.role == RW_TIERING_OFF && rw_uuid_eq(name->topic_id, s->topic_id)
                   ? rw_cold_listing_add(&v->garbage, name)
                   : RW_OK;
    if (rw_cold_is_garbage(name, s)) {
        v->result.has_left_garbage |= v->garbage.n >= REMOVALS_MAX;
        return v->garbage.n < REMOVALS_MAX ? rw_cold_listing_add(&v->garbage, name) : RW_OK;
    }
    const bool is_own = rw_uuid_eq(name->topic_id, s->topic_id);
    if (is_own ? rw_cold_stamp(name) <= s->stamp : s->takes_over)
        v->result.offset = rw_min(v->result.offset, name->to);
    if (is_own && name->note == RW_COLD_CATALOG)
        rw_catalogs_see(t, name);
    if (is_own && name->note == RW_COLD_RECORDS)
        rw_tier_note_object(t, name);
    if (is_own && name->is_tail && !v->part.lacks_tails &&
        name->to > rw_partition_uncopied(t->partition))
        rw_tails_see(t, name);
    return is_own && !v->is_partial && !name->is_tail && rw_cold_is_usable(name, s) &&
                   name->to > rw_partition_uncopied(t->partition)
               ? rw_cold_listing_add(&t->ahead, name)
               : RW_OK;
}

/* A controller that refuses the note for good must not keep the objects for good. */
static void floor_noted(struct rw_node_request *r)
{
    struct rw_cold_survey *v = RW_CONTAINER(r, struct rw_cold_survey, note.ask.base);
    const struct rw_partition *p = v->tier->partition;
    const int16_t error = rw_own_edits_error(&v->note);
    if (!rw_tier_is_current(v->tier) || rw_kerr_retriable(error)) {
        end_survey(v, "no controller has noted that tiering was switched off");
        return;
    }
    if (error)
        rw_diag(p->shard->env->diag, RW_WARN, "cold", "cannot note that tiering was switched off",
                rw_kv_str("dir", p->dir), rw_kv_str("error", rw_kerr_name(error)));
    v->tier->home->noted.topic_id = p->topic_id;
    v->tier->home->noted.floor = p->cold.floor;
    rw_folder_remove(&v->folder, v->garbage.names, v->garbage.n, garbage_removed);
}

/* Apache Kafka's snapshots of the metadata do not tell that tiering was off for a while. */
static bool needs_note(const struct rw_cold_survey *v, const struct rw_cold_surveyor *s)
{
    const struct rw_cold_shard *home = v->tier->home;
    size_t i = 0;
    while (i < v->garbage.n && rw_cold_stamp(&v->garbage.names[i]) >= s->floor &&
           rw_uuid_eq(v->garbage.names[i].topic_id, s->topic_id))
        i++;
    return s->floor > 0 && i < v->garbage.n && rw_own_keys_travel_apart(home->shard) &&
           rw_meta_level(&home->shard->view->meta) < RW_LEVEL_COLD &&
           !(home->noted.floor == s->floor && rw_uuid_eq(home->noted.topic_id, s->topic_id));
}

static void note_floor(struct rw_cold_survey *v, const struct rw_cold_surveyor *s)
{
    const struct rw_own_key key = {RW_STR_LIT(RW_UNTIERED_AT_KEY), RW_STR_NULL, s->topic_id};
    const char *at = rw_arena_printf(&v->arena, "%" PRId64, s->floor - 1);
    if (at && rw_own_edits_add(&v->note, &key, rw_str(at), &v->arena))
        rw_own_edits_send(v->folder.shard, &v->note, &v->arena, floor_noted);
    else
        end_survey(v, "out of memory");
}

static void notes_were_put(struct rw_folder *f)
{
    struct rw_cold_survey *v = survey_of(f);
    if (f->err.code || !rw_tier_is_current(v->tier)) {
        end_survey(v, f->err.code ? f->err.text : "canceled");
        return;
    }
    const struct rw_cold_surveyor s = surveyor_of(v);
    if (needs_note(v, &s))
        note_floor(v, &s);
    else
        rw_folder_remove(f, v->garbage.names, v->garbage.n, garbage_removed);
}

static int plan_notes(struct rw_cold_survey *v)
{
    struct rw_tier *t = v->tier;
    const struct rw_partition *p = t->partition;
    const struct rw_cold_surveyor s = surveyor_of(v);
    const int rc = t->machine.term.role == RW_TIERING_OFF
                       ? RW_OK
                       : rw_cold_notes_plan(&v->listing, &s, p->index, p->cold.taken_over_ms,
                                            &v->notes, &v->garbage);
    const struct rw_cold_name *claim = rw_cold_latest_claim(&v->notes, p->topic_id);
    claim = claim ? claim : rw_cold_latest_claim(&v->listing, p->topic_id);
    t->least_stamp = claim && !s.only_reads ? rw_cold_stamp(claim) : 0;
    return rc;
}

/* Those of the sources are removed only by whole listings. */
static bool has_names_to_take_over(const struct rw_cold_survey *v, struct rw_uuid own)
{
    for (size_t i = 0; v->takes_over && i < v->listing.n; i++)
        if (!rw_uuid_eq(v->listing.names[i].topic_id, own))
            return true;
    return false;
}

/* What the listing covers is learned from it anew. For the rest, the rows tell what expires next.
 */
static void forget_listed(struct rw_cold_survey *v, const struct rw_cold_surveyor *s)
{
    struct rw_tier *t = v->tier;
    t->catalogs.last = (struct rw_cold_name){0};
    if (!v->part.lacks_tails) {
        rw_tails_forget(t);
        t->folder.tails_from = INT64_MAX;
    }
    if (v->is_partial) {
        const struct rw_cold_row *next = rw_cold_rows_find(s->rows, v->part.below);
        v->result.offset = rw_min(v->result.offset, next ? next->to : v->part.below + 1);
        t->folder.from = rw_max(t->folder.from, v->part.below);
        return;
    }
    t->ahead.n = 0;
    t->folder.from = INT64_MAX;
    t->folder.partial_surveys = 0;
    v->is_unusual =
        s->only_reads || v->listing.is_doubtful || has_names_to_take_over(v, s->topic_id);
}

static void remove_garbage(struct rw_cold_survey *v)
{
    struct rw_tier *t = v->tier;
    int rc = plan_notes(v);
    const struct rw_cold_surveyor s = surveyor_of(v);
    v->result.offset = t->doubted_to > s.removable ? s.removable + 1 : INT64_MAX;
    forget_listed(v, &s);
    for (size_t i = 0; i < v->listing.n && !rc; i++)
        rc = sort_out(v, &s, &v->listing.names[i]);
    if (rc)
        end_survey(v, "out of memory");
    else
        rw_folder_put(&v->folder, v->notes.names, v->notes.n, rw_slice("", 0), notes_were_put);
}

/* ---- 2. holes ---- */

/* A replica that has lost its rows, was restored or was elected uncleanly may not know that its
 * first records were deleted. That they are in no object is no proof of it, but a note is, and so
 * is a void object. */
static int64_t proven_start(const struct rw_cold_survey *v)
{
    const struct rw_cold_surveyor s = surveyor_of(v);
    const int64_t deleted_below =
        rw_max(rw_cold_deleted_below(&v->listing), rw_cold_void_below(&v->listing, &s));
    return v->listing.is_doubtful ? 0 : rw_min(v->findings.first_present, deleted_below);
}

/* The end of the last gap that disabling tiering has left, or 0. An earlier leader may have
 * uploaded some of the records again, but a log cannot have a gap. */
static int64_t end_of_void_gaps(const struct rw_cold_survey *v)
{
    const struct rw_cold_surveyor s = surveyor_of(v);
    const int64_t void_below = rw_partition_void_below(v->tier->partition);
    int64_t from, to = s.start, end = 0;
    while (to < void_below && !v->listing.is_doubtful &&
           rw_cold_next_gap(&v->listing, &s, to, &from, &to) && from < void_below)
        end = rw_min(to, void_below);
    return end;
}

/* Moves those of the found rows to the front whose headers have come, and returns how many. */
static size_t keep_described(struct rw_cold_survey *v)
{
    const struct rw_partition *p = v->tier->partition;
    struct rw_cold_row *rows = v->findings.found;
    size_t n = 0;
    for (size_t i = 0; i < v->findings.n_found; i++) {
        rows[i].put_ms = rw_clocks_now(v->folder.shard).agreed_ms;
        /* The cluster that wrote it went on after the backup. Clients would wait for its epoch. */
        rows[i].is_foreign |=
            p->cold.floor == 0 && rows[i].object.name.epoch > p->part.leader_epoch;
        if (rows[i].object.size > 0)
            rows[n++] = rows[i];
    }
    return n;
}

/* False: some of them are still missing. */
static bool add_found(struct rw_cold_survey *v)
{
    struct rw_partition *p = v->tier->partition;
    struct rw_cold_findings *found = &v->findings;
    const size_t n = keep_described(v);
    if (n == 0 || rw_partition_add_rows(p, found->found, n))
        return found->n_found == 0;
    rw_diag(p->shard->env->diag, RW_INFO, "cold", "found the objects of lost rows",
            rw_kv_str("dir", p->dir), rw_kv_uint("objects", n));
    return n == found->n_found;
}

/* To go on behind the objects takes the segments away, so the bucket must have all their records.
 */
static bool would_lose_records(struct rw_cold_survey *v, const struct rw_cold_seed *seed)
{
    const struct rw_partition *p = v->tier->partition;
    struct rw_cold_surveyor s = surveyor_of(v);
    int64_t from, to;
    s.rows = seed->rows;
    s.local_start = p->part.end;
    if (!rw_cold_next_gap(&v->listing, &s, p->part.local_start, &from, &to))
        return false;
    rw_partition_trouble_begin(p, RW_TROUBLE_COLD_MISSING,
                               "writes wait: the bucket goes on to offset %" PRId64
                               ", but only the restored log has those from %" PRId64
                               " to below %" PRId64 "; trim them, or delete " RW_RESTORED_ENDS_KEY,
                               seed->offset, from, to);
    return true;
}

/* Damage may come from the way here, so it is believed only when it stays. It leaves a hole. */
static void begin_behind_objects(struct rw_cold_survey *v)
{
    struct rw_partition *p = v->tier->partition;
    struct rw_cold_findings *found = &v->findings;
    struct rw_cold_surveyor s = surveyor_of(v);
    const size_t n = keep_described(v);
    if ((n < found->n_found || v->listing.is_doubtful) && v->tier->machine.failures < DOUBTS_MAX) {
        end_survey(v, "objects or keys that the partition is to go on from are damaged");
        return;
    }
    s.start = rw_max(s.start, proven_start(v));
    if (p->part.end == 0) /* a log from a backup keeps what it has brought */
        s.start = rw_max(s.start, rw_cold_restored_start(&v->listing, &s));
    const struct rw_cold_keep all = {s.start, INT64_MAX, p->cold.floor};
    struct rw_cold_seed *seed = rw_zalloc(sizeof(*seed));
    if (!seed || rw_cold_rows_merge(p->rows, found->found, n, all, &seed->rows)) {
        rw_free(seed);
        end_survey(v, "out of memory");
        return;
    }
    seed->start = s.start;
    seed->floor = p->cold.floor;
    seed->offset = v->sources_end;
    if (would_lose_records(v, seed)) {
        rw_cold_seed_free(seed);
        end_survey(v, "the restored log cannot go on behind the objects");
        return;
    }
    rw_diag(p->shard->env->diag, RW_INFO, "cold", "a restored partition begins behind its objects",
            rw_kv_str("dir", p->dir), rw_kv_uint("objects", n), rw_kv_int("start", seed->start),
            rw_kv_int("end", seed->offset));
    s.rows = seed->rows;
    if (!rw_tier_tell_gaps(p, &v->listing, &s)) /* before the restore gets its answer */
        rw_partition_trouble_end(p, RW_TROUBLE_COLD_MISSING);
    p->cold.work.seed = seed;
    rw_partition_cut(
        p, (struct rw_cut){.reason = RW_CUT_IN_BUCKET, .everything = true, .offset = seed->offset});
    end_survey(v, NULL);
}

static void headers_came(struct rw_folder *f)
{
    struct rw_cold_survey *v = survey_of(f);
    struct rw_tier *t = v->tier;
    struct rw_partition *p = t->partition;
    if (!rw_tier_is_current(t)) {
        end_survey(v, "canceled");
        return;
    }
    const bool is_filled = v->sources_end == 0 && add_found(v);
    if (f->err.code || (v->sources_end > 0 && !rw_partition_awaits_bucket(p))) {
        end_survey(v, f->err.code ? f->err.text : "canceled");
        return;
    }
    if (v->sources_end > 0) {
        begin_behind_objects(v);
        return;
    }
    const int64_t old_start = p->part.start, proven = proven_start(v);
    const int64_t void_end = rw_max(proven, is_filled ? end_of_void_gaps(v) : 0);
    rw_partition_trim_cold(p, rw_min(proven, rw_cold_deleted_below(&v->listing)));
    rw_partition_trim_void(p, void_end);
    if (p->part.start > old_start)
        rw_diag(p->shard->env->diag, RW_WARN, "cold",
                "the log starts later than this replica knew: the first objects were deleted",
                rw_kv_str("dir", p->dir), rw_kv_int("old_start", old_start),
                rw_kv_int("start", p->part.start));
    /* They answer within moments as a rule. Uploads must not wait for one that is down. */
    if (void_end > p->part.start && t->machine.failures < DOUBTS_MAX) {
        end_survey(v, "other replicas may have the records of deleted objects");
        return;
    }
    const struct rw_cold_surveyor s = surveyor_of(v);
    const bool is_whole =
        is_filled && !v->findings.lacks_more && v->findings.first_present <= p->part.start;
    t->missing_below = is_whole ? 0 : rw_tier_tell_gaps(p, &v->listing, &s);
    v->result.is_missing = t->missing_below > 0;
    if (!v->result.is_missing)
        rw_partition_trouble_end(p, RW_TROUBLE_COLD_MISSING);
    remove_garbage(v);
}

/* ---- 1. the listing ---- */

/* With another prefix or bucket than before, the folder has none of the cold records. What was put
 * there would be missing once the setting is corrected. */
static bool is_wrong_place(const struct rw_cold_survey *v)
{
    const struct rw_cold_surveyor s = surveyor_of(v);
    int64_t from, to;
    return v->listing.n == 0 && rw_cold_next_gap(&v->listing, &s, s.start, &from, &to) &&
           from == s.start && to == s.local_start &&
           rw_partition_void_below(v->tier->partition) < to;
}

static void judge_ownership(struct rw_cold_survey *v)
{
    struct rw_tier *t = v->tier;
    const struct rw_partition *p = t->partition;
    for (size_t i = 0; i < v->sources.n; i++)
        v->takes_over &=
            !rw_cold_is_claimed_by_other(&v->listing, v->sources.ids[i], p->cold.taken_over_ms);
    if (rw_cold_is_claimed_by_other(&v->listing, p->topic_id, p->cold.taken_over_ms))
        t->barred = RW_COLD_IS_CLAIMED;
    else if (!rw_partition_awaits_sources(p) && is_wrong_place(v))
        t->barred = "nothing is put while the bucket has none of the partition's cold records; "
                    "correct rollway.cold.bucket and .prefix, or trim them";
    else
        t->barred = NULL;
}

/* False: it may have objects, although none was listed. */
static bool find_beginning(struct rw_cold_survey *v)
{
    struct rw_partition *p = v->tier->partition;
    const struct rw_cold_surveyor s = surveyor_of(v);
    const int64_t end = rw_cold_sources_end(&v->listing, &s);
    if (end <= p->part.end && v->listing.is_doubtful && v->tier->machine.failures < DOUBTS_MAX)
        return false;
    v->sources_end = rw_max(rw_max(end, v->sources_start), rw_cold_deleted_below(&v->listing));
    if (v->sources_end > p->part.end)
        return true;
    v->sources_end = 0;
    p->cold.has_no_sources |= p->part.end == 0;
    p->cold.has_resumed = v->resumes;
    return true;
}

static void judge_listing(struct rw_cold_survey *v)
{
    struct rw_partition *p = v->tier->partition;
    rw_cold_listing_sort(&v->listing);
    judge_ownership(v);
    v->resumes = v->tier->machine.term.role == RW_TIERING_LEADS && rw_partition_awaits_objects(p);
    if (v->resumes && p->part.end > 0 && is_wrong_place(v)) {
        const struct rw_cold_surveyor s = surveyor_of(v);
        (void)rw_tier_tell_gaps(p, &v->listing, &s);
        end_survey(v, v->tier->barred);
        return;
    }
    if ((rw_partition_awaits_sources(p) && v->sources.n == 0) ||
        ((v->resumes || rw_partition_awaits_sources(p)) && !find_beginning(v))) {
        end_survey(v, "the folders that the partition is to go on from could not be listed");
        return;
    }
    const struct rw_cold_surveyor s = surveyor_of(v);
    if (rw_cold_survey(&v->listing, &s, &v->findings)) {
        end_survey(v, "out of memory");
        return;
    }
    if (v->findings.first_absent < INT64_MAX && !s.only_reads) {
        rw_diag(p->shard->env->diag, RW_WARN, "cold",
                "an object is not in the bucket: its records are copied again",
                rw_kv_str("dir", p->dir), rw_kv_int("offset", v->findings.first_absent));
        rw_partition_clip_rows(p, v->findings.first_absent);
    }
    rw_folder_describe(&v->folder, &v->listing, v->findings.found, v->findings.n_found,
                       headers_came);
}

/* To a partition from a backup, an empty folder means "nothing newer" only under the prefix of the
 * cluster that was backed up, and a state of that cluster shows which that is. A take-over ends the
 * doubt: without such a state it must be forced. */
static bool needs_state_of_origin(const struct rw_cold_survey *v)
{
    const struct rw_partition *p = v->tier->partition;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    if (v->listing.n > 0 || !p->cold.is_copy || v->tier->machine.term.role != RW_TIERING_LEADS ||
        !rw_partition_awaits_objects(p))
        return false;
    for (size_t i = 0; t && i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, RW_RESTORED_ENDS_KEY))
            return true;
    return false;
}

static void origin_sought(struct rw_state_listing *l)
{
    struct rw_cold_survey *v = RW_CONTAINER(l, struct rw_cold_survey, states);
    v->is_listing_states = false;
    if (l->call.code || !rw_tier_is_current(v->tier)) {
        end_survey(v, l->call.code ? l->call.err.text : "canceled");
        return;
    }
    const struct rw_uuid own = rw_state_life(l->shard);
    bool is_found = !needs_state_of_origin(v);
    for (size_t i = 0; i < l->n; i++)
        is_found |= rw_cold_life_may_be_origin(l->names[i].life, own);
    if (is_found) {
        judge_listing(v);
        return;
    }
    const char *prefix = rw_config_text(l->shard->config, "rollway.cold.prefix");
    rw_partition_trouble_begin(v->tier->partition, RW_TROUBLE_COLD_MISSING,
                               "writes wait: the bucket has nothing of the backup's cluster under "
                               "the prefix \"%s\"; correct that, or if its objects are gone, run "
                               "`rollway cold restore --take-over --force`",
                               prefix ? prefix : "");
    end_survey(v, "the restored log cannot tell whether the bucket has newer records");
}

static void folder_listed(struct rw_folder *f)
{
    struct rw_cold_survey *v = survey_of(f);
    if (f->err.code || !rw_tier_is_current(v->tier)) {
        end_survey(v, f->err.text);
        return;
    }
    v->result.pages += f->pager.pages - 1;
    if (v->n_listed < v->sources.n) {
        rw_folder_list(f, v->sources.ids[v->n_listed++], v->tier->partition->index, SIZE_MAX,
                       &v->listing, folder_listed);
    } else if (needs_state_of_origin(v)) {
        v->states = (struct rw_state_listing){f->shard, &v->arena, .done = origin_sought};
        v->is_listing_states = true;
        rw_state_listing_start(&v->states);
    } else {
        judge_listing(v);
    }
}

/* The folders of the sources are listed only when there is something to find or remove there. A
 * source that this cluster has is never taken over. */
static void choose_sources(struct rw_cold_survey *v, const struct rw_partition *p)
{
    const struct rw_meta *meta = &p->shard->view->meta;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, p->topic_id);
    if (!p->config.tier.takes_over && !rw_partition_awaits_sources(p) &&
        !rw_partition_lacks_rows(p) && !v->tier->machine.is_missing)
        return;
    for (size_t i = 0; t && i < t->n_configs; i++) {
        if (rw_str_is(t->configs[i].name, "rollway.cold.source") &&
            !rw_cold_sources_parse(t->configs[i].value, &v->sources))
            v->sources.n = 0;
        if (rw_str_is(t->configs[i].name, "rollway.cold.source.starts") &&
            rw_partition_awaits_sources(p))
            rw_cold_starts_parse(t->configs[i].value, p->index, &v->sources_start);
    }
    v->takes_over = p->config.tier.takes_over;
    for (size_t i = 0; i < v->sources.n; i++)
        v->takes_over &= !rw_meta_topic_by_id(meta, v->sources.ids[i]);
}

static void list_all(struct rw_cold_survey *v)
{
    const struct rw_partition *p = v->tier->partition;
    v->is_partial = v->part.lacks_tails = false;
    rw_cold_listing_deinit(&v->listing);
    choose_sources(v, p);
    rw_folder_list(&v->folder, p->topic_id, p->index, SIZE_MAX, &v->listing, folder_listed);
}

static bool only_has_to_remove(struct rw_tier *t)
{
    const struct rw_tiering *m = &t->machine;
    return m->term.role == RW_TIERING_LEADS && m->has_surveyed && !m->is_unsure && !m->is_missing &&
           !rw_partition_lacks_rows(t->partition) && !rw_partition_awaits_bucket(t->partition);
}

static void list_next_prefix(struct rw_folder *f)
{
    struct rw_cold_survey *v = survey_of(f);
    struct rw_cold_prefixes *left = &v->part.prefixes;
    const struct rw_partition *p = v->tier->partition;
    if (!rw_tier_is_current(v->tier)) {
        end_survey(v, "canceled");
        return;
    }
    if (left->n > 0 && !f->err.code) {
        rw_folder_list_prefix(f, p->topic_id, p->index, left->at[--left->n], SIZE_MAX, &v->listing,
                              list_next_prefix);
        return;
    }
    rw_cold_listing_sort(&v->listing);
    const struct rw_cold_name *claim = rw_cold_latest_claim(&v->listing, p->topic_id);
    /* A store may also refuse prefixes that do not end with a slash. */
    if (f->err.code || v->listing.is_doubtful || (claim ? claim->to : 0) != p->cold.taken_over_ms ||
        !only_has_to_remove(v->tier))
        list_all(v);
    else
        remove_garbage(v);
}

static void begin_listing(struct rw_cold_survey *v)
{
    struct rw_tier *t = v->tier;
    const struct rw_partition *p = t->partition;
    v->is_partial = t->folder.is_known && rw_tier_is_current(t) && only_has_to_remove(t) &&
                    t->folder.partial_surveys < rw_cold_rows_count(p->rows) / NAMES_PER_SURVEY;
    t->folder.is_known = false;
    if (!v->is_partial) {
        list_all(v);
        return;
    }
    t->folder.partial_surveys++;
    v->part.below = surveyor_of(v).removable;
    v->part.lacks_tails = t->tails.least_to == 0 || t->tails.least_to > rw_partition_uncopied(p);
    /* They are listed last, so a claim is seen as late as can be. */
    rw_cold_prefixes_add_notes(&v->part.prefixes);
    rw_cold_prefixes_add_range(&v->part.prefixes, t->folder.from, v->part.below);
    if (!v->part.lacks_tails)
        rw_cold_prefixes_add_range(&v->part.prefixes, t->folder.tails_from, p->part.end);
    list_next_prefix(&v->folder);
}

static void begin_some(struct rw_cold_shard *home)
{
    while (home->surveys < SURVEYS_MAX && !rw_list_empty(&home->to_survey) && !home->is_stopped) {
        struct rw_cold_survey *v =
            RW_CONTAINER(rw_list_pop(&home->to_survey), struct rw_cold_survey, link);
        home->surveys++;
        begin_listing(v);
    }
}

void rw_tier_survey(struct rw_tier *t)
{
    struct rw_shard *s = t->home->shard;
    struct rw_cold_survey *v = t->survey = s->broker->bucket ? rw_zalloc(sizeof(*v)) : NULL;
    if (!v) {
        rw_tier_failed(t, s->broker->bucket ? "out of memory" : RW_COLD_NO_BUCKET);
        return;
    }
    v->tier = t;
    rw_arena_init(&v->arena, 0);
    v->result = (struct rw_tiering_event){.kind = RW_TIERING_DONE, .pages = 1};
    v->folder.shard = s;
    rw_list_push(&t->home->to_survey, &v->link);
    begin_some(t->home);
}

void rw_tier_cancel_survey(struct rw_tier *t)
{
    struct rw_cold_survey *v = t->survey;
    if (!rw_list_empty(&v->link)) {
        end_survey(v, "canceled");
        return;
    }
    rw_folder_cancel(&v->folder);
    if (v->is_listing_states)
        rw_bucket_cancel(v->folder.shard->broker->bucket, &v->states.call);
}
