/* Rules as YAML, by libyaml's emitter. Failures are sticky in the buffer. */
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include <yaml.h>
#include "alert/rules.h"
#include "base/assert.h"
#include "base/human.h"
#include "base/text.h"

struct writer {
    yaml_emitter_t emitter;
    yaml_event_t event;
    struct rw_buf *out;
};

/* `is_made`: what initialising w->event has returned. */
static void emit(struct writer *w, int is_made)
{
    if (is_made && w->out->failed)
        yaml_event_delete(&w->event);
    else if (!is_made || !yaml_emitter_emit(&w->emitter, &w->event))
        w->out->failed = true;
}

static void put_scalar(struct writer *w, struct rw_str text, yaml_scalar_style_t style)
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

static void put_text(struct writer *w, struct rw_str text)
{
    RW_ASSERT(text.p);
    put_scalar(w, text,
               strchr(text.p, '\n') ? YAML_LITERAL_SCALAR_STYLE
               : needs_quotes(text) ? YAML_SINGLE_QUOTED_SCALAR_STYLE
                                    : YAML_ANY_SCALAR_STYLE);
}

static void put_field(struct writer *w, const char *key, struct rw_str text)
{
    put_text(w, rw_str(key));
    put_text(w, text);
}

static void put_duration(struct writer *w, const char *key, int64_t ms)
{
    char text[RW_HUMAN_SIZE];
    if (ms == 0)
        return;
    put_text(w, rw_str(key));
    put_scalar(w, rw_str(rw_exact_ms(text, ms)), YAML_PLAIN_SCALAR_STYLE);
}

static void begin_map(struct writer *w)
{
    emit(w, yaml_mapping_start_event_initialize(&w->event, NULL, NULL, 1, YAML_ANY_MAPPING_STYLE));
}

static void end_map(struct writer *w)
{
    emit(w, yaml_mapping_end_event_initialize(&w->event));
}

static void begin_list(struct writer *w, struct rw_str key)
{
    put_text(w, key);
    emit(w,
         yaml_sequence_start_event_initialize(&w->event, NULL, NULL, 1, YAML_ANY_SEQUENCE_STYLE));
}

static void end_list(struct writer *w)
{
    emit(w, yaml_sequence_end_event_initialize(&w->event));
}

static void put_pairs(struct writer *w, const char *key, struct rw_pairs pairs)
{
    if (pairs.n == 0)
        return;
    put_text(w, rw_str(key));
    begin_map(w);
    for (size_t i = 0; i < pairs.n; i++)
        put_field(w, pairs.at[i].name.p, pairs.at[i].value);
    end_map(w);
}

static void put_group(struct writer *w, const struct rw_rule_group *g)
{
    char limit[RW_HUMAN_SIZE];
    begin_map(w);
    put_field(w, "name", g->name);
    put_duration(w, "interval", g->interval_ms);
    put_duration(w, "query_offset", g->offset_ms);
    if (g->limit) {
        (void)snprintf(limit, sizeof(limit), "%" PRId64, g->limit);
        put_text(w, RW_STR_LIT("limit"));
        put_scalar(w, rw_str(limit), YAML_PLAIN_SCALAR_STYLE);
    }
    put_pairs(w, "labels", g->labels);
    begin_list(w, RW_STR_LIT("rules"));
    for (size_t i = 0; i < g->n_rules; i++) {
        const struct rw_rule *rule = &g->rules[i];
        begin_map(w);
        put_field(w, rule->is_recording ? "record" : "alert", rule->name);
        put_field(w, "expr", rule->expr);
        put_duration(w, "for", rule->for_ms);
        put_duration(w, "keep_firing_for", rule->keep_firing_ms);
        put_pairs(w, "labels", rule->labels);
        put_pairs(w, "annotations", rule->annotations);
        end_map(w);
    }
    end_list(w);
    end_map(w);
}

static int take_output(void *out, unsigned char *p, size_t n)
{
    rw_buf_add(out, p, n);
    return !((struct rw_buf *)out)->failed;
}

static void begin_document(struct writer *w)
{
    w->out->failed |= !yaml_emitter_initialize(&w->emitter);
    yaml_emitter_set_output(&w->emitter, take_output, w->out);
    yaml_emitter_set_unicode(&w->emitter, 1);
    yaml_emitter_set_width(&w->emitter, -1);
    emit(w, yaml_stream_start_event_initialize(&w->event, YAML_UTF8_ENCODING));
    emit(w, yaml_document_start_event_initialize(&w->event, NULL, NULL, NULL, 1));
}

static void end_document(struct writer *w)
{
    emit(w, yaml_document_end_event_initialize(&w->event, 1));
    emit(w, yaml_stream_end_event_initialize(&w->event));
    yaml_emitter_delete(&w->emitter);
}

void rw_rules_write(const struct rw_rule_group *group, struct rw_buf *out)
{
    struct writer w = {.out = out};
    begin_document(&w);
    put_group(&w, group);
    end_document(&w);
}

void rw_rules_write_spaces(const struct rw_rule_file *file, struct rw_buf *out)
{
    struct writer w = {.out = out};
    const struct rw_rule_group *all = file->groups;
    begin_document(&w);
    begin_map(&w);
    for (size_t i = 0; i < file->n_groups; i++) {
        if (i == 0 || !rw_str_eq(all[i].space, all[i - 1].space))
            begin_list(&w, all[i].space);
        put_group(&w, &all[i]);
        if (i + 1 == file->n_groups || !rw_str_eq(all[i].space, all[i + 1].space))
            end_list(&w);
    }
    end_map(&w);
    end_document(&w);
}
