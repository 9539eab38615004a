/* Rules as YAML. Failures are sticky in the buffer. */
#include <inttypes.h>
#include <stdio.h>
#include "alert/document_write.h"
#include "alert/rules.h"
#include "base/human.h"

static void put_duration(struct rw_yaml_writer *w, const char *key, int64_t ms)
{
    char text[RW_HUMAN_SIZE];
    if (ms == 0)
        return;
    rw_yaml_put_text(w, rw_str(key));
    rw_yaml_put_plain(w, rw_str(rw_exact_ms(text, ms)));
}

static void put_pairs(struct rw_yaml_writer *w, const char *key, struct rw_pairs pairs)
{
    if (pairs.n == 0)
        return;
    rw_yaml_put_text(w, rw_str(key));
    rw_yaml_begin_map(w);
    for (size_t i = 0; i < pairs.n; i++)
        rw_yaml_put_field(w, pairs.at[i].name.p, pairs.at[i].value);
    rw_yaml_end_map(w);
}

void rw_rules_put_group(struct rw_yaml_writer *w, const struct rw_rule_group *g)
{
    char limit[RW_HUMAN_SIZE];
    rw_yaml_begin_map(w);
    rw_yaml_put_field(w, "name", g->name);
    put_duration(w, "interval", g->interval_ms);
    put_duration(w, "query_offset", g->offset_ms);
    if (g->limit) {
        (void)snprintf(limit, sizeof(limit), "%" PRId64, g->limit);
        rw_yaml_put_text(w, RW_STR_LIT("limit"));
        rw_yaml_put_plain(w, rw_str(limit));
    }
    put_pairs(w, "labels", g->labels);
    rw_yaml_begin_list(w, RW_STR_LIT("rules"));
    for (size_t i = 0; i < g->n_rules; i++) {
        const struct rw_rule *rule = &g->rules[i];
        rw_yaml_begin_map(w);
        rw_yaml_put_field(w, rule->is_recording ? "record" : "alert", rule->name);
        rw_yaml_put_field(w, "expr", rule->expr);
        put_duration(w, "for", rule->for_ms);
        put_duration(w, "keep_firing_for", rule->keep_firing_ms);
        put_pairs(w, "labels", rule->labels);
        put_pairs(w, "annotations", rule->annotations);
        rw_yaml_end_map(w);
    }
    rw_yaml_end_list(w);
    rw_yaml_end_map(w);
}

void rw_rules_write(const struct rw_rule_group *group, struct rw_buf *out)
{
    struct rw_yaml_writer w = {.out = out};
    rw_yaml_begin_document(&w);
    rw_rules_put_group(&w, group);
    rw_yaml_end_document(&w);
}

void rw_rules_write_spaces(const struct rw_rule_file *file, struct rw_buf *out)
{
    struct rw_yaml_writer w = {.out = out};
    const struct rw_rule_group *all = file->groups;
    rw_yaml_begin_document(&w);
    rw_yaml_begin_map(&w);
    for (size_t i = 0; i < file->n_groups; i++) {
        if (i == 0 || !rw_str_eq(all[i].space, all[i - 1].space))
            rw_yaml_begin_list(&w, all[i].space);
        rw_rules_put_group(&w, &all[i]);
        if (i + 1 == file->n_groups || !rw_str_eq(all[i].space, all[i + 1].space))
            rw_yaml_end_list(&w);
    }
    rw_yaml_end_map(&w);
    rw_yaml_end_document(&w);
}
