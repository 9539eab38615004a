/*
 * Where decoders put log entries. Headers form a stack: a decoder pushes those of a stream, then
 * for each entry its own, adds the entry and pops back to its mark. Errors are sticky.
 */
#pragma once

#include "base/json_scan.h"
#include "batch/batch.h"
#include "ingest/router.h"
#include "ingest/spread.h"
#include "line/entry.h"
#include "line/level.h"
#include "line/parse.h"
#include "line/time.h"
#include "line/zone.h"

enum { RW_INGEST_HEADERS_MAX = 512 };

#define RW_INGEST_TIME_REFUSED "the time is past the topic's retention.ms, or too far ahead"
#define RW_INGEST_NO_PIPELINES                                                                     \
    "ingest pipelines are not run: change documents in the shipper, or use ignore_fields"

struct rw_ingest_options {
    struct rw_validate_rules rules; /* the topic's */
    enum rw_codec codec;
    int level;
    int64_t retention_ms;     /* the topic's; <= 0: lines of any age keep their time */
    size_t bytes_max;         /* of all records with their headers, before compression */
    int64_t arrival_ns;       /* lines without a time count up from it; 0: all get rules.now_ms */
    struct rw_str time_field; /* "a,b": of documents; empty: the usual names */
    const char *time_format;  /* see line/time.h; NULL: the usual ones */
    struct rw_str time_zone;  /* of times without one; empty: UTC */
    struct rw_zone_files zone_files;
    struct rw_str level_field;        /* "a,b"; empty: the usual names */
    struct rw_line_scale level_scale; /* without steps: the field's name tells it */
    struct rw_spread spread;
    int32_t partitions; /* the topic's */
    uint64_t sender;    /* of its connection: equal numbers go to the same partition */
    struct rw_str tenant;
    struct rw_str ignored_fields; /* "a,b.c,d*" */
    /* With masks or ignored_fields: the request's copy of the lines whose rest is rejected. */
    struct rw_ingest_cuts *refused_pieces;
    uint64_t cuts_scope;        /* tells the topics apart in it */
    bool wraps_lines;           /* see line/wrapped_header.h */
    struct rw_masks *masks;     /* the topic's; may be NULL */
    struct rw_str label_fields; /* "a,b": their fields that become labels */
    struct rw_str extra_labels; /* "a=1,b=2": for every entry */
    enum rw_line_parser parser; /* of lines, and its pattern */
    const struct rw_line_pattern *pattern;
    struct rw_str topic, routes; /* the named topic, and its routes (router.h) */
    /* By a route's topic, from number 1 on. Of these, only `topic`, `refusal`, `spread` and what
     * is said to be the topic's above are used. */
    const struct rw_ingest_options *targets;
    const char *refusal; /* why the topic takes no lines now: one for it fails with RW_E_AGAIN */
    /* Takes each record, of any size, and no batches are made. May be NULL. */
    void (*emit)(void *arg, const struct rw_record *record);
    void *emit_arg;
};

struct rw_ingest_mark {
    size_t bytes, copied_bytes;
    int32_t count, copies;
};

/* Where a batch goes, and what rw_batch_inspect() says of it. */
struct rw_ingest_check {
    int topic; /* as router.h numbers them */
    int32_t partition;
    int code;
    struct rw_validate_result result;
};

/* The lines for one topic. */
struct rw_ingest_output {
    struct rw_builder **builders; /* by partition; NULL until one is needed */
    struct rw_masker *masker;     /* of a route's topic with masks, once a line goes there */
};

/* An entry that is taken apart has to be masked before, but with routes its parts decide whose
 * masks apply. So it is read unmasked, and again if those masks would have changed anything. */
enum rw_ingest_reading {
    RW_INGEST_WHOLE,
    RW_INGEST_IN_PARTS,   /* of `unmasked` */
    RW_INGEST_IN_COLUMNS, /* the same, and a mask may name one of them */
    RW_INGEST_TO_REPEAT,
    RW_INGEST_REPEATED /* `to` is chosen already */
};

struct rw_ingest {
    struct rw_ingest_options options;
    struct rw_buf batches;          /* the result, one after the other */
    struct rw_ingest_check *checks; /* one for each batch */
    size_t n_batches, checks_cap;
    uint64_t accepted, rejected;
    const char *why_rejected; /* the last time */
    uint64_t untimed;         /* of those accepted: they got the time of arrival ... */
    const char *why_untimed;  /* ... the last one that had a time; NULL: none had */
    struct rw_buf reply;      /* the body of the answer, for protocols that have one */
    struct rw_err err;

    size_t bytes;
    struct rw_ingest_output outputs[1 + RW_ROUTE_TOPICS_MAX];
    struct rw_router *router; /* with options.routes */
    int to;                   /* the number of the topic that the last entry went to */
    /* Bit N: the sender may not write to topic N. The caller sets them. */
    uint16_t denied;
    bool rejects_denied; /* the sender cannot repeat a request, so only that entry fails */
    enum rw_ingest_reading reading;
    struct rw_str unmasked;
    struct rw_str text_level; /* of the next line that is added, if it is plain text and was seen */
    struct rw_buf routed_headers;
    struct rw_codecs *codecs; /* lent to the builder that finishes */
    struct rw_buf headers, copies;
    int32_t n_headers, n_copies;
    struct rw_buf name, value; /* the decoders' scratch */
    struct rw_line_record fields, spread_fields;
    struct rw_masker *masker;   /* with options.masks, unless there was no memory */
    const char *why_unchecked;  /* the next line that is added is rejected */
    bool is_piece;              /* the same, if its topic has masks */
    size_t answer_end;          /* bulk.c: of the items before this document's */
    const char *missing_member; /* otlp.c */
    /* join.c */
    struct rw_ingest_held *held;
    size_t n_held;
    struct rw_buf joined;
    bool joins_nothing, is_unfinished;
    /* lines.c */
    struct rw_line_entries entries;
    struct rw_buf entry_labels; /* that _stream_fields has found in the last entry's first line */
    int32_t n_entry_labels;
    uint64_t plain_opening;  /* of the last JSON that no shipper had touched */
    struct rw_str w3c_names; /* of the columns, once the body has named them */
    /* times.c */
    struct rw_str body;       /* the lines that may settle what one of them leaves open */
    struct rw_zone zone;      /* without options.time_zone, the caller may load its host's file */
    bool is_live;             /* the caller knows that the lines have just been written */
    bool is_in_utc;           /* the caller knows that they are not in the host's zone */
    enum rw_line_order order; /* 0: not looked for yet */
    int time_column;          /* the same; -1: there is none */
    struct rw_line_record wrapped[2]; /* a line inside a wrapper, and one inside that */
    uint64_t wrapped_opening;         /* as plain_opening, of the lines inside wrappers */
};

void rw_ingest_init(struct rw_ingest *in, const struct rw_ingest_options *options);
void rw_ingest_deinit(struct rw_ingest *in);

/* Of the topic with this number. */
static inline const struct rw_ingest_options *rw_ingest_options_of(const struct rw_ingest *in,
                                                                   int topic)
{
    return topic ? &in->options.targets[topic - 1] : &in->options;
}

/* A label with an empty value is left out, as in Loki. */
void rw_ingest_push_label(struct rw_ingest *in, struct rw_str name, struct rw_str value);
void rw_ingest_push_metadata(struct rw_ingest *in, struct rw_str name, struct rw_str value);
/* Metadata that repeats a part of another header. It does not count towards RW_INGEST_HEADERS_MAX,
 * and is left out when it is long or there are many. */
void rw_ingest_push_copy(struct rw_ingest *in, struct rw_str name, struct rw_str value);
void rw_ingest_push_level(struct rw_ingest *in, struct rw_str level);
struct rw_ingest_mark rw_ingest_mark(const struct rw_ingest *in);
void rw_ingest_pop(struct rw_ingest *in, struct rw_ingest_mark mark);
/* False: the topic would refuse a record of that time, or delete it at once. */
bool rw_ingest_keeps_time(const struct rw_ingest *in, int64_t time_ns);

/* time_ns <= 0: now. False: it was rejected. */
bool rw_ingest_add(struct rw_ingest *in, int64_t time_ns, struct rw_str line);
/* For text that is taken apart before it is added, whose parts would lack what masks know them by.
 * A view of the text or of `out`. If it cannot be checked, the next line that is added is rejected.
 */
struct rw_str rw_ingest_mask_early(struct rw_ingest *in, struct rw_str text, struct rw_buf *out);
/* Whether the masks cover a field that the entry has only as a column, by its position. */
bool rw_ingest_masks_column(struct rw_ingest *in, struct rw_str name);
/* After rw_ingest_add() of an entry that was taken apart. True: it was not added, and the decoder
 * has to begin again at rw_ingest_mask_early(). */
bool rw_ingest_must_repeat(struct rw_ingest *in);
/* With options.emit: applies routes to a record that was emitted without them. */
void rw_ingest_route_record(struct rw_ingest *in, const struct rw_record *record);
/* Fails at once if the lines of this text will take too much with the headers that are pushed. */
void rw_ingest_expect_lines(struct rw_ingest *in, struct rw_str text);
/* `why` is static. Returns false. */
bool rw_ingest_reject(struct rw_ingest *in, const char *why);
/* The request is malformed. The first failure counts. */
void rw_ingest_fail(struct rw_ingest *in, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Ends the last batch. RW_E_INVAL, RW_E_TOO_BIG or RW_E_NOMEM, with words in in->err. */
RW_MUST int rw_ingest_finish(struct rw_ingest *in);

/* Filebeat's modules name pipelines of their own, which only take lines apart. */
bool rw_ingest_may_skip_pipeline(struct rw_str name);

/* A view of a buffer. */
static inline struct rw_str rw_ingest_text(const struct rw_buf *b)
{
    return (struct rw_str){b->n ? (const char *)b->p : "", (int32_t)b->n};
}

/* What a JSON string says, or another value as it is written; may be a view of `scratch`. */
struct rw_str rw_ingest_json_text(const struct rw_json_value *v, struct rw_buf *scratch);
/* With "_" for each ".", which LogQL does not allow. A view of in->name, as `name` may be. */
struct rw_str rw_ingest_without_dots(struct rw_ingest *in, struct rw_str name);
/* Takes the part before the next `separator` off *rest, without blanks around it. */
struct rw_str rw_ingest_take_item(struct rw_str *rest, char separator);
