/*
 * A soft deletion hides versions from lists and checks, and their ids go on answering. Only then
 * can they be erased, which the API calls a permanent deletion.
 */
#include "registry/call_private.h"

/* `version` 0: all of them. What is soft-deleted must still parse, so it keeps others from being
 * erased. */
static enum rw_registry_next delete_unless_referenced(struct rw_registry_call *c,
                                                      const struct rw_subject *subject,
                                                      int32_t version, bool erases)
{
    RW_LIST_EACH (it, &subject->referrers) {
        const struct rw_referrer *r = RW_CONTAINER(it, struct rw_referrer, link);
        const struct rw_subject_version *to = rw_subject_version(subject, r->to, erases);
        if (!to || (version ? r->to != version : r->from->subject == subject) ||
            (r->from->is_deleted && !erases))
            continue;
        return rw_call_refuse(c, RW_REGISTRY_REFERENCED,
                              "Version %d is referred to by the schema with the id %d: delete that "
                              "first%s",
                              r->to, r->from->id->number, erases ? ", with ?permanent=true" : "");
    }
    c->change.kind = erases ? RW_ERASE_VERSIONS : RW_DELETE_VERSIONS;
    c->change.version = version;
    return RW_CALL_CHANGES;
}

enum rw_registry_next rw_look_to_delete_subject(struct rw_registry_call *c, struct rw_subjects *s)
{
    const bool erases = rw_call_flag(c, "permanent");
    const struct rw_subject *subject = rw_call_find_subject(c, s, true);
    if (!subject || !rw_call_is_writable(c, rw_subjects_settings(s, subject)))
        return RW_CALL_IS_ANSWERED;
    if (erases && subject->n_live > 0)
        return rw_call_refuse(c, RW_REGISTRY_SUBJECT_IS_LIVE,
                              "Subject '%s' must be deleted first without permanent=true",
                              c->subject.p);
    if (!erases && subject->n_live == 0)
        return rw_call_refuse(c, RW_REGISTRY_SUBJECT_IS_DELETED,
                              "Subject '%s' was soft deleted; permanent=true erases it",
                              c->subject.p);
    for (size_t i = 0; i < subject->n_versions; i++)
        if (subject->versions[i]->is_deleted == erases)
            rw_buf_printf(&c->answer, "%c%d", c->answer.n ? ',' : '[',
                          subject->versions[i]->number);
    rw_buf_add_u8(&c->answer, ']');
    return delete_unless_referenced(c, subject, 0, erases);
}

enum rw_registry_next rw_look_to_delete_version(struct rw_registry_call *c, struct rw_subjects *s)
{
    const bool erases = rw_call_flag(c, "permanent");
    const struct rw_subject_version *v =
        rw_call_find_version(c, s, erases || c->version != RW_LATEST_VERSION);
    if (!v || !rw_call_is_writable(c, rw_subjects_settings(s, v->subject)))
        return RW_CALL_IS_ANSWERED;
    if (erases && !v->is_deleted)
        return rw_call_refuse(c, RW_REGISTRY_VERSION_IS_LIVE,
                              "Version %d must be deleted first without permanent=true", v->number);
    if (!erases && v->is_deleted)
        return rw_call_refuse(c, RW_REGISTRY_VERSION_IS_DELETED,
                              "Version %d was soft deleted; permanent=true erases it", v->number);
    rw_buf_printf(&c->answer, "%d", v->number);
    return delete_unless_referenced(c, v->subject, v->number, erases);
}
