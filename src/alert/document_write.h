/* Writes one YAML document, by libyaml's emitter. Failures are sticky in `out`. Every text has a
 * NUL behind it. */
#pragma once

#include <yaml.h>
#include "base/buf.h"
#include "base/slice.h"

/* Only `out` is set at first. */
struct rw_yaml_writer {
    yaml_emitter_t emitter;
    yaml_event_t event;
    struct rw_buf *out;
};

void rw_yaml_begin_document(struct rw_yaml_writer *w);
void rw_yaml_end_document(struct rw_yaml_writer *w);
void rw_yaml_begin_map(struct rw_yaml_writer *w);
void rw_yaml_end_map(struct rw_yaml_writer *w);
/* A key of a map, and the list that is its value; a short one is written on one line. */
void rw_yaml_begin_list(struct rw_yaml_writer *w, struct rw_str key);
void rw_yaml_begin_short_list(struct rw_yaml_writer *w, struct rw_str key);
void rw_yaml_end_list(struct rw_yaml_writer *w);
/* Quoted where a reader would take it for something else than a string. */
void rw_yaml_put_text(struct rw_yaml_writer *w, struct rw_str text);
/* A number, a duration or a truth value. */
void rw_yaml_put_plain(struct rw_yaml_writer *w, struct rw_str text);
/* A key and its text. */
void rw_yaml_put_field(struct rw_yaml_writer *w, const char *key, struct rw_str text);
