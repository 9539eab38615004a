/* See document_write.h. */
#include "alert/document_write.h"

#include <strings.h>
#include "base/assert.h"
#include "base/text.h"

/* `is_made`: what initialising w->event has returned. */
static void emit(struct rw_yaml_writer *w, int is_made)
{
    if (is_made && w->out->failed)
        yaml_event_delete(&w->event);
    else if (!is_made || !yaml_emitter_emit(&w->emitter, &w->event))
        w->out->failed = true;
}

static void put_scalar(struct rw_yaml_writer *w, struct rw_str text, yaml_scalar_style_t style)
{
    emit(w, yaml_scalar_event_initialize(&w->event, NULL, NULL, (const yaml_char_t *)text.p, text.n,
                                         1, 1, style));
}

/* Without quotes, a reader would take these for numbers, truths or null. */
static bool needs_quotes(struct rw_str text)
{
    static const char *const words[] = {"null", "true", "false", "yes", "no", "on", "off"};
    for (size_t i = 0; i < RW_COUNT(words); i++)
        if (strcasecmp(text.p, words[i]) == 0)
            return true;
    return !rw_text_is_letter(text.p[0]);
}

void rw_yaml_put_text(struct rw_yaml_writer *w, struct rw_str text)
{
    RW_ASSERT(text.p);
    put_scalar(w, text,
               strchr(text.p, '\n') ? YAML_LITERAL_SCALAR_STYLE
               : needs_quotes(text) ? YAML_SINGLE_QUOTED_SCALAR_STYLE
                                    : YAML_ANY_SCALAR_STYLE);
}

void rw_yaml_put_plain(struct rw_yaml_writer *w, struct rw_str text)
{
    put_scalar(w, text, YAML_PLAIN_SCALAR_STYLE);
}

void rw_yaml_put_field(struct rw_yaml_writer *w, const char *key, struct rw_str text)
{
    rw_yaml_put_text(w, rw_str(key));
    rw_yaml_put_text(w, text);
}

void rw_yaml_begin_map(struct rw_yaml_writer *w)
{
    emit(w, yaml_mapping_start_event_initialize(&w->event, NULL, NULL, 1, YAML_ANY_MAPPING_STYLE));
}

void rw_yaml_end_map(struct rw_yaml_writer *w)
{
    emit(w, yaml_mapping_end_event_initialize(&w->event));
}

void rw_yaml_begin_list(struct rw_yaml_writer *w, struct rw_str key)
{
    rw_yaml_put_text(w, key);
    emit(w,
         yaml_sequence_start_event_initialize(&w->event, NULL, NULL, 1, YAML_ANY_SEQUENCE_STYLE));
}

void rw_yaml_begin_short_list(struct rw_yaml_writer *w, struct rw_str key)
{
    rw_yaml_put_text(w, key);
    emit(w,
         yaml_sequence_start_event_initialize(&w->event, NULL, NULL, 1, YAML_FLOW_SEQUENCE_STYLE));
}

void rw_yaml_end_list(struct rw_yaml_writer *w)
{
    emit(w, yaml_sequence_end_event_initialize(&w->event));
}

static int take_output(void *out, unsigned char *p, size_t n)
{
    rw_buf_add(out, p, n);
    return !((struct rw_buf *)out)->failed;
}

void rw_yaml_begin_document(struct rw_yaml_writer *w)
{
    w->out->failed |= !yaml_emitter_initialize(&w->emitter);
    yaml_emitter_set_output(&w->emitter, take_output, w->out);
    yaml_emitter_set_unicode(&w->emitter, 1);
    yaml_emitter_set_width(&w->emitter, -1);
    emit(w, yaml_stream_start_event_initialize(&w->event, YAML_UTF8_ENCODING));
    emit(w, yaml_document_start_event_initialize(&w->event, NULL, NULL, NULL, 1));
}

void rw_yaml_end_document(struct rw_yaml_writer *w)
{
    emit(w, yaml_document_end_event_initialize(&w->event, 1));
    emit(w, yaml_stream_end_event_initialize(&w->event));
    yaml_emitter_delete(&w->emitter);
}
