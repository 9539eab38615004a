/* Levels of compatibility and modes, of a subject or of all. */
#include "registry/call_private.h"

#include "base/assert.h"
#include "registry/records.h"

struct found {
    struct rw_subject_settings own, in_force;
    bool is_global;
    size_t n_live;
};

static struct found find_settings(const struct rw_registry_call *c, struct rw_subjects *s)
{
    const struct rw_subject *subject = rw_subjects_find(s, c->subject);
    struct found f = {.in_force = rw_subjects_settings(s, subject), .is_global = c->subject.n < 0};
    if (subject) {
        f.own = subject->settings;
        f.n_live = f.is_global ? s->n_live_versions : subject->n_live;
    }
    return f;
}

static enum rw_registry_next change_to(struct rw_registry_call *c,
                                       enum rw_registry_change_kind kind,
                                       struct rw_subject_settings settings)
{
    c->change.kind = kind;
    c->change.settings = settings;
    return RW_CALL_CHANGES;
}

/* ---- levels ---- */

static void write_config(struct rw_registry_call *c, struct found f)
{
    if (!f.own.normalizing && f.in_force.normalizing == RW_NORMALIZING_OFF)
        f.in_force.normalizing = RW_NORMALIZING_UNSET;
    rw_settings_value_write(RW_KEY_CONFIG, f.in_force, &c->answer);
}

enum rw_registry_next rw_look_at_config(struct rw_registry_call *c, struct rw_subjects *s)
{
    const struct found f = find_settings(c, s);
    if (!f.is_global && !f.own.level && !f.own.normalizing && !rw_call_flag(c, "defaultToGlobal"))
        return rw_call_refuse(c, RW_REGISTRY_NO_LEVEL,
                              "Subject '%s' does not have subject-level compatibility configured",
                              c->subject.p);
    write_config(c, f);
    return RW_CALL_IS_ANSWERED;
}

/* To accept one of these and not obey it would mislead. */
static bool asks_for_nothing_else(struct rw_registry_call *c)
{
    static const char *const names[] = {
        "alias",          "compatibilityGroup", "defaultMetadata", "overrideMetadata",
        "defaultRuleSet", "overrideRuleSet",    "validateFields",  "validateRules"};
    struct rw_json_value values[RW_COUNT(names)];
    struct rw_json_member members[RW_COUNT(names) + 1] = {{0}};
    for (size_t i = 0; i < RW_COUNT(names); i++)
        members[i] = (struct rw_json_member){names[i], &values[i]};
    if (!rw_call_read_body(c, members))
        return false;
    for (size_t i = 0; i < RW_COUNT(names); i++)
        if (!rw_member_says_nothing(&values[i])) {
            rw_call_refuse(c, RW_REGISTRY_BAD_LEVEL,
                           "Rollway has no setting %s, only compatibility and normalize", names[i]);
            return false;
        }
    return true;
}

enum rw_registry_next rw_look_to_set_config(struct rw_registry_call *c, struct rw_subjects *s)
{
    struct rw_json_value level, normalize;
    const struct rw_json_member members[] = {
        {"compatibility", &level}, {"normalize", &normalize}, {0}};
    struct found f = find_settings(c, s);
    if (!asks_for_nothing_else(c) || !rw_call_read_body(c, members))
        return RW_CALL_IS_ANSWERED;
    const int choice = rw_member_choice(level.text, rw_compatibility_names);
    if (choice < 0 && (level.kind != RW_JSON_NULL || normalize.kind != RW_JSON_BOOL))
        return rw_call_refuse(c, RW_REGISTRY_BAD_LEVEL,
                              "\"compatibility\" must be NONE, BACKWARD, FORWARD or FULL, the last "
                              "three also with _TRANSITIVE");
    if (!rw_call_is_writable(c, f.in_force))
        return RW_CALL_IS_ANSWERED;
    rw_buf_add_u8(&c->answer, '{');
    if (choice > 0) {
        f.own.level = (enum rw_compatibility)choice;
        rw_buf_printf(&c->answer, "\"compatibility\":\"%s\"", rw_compatibility_names[choice]);
    }
    if (normalize.kind == RW_JSON_BOOL) {
        f.own.normalizing =
            rw_str_is(normalize.text, "true") ? RW_NORMALIZING_ON : RW_NORMALIZING_OFF;
        rw_buf_printf(&c->answer, "%s\"normalize\":%.*s", choice > 0 ? "," : "", normalize.text.n,
                      normalize.text.p);
    }
    rw_buf_add_u8(&c->answer, '}');
    return change_to(c, RW_SET_CONFIG, f.own);
}

enum rw_registry_next rw_look_to_delete_config(struct rw_registry_call *c, struct rw_subjects *s)
{
    const struct found f = find_settings(c, s);
    const bool has_own = f.own.level || f.own.normalizing;
    if (!has_own && !f.is_global)
        return rw_call_refuse(c, RW_REGISTRY_NO_SUBJECT, "Subject '%s' has no level of its own",
                              c->subject.p);
    if (!rw_call_is_writable(c, f.in_force))
        return RW_CALL_IS_ANSWERED;
    write_config(c, f);
    return has_own ? change_to(c, RW_SET_CONFIG, (struct rw_subject_settings){0})
                   : RW_CALL_IS_ANSWERED;
}

/* ---- modes ---- */

enum rw_registry_next rw_look_at_mode(struct rw_registry_call *c, struct rw_subjects *s)
{
    const struct found f = find_settings(c, s);
    if (!f.is_global && !f.own.mode && !rw_call_flag(c, "defaultToGlobal"))
        return rw_call_refuse(c, RW_REGISTRY_NO_MODE,
                              "Subject '%s' does not have subject-level mode configured",
                              c->subject.p);
    rw_settings_value_write(RW_KEY_MODE, f.in_force, &c->answer);
    return RW_CALL_IS_ANSWERED;
}

enum rw_registry_next rw_look_to_set_mode(struct rw_registry_call *c, struct rw_subjects *s)
{
    struct rw_json_value mode;
    struct found f = find_settings(c, s);
    if (!rw_call_read_body(c, (struct rw_json_member[]){{"mode", &mode}, {0}}))
        return RW_CALL_IS_ANSWERED;
    const int choice = rw_member_choice(mode.text, rw_subject_mode_names);
    if (choice < 0)
        return rw_call_refuse(c, RW_REGISTRY_BAD_MODE,
                              "\"mode\" must be READWRITE, READONLY, READONLY_OVERRIDE or IMPORT");
    if (choice == RW_SUBJECT_IMPORT && f.in_force.mode != RW_SUBJECT_IMPORT && f.n_live > 0 &&
        !rw_call_flag(c, "force"))
        return rw_call_refuse(c, RW_REGISTRY_NOT_PERMITTED,
                              "Cannot import, since there are schemas already: add ?force=true");
    f.own.mode = (enum rw_subject_mode)choice;
    rw_settings_value_write(RW_KEY_MODE, f.own, &c->answer);
    return change_to(c, RW_SET_MODE, f.own);
}

enum rw_registry_next rw_look_to_delete_mode(struct rw_registry_call *c, struct rw_subjects *s)
{
    const struct found f = find_settings(c, s);
    if (!f.own.mode && !f.is_global)
        return rw_call_refuse(c, RW_REGISTRY_NO_SUBJECT, "Subject '%s' has no mode of its own",
                              c->subject.p);
    rw_settings_value_write(RW_KEY_MODE, f.own.mode ? f.own : f.in_force, &c->answer);
    return f.own.mode ? change_to(c, RW_SET_MODE, (struct rw_subject_settings){0})
                      : RW_CALL_IS_ANSWERED;
}
