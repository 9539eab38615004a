/*
 * The alerts of one rule, and when it is evaluated next.
 *
 *   found        not active   ->  pending, and after `for` firing
 *   not found    pending      ->  not active
 *   not found    firing       ->  resolved, after `keep_firing_for`
 *   failure      any          ->  the same; the failure itself becomes an alert
 *
 * An alert is kept until every receiver has heard of its end. Receivers are bits of a mask. All
 * Alertmanagers count as one, since one that hears late of an alert would page again. They keep
 * alerts in memory only, so each hears again and again what fires and what has just ended.
 */
#pragma once

#include "alert/findings.h"
#include "base/list.h"

enum { RW_RECEIVERS_MAX = 8, RW_ALERT_RESEND_MS = 60000 };

struct rw_alert {
    char *labels, *annotations, *lines, *link; /* the last two may be NULL */
    char *twin_labels; /* `labels` with RW_TWIN_LABEL, if it has got that (twins.h) */
    double value;
    bool is_failure;
    bool is_new;        /* it has fired or was loaded, and nobody has looked for its twin yet */
    int64_t active_ms;  /* since when it is found; 0: it is not */
    int64_t missing_ms; /* since when it fires only by keep_firing_for */
    int64_t fired_ms, resolved_ms; /* of the last time that it fired; 0: not yet */
    int64_t told_ms;               /* when the last receiver first heard that */
    int64_t end_told_ms;           /* when an Alertmanager heard of its end; 0: no repeats */
    bool is_settled;               /* all have heard of its end, which is only repeated */
    unsigned told_firing, told_resolved;
    unsigned fresh;                            /* these need not hear of it again yet */
    unsigned telling_firing, telling_resolved; /* a notice is under way */
};

static inline bool rw_alert_is_firing(const struct rw_alert *a)
{
    return a->fired_ms && !a->resolved_ms;
}

/* As they are shown, sent and stored. */
static inline const char *rw_alert_labels(const struct rw_alert *a)
{
    return a->twin_labels ? a->twin_labels : a->labels;
}

struct rw_rule_watch {
    struct rw_rule_place place; /* place.rule is NULL once the rule is deleted */
    struct rw_alert *alerts;    /* by their labels */
    size_t n_alerts, cap_alerts;
    bool is_changed; /* its alerts differ from the stored ones */
    bool has_new;    /* one of them is_new */
    unsigned news;   /* receivers that may have something to hear */

    int64_t evaluated_ms; /* the last time that is dealt with; 0: none */
    int64_t window_ms;    /* of its condition; 0: not known */
    int64_t retry_ms;     /* no evaluation begins before */
    int64_t resent_ms, ends_resent_ms;
    struct rw_rule_pause {
        int64_t from_ms, resume_ms; /* evaluations wait for the second */
        int64_t hold_ms;            /* those for earlier times resolve nothing */
    } pause;
    int64_t probed_ms;        /* when its selectors were last looked up; 0: never */
    bool lacks_stream;        /* one of them matched nothing then */
    bool matches_only_stored; /* it has done so since its last real match */
    /* Of the last evaluation at this broker. */
    int64_t ended_ms, took_ms;
    struct rw_err err;
    const char *warning; /* static; may be NULL */
};

void rw_rule_watch_deinit(struct rw_rule_watch *w);
/* NULL: it has no alert with these labels. */
const struct rw_alert *rw_rule_watch_find(const struct rw_rule_watch *w, struct rw_str labels);

/* ---- evaluations. A time of theirs is on the rule's schedule, before `query_offset`. ---- */

/* Lines could not be stored since the last one, and their senders need time to return. */
void rw_rule_watch_pause(struct rw_rule_watch *w, int64_t now_ms);
/* Whether lines of that time may be missing because of the last pause. */
bool rw_rule_watch_is_held(const struct rw_rule_watch *w, int64_t at_ms);
/* When the next one may begin. */
int64_t rw_rule_watch_due_ms(const struct rw_rule_watch *w, int64_t now_ms);
/* The time that it is for. After a pause that is an earlier one, so that no line goes unseen.
 * *ret_skips: the pause was too long for that. */
int64_t rw_rule_watch_next_ms(const struct rw_rule_watch *w, int64_t now_ms, bool *ret_skips);
/* Whether the finding with these labels would fire at that time, and has no lines yet. */
bool rw_rule_watch_wants_lines(const struct rw_rule_watch *w, struct rw_str labels, int64_t at_ms);
/* Unless `is_whole`, something may be missing, and nothing is resolved. RW_E_NOMEM. */
RW_MUST int rw_rule_watch_see(struct rw_rule_watch *w, struct rw_findings found, int64_t at_ms,
                              bool is_whole);
/* Sets w->err, and begins or ends the alert about it. `err` is NULL after a success. */
void rw_rule_watch_judge(struct rw_rule_watch *w, const struct rw_err *err, int64_t now_ms);
/* Takes the lines from the alerts that began to fire before that time. */
void rw_rule_watch_forget_lines(struct rw_rule_watch *w, int64_t before_ms);
/* Its rule is deleted. */
void rw_rule_watch_resolve_all(struct rw_rule_watch *w, int64_t now_ms);

/* ---- receivers ---- */

enum rw_alert_news { RW_NO_NEWS, RW_NEWS_FIRING, RW_NEWS_RESOLVED };

/* `forgets`: the receiver has to hear again and again. */
enum rw_alert_news rw_alert_news_for(const struct rw_alert *a, unsigned receiver, bool forgets,
                                     int64_t now_ms);
/* The notice that was under way has arrived, or has not. `managers` are all Alertmanagers if the
 * receiver is one, and else 0. */
void rw_rule_watch_told(struct rw_rule_watch *w, unsigned receiver, unsigned managers,
                        bool has_arrived, int64_t now_ms);
/* From time to time: has what fires sent again, and forgets what all have heard. */
void rw_rule_watch_review(struct rw_rule_watch *w, unsigned receivers, int64_t now_ms);

/* Adds an alert behind the others, with copies of the texts. NULL: no memory. */
struct rw_alert *rw_rule_watch_add(struct rw_rule_watch *w, const struct rw_finding *f);
