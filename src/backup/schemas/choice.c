/* See choice.h. A chosen subject is marked in the `walk` of its first version. */
#include "backup/schemas/choice.h"

#include "base/assert.h"
#include "base/buf.h"
#include "base/text.h"

int rw_schema_choice_begin(struct rw_schema_choice *c, const struct rw_schema_set *from)
{
    return rw_schema_set_put(from, &c->all);
}

static bool is_chosen(const struct rw_subject *subject)
{
    return subject && subject->n_versions > 0 && subject->versions[0]->walk;
}

static void push(const struct rw_subject *subject, struct rw_subject_version **stack)
{
    if (!subject || subject->n_versions == 0 || is_chosen(subject))
        return;
    subject->versions[0]->walk = 1;
    subject->versions[0]->next_in_walk = *stack;
    *stack = subject->versions[0];
}

static void add_subject(struct rw_schema_choice *c, const struct rw_subject *first)
{
    struct rw_subject_version *stack = NULL;
    for (push(first, &stack); stack;) {
        const struct rw_subject *subject = stack->subject;
        stack = stack->next_in_walk;
        for (size_t i = 0; i < subject->n_versions; i++) {
            const struct rw_schema_source *source = &subject->versions[i]->schema->source;
            for (size_t k = 0; k < source->n_references; k++)
                push(rw_subjects_find(&c->all, source->references[k].subject), &stack);
        }
    }
}

static bool ends_with(struct rw_str name, const char *ending)
{
    const int32_t n = (int32_t)strlen(ending);
    return name.n > n && memcmp(name.p + name.n - n, ending, (size_t)n) == 0;
}

void rw_schema_choice_add_topic(struct rw_schema_choice *c, const char *topic)
{
    static const char *const endings[] = {"-key", "-value"};
    struct rw_buf name = {0};
    for (size_t i = 0; i < RW_COUNT(endings); i++) {
        rw_buf_clear(&name);
        rw_buf_printf(&name, "%s%s", topic, endings[i]);
        add_subject(c, rw_subjects_find(&c->all, rw_str(rw_buf_cstr(&name))));
    }
    rw_buf_deinit(&name);
}

void rw_schema_choice_add_unbound(struct rw_schema_choice *c)
{
    const struct rw_subject *subject;
    for (size_t at = 0; (subject = rw_map_next(&c->all.by_name, &at));)
        if (!ends_with(subject->name, "-key") && !ends_with(subject->name, "-value"))
            add_subject(c, subject);
    c->has_all_erased = true;
}

void rw_schema_choice_add_id(struct rw_schema_choice *c, struct rw_schema_key key)
{
    const struct rw_schema_id *id = rw_subjects_id(&c->all, key);
    struct rw_erased_id *erased = rw_subjects_erased_id(&c->all, key.id);
    if (erased)
        erased->is_chosen = true;
    if (!id)
        return;
    RW_LIST_EACH (it, &id->versions)
        if (is_chosen(RW_CONTAINER(it, struct rw_subject_version, of_id)->subject))
            return;
    add_subject(c, RW_CONTAINER(id->versions.next, struct rw_subject_version, of_id)->subject);
}

void rw_schema_choice_end(struct rw_schema_choice *c, struct rw_schema_set *from)
{
    size_t n = 0;
    for (size_t i = 0; i < from->n_versions; i++)
        if (is_chosen(rw_subjects_find(&c->all, from->versions[i].subject)))
            from->versions[n++] = from->versions[i];
        else
            rw_stored_schema_release(from->versions[i].schema);
    from->n_versions = n;
    n = 0;
    for (size_t i = 0; i < from->n_settings; i++)
        if (is_chosen(rw_subjects_find(&c->all, from->settings[i].subject)))
            from->settings[n++] = from->settings[i];
    from->n_settings = n;
    n = 0;
    for (size_t i = 0; i < from->n_erased; i++) {
        const struct rw_erased_id *id = rw_subjects_erased_id(&c->all, from->erased[i].number);
        if (c->has_all_erased || (id && id->is_chosen))
            from->erased[n++] = from->erased[i];
    }
    from->n_erased = n;
    if (from->n_versions + from->n_erased == 0)
        rw_schema_set_deinit(from);
    rw_subjects_deinit(&c->all);
}
