/* The decoders. Each takes a whole, decompressed body; rw_ingest_finish() tells how it went. */
#pragma once

#include "ingest/batches.h"

typedef void rw_ingest_decoder(struct rw_ingest *in, struct rw_str body);

/* Lines of JSON or of any text, indented JSON objects, or arrays of objects. */
rw_ingest_decoder rw_ingest_lines;
rw_ingest_decoder rw_ingest_loki_json, rw_ingest_loki_protobuf;
/* These fill in->reply. */
rw_ingest_decoder rw_ingest_otlp_json, rw_ingest_otlp_protobuf;
void rw_ingest_bulk(struct rw_ingest *in, struct rw_str body, struct rw_str default_index);
/* Elasticsearch's POST /INDEX/_doc. */
void rw_ingest_single(struct rw_ingest *in, struct rw_str body, struct rw_str index);

/* ---- lines.c, also for the other decoders ---- */

struct rw_str rw_ingest_without_bom(struct rw_str text);
/* Whether these whole lines are to be converted from Windows-1252. */
bool rw_ingest_is_latin(struct rw_str lines);
bool rw_ingest_is_tar(struct rw_slice head);
/* Takes the next line that is not blank off *rest, without its LF or CRLF. */
bool rw_ingest_take_line(struct rw_str *rest, struct rw_str *ret_line);
/* By the parser of the options; what that refuses, such as a stack trace, by its look. */
RW_MUST int rw_ingest_parse(const struct rw_ingest *in, struct rw_str line,
                            struct rw_line_record *r);
/* The next line of a text, which is not blank. in->w3c_names may become a view of it. */
void rw_ingest_line(struct rw_ingest *in, struct rw_str line);
/* Adds it as it is, with the time and the labels that its fields give. False: rejected. */
bool rw_ingest_document(struct rw_ingest *in, struct rw_str document);

/* ---- syslog.c ---- */

/* Longer messages are stored in pieces. */
enum { RW_SYSLOG_MESSAGE_MAX = 256 << 10 };

/* One for each TCP connection; starts as all zero. */
struct rw_syslog_framer {
    size_t counted;  /* bytes that are left of a message whose length was announced */
    size_t searched; /* bytes that are known to hold no end of line */
    bool is_piece;   /* what was taken last is a part of a longer message ... */
    bool is_cut;     /* ... and not its last */
};

/* Takes one message off *rest (RFC 6587, either framing). False: it is not complete; call again
 * with *rest and what has come since. */
bool rw_syslog_take_frame(struct rw_syslog_framer *f, struct rw_str *rest,
                          struct rw_str *ret_message);
/* What is no syslog is stored as it is. `sender` stands in for a missing host name. */
void rw_ingest_syslog(struct rw_ingest *in, struct rw_str message, struct rw_str sender);
void rw_ingest_syslog_piece(struct rw_ingest *in, struct rw_str piece, struct rw_str sender);
