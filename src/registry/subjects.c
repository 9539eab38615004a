/* See subjects.h. */
#include "registry/subjects.h"

#include "base/bisect.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"

const char *const rw_compatibility_names[] = {"",
                                              "NONE",
                                              "BACKWARD",
                                              "FORWARD",
                                              "FULL",
                                              "BACKWARD_TRANSITIVE",
                                              "FORWARD_TRANSITIVE",
                                              "FULL_TRANSITIVE",
                                              NULL};
const char *const rw_subject_mode_names[] = {"",       "READWRITE", "READONLY", "READONLY_OVERRIDE",
                                             "IMPORT", NULL};

/* ---- looking ---- */

static uint64_t hash_of_guid(const struct rw_subjects *s, struct rw_uuid guid)
{
    return rw_hash_seeded(s->seed, guid.b, sizeof(guid.b));
}

/* By the GUID, which several imported ids may share. */
static uint64_t hash_of_use(const struct rw_subject *subject, const struct rw_schema_id *id)
{
    return rw_hash_seeded(subject->hash, id->schema->source.guid.b, sizeof(struct rw_uuid));
}

static bool has_name(const void *subject, const void *name)
{
    return rw_str_eq(((const struct rw_subject *)subject)->name, *(const struct rw_str *)name);
}

struct rw_subject *rw_subjects_find(struct rw_subjects *s, struct rw_str name)
{
    if (name.n < 0)
        return &s->global;
    return rw_map_get(&s->by_name, rw_hash_seeded(s->seed, name.p, (size_t)name.n), has_name,
                      &name);
}

static size_t place_of(const struct rw_subject *subject, int32_t number)
{
    return RW_BISECT(i, subject->n_versions, subject->versions[i]->number < number);
}

struct rw_subject_version *rw_subject_version(const struct rw_subject *subject, int32_t number,
                                              bool or_deleted)
{
    if (!subject)
        return NULL;
    for (size_t i = subject->n_versions; number == RW_LATEST_VERSION && i-- > 0;)
        if (or_deleted || !subject->versions[i]->is_deleted)
            return subject->versions[i];
    const size_t at = place_of(subject, number);
    struct rw_subject_version *v = at < subject->n_versions ? subject->versions[at] : NULL;
    return v && v->number == number && (or_deleted || !v->is_deleted) ? v : NULL;
}

static bool has_number(const void *id, const void *number)
{
    return ((const struct rw_schema_id *)id)->number == *(const int32_t *)number;
}

static bool has_guid(const void *id, const void *guid)
{
    return rw_uuid_eq(((const struct rw_schema_id *)id)->schema->source.guid,
                      *(const struct rw_uuid *)guid);
}

static bool has_source(const void *id, const void *source)
{
    return rw_source_is_same(&((const struct rw_schema_id *)id)->schema->source, source);
}

struct rw_schema_id *rw_subjects_id(const struct rw_subjects *s, struct rw_schema_key key)
{
    if (rw_uuid_is_zero(key.guid))
        return rw_map_get(&s->by_id, rw_hash_int(s->seed, key.id), has_number, &key.id);
    return rw_map_get(&s->by_guid, hash_of_guid(s, key.guid), has_guid, &key.guid);
}

struct rw_schema_id *rw_subjects_id_of(const struct rw_subjects *s,
                                       const struct rw_stored_schema *schema)
{
    return rw_map_get(&s->by_digest, hash_of_guid(s, schema->digest), has_source, &schema->source);
}

static uint64_t hash_of_words(const struct rw_subjects *s, const struct rw_stored_schema *schema)
{
    return rw_hash_int(s->seed, (int64_t)schema->words);
}

static bool has_words_of(const void *id, const void *schema)
{
    return ((const struct rw_schema_id *)id)->schema->words ==
           ((const struct rw_stored_schema *)schema)->words;
}

struct rw_schema_id *rw_subjects_id_with_words_of(const struct rw_subjects *s,
                                                  const struct rw_stored_schema *schema)
{
    return rw_map_get(&s->by_words, hash_of_words(s, schema), has_words_of, schema);
}

static bool had_number(const void *id, const void *number)
{
    return ((const struct rw_erased_id *)id)->number == *(const int32_t *)number;
}

struct rw_erased_id *rw_subjects_erased_id(const struct rw_subjects *s, int32_t number)
{
    return rw_map_get(&s->erased, rw_hash_int(s->seed, number), had_number, &number);
}

static bool had_guid(const void *id, const void *guid)
{
    return rw_uuid_eq(((const struct rw_erased_id *)id)->guid, *(const struct rw_uuid *)guid);
}

struct rw_erased_id *rw_subjects_erased_guid(const struct rw_subjects *s, struct rw_uuid guid)
{
    return rw_map_get(&s->erased_by_guid, hash_of_guid(s, guid), had_guid, &guid);
}

struct use {
    const struct rw_subject *subject;
    struct rw_schema_key key;
    bool is_deleted;
};

static bool is_use(const void *version, const void *use)
{
    const struct rw_subject_version *v = version;
    const struct use *u = use;
    return v->subject == u->subject && v->is_deleted == u->is_deleted &&
           (rw_uuid_is_zero(u->key.guid) ? has_number(v->id, &u->key.id)
                                         : has_guid(v->id, &u->key.guid));
}

struct rw_subject_version *rw_subjects_use(const struct rw_subjects *s,
                                           const struct rw_subject *subject,
                                           struct rw_schema_key key)
{
    const struct rw_schema_id *id = subject ? rw_subjects_id(s, key) : NULL;
    if (!id)
        return NULL;
    const uint64_t hash = hash_of_use(subject, id);
    struct rw_subject_version *live =
        rw_map_get(&s->by_use, hash, is_use, &(struct use){subject, key, false});
    return live ? live : rw_map_get(&s->by_use, hash, is_use, &(struct use){subject, key, true});
}

static void inherit(struct rw_subject_settings *own, struct rw_subject_settings from)
{
    own->level = own->level ? own->level : from.level;
    own->normalizing = own->normalizing ? own->normalizing : from.normalizing;
    if (!own->mode || from.mode == RW_SUBJECT_READONLY_OVERRIDE)
        own->mode = from.mode;
}

struct rw_subject_settings rw_subjects_settings(const struct rw_subjects *s,
                                                const struct rw_subject *subject)
{
    struct rw_subject_settings settings = (subject ? subject : &s->global)->settings;
    inherit(&settings, s->global.settings);
    inherit(&settings, (struct rw_subject_settings){RW_COMPATIBILITY_BACKWARD, RW_NORMALIZING_OFF,
                                                    RW_SUBJECT_READWRITE});
    return settings;
}

static const struct rw_subject_version *find_referenced(struct rw_subjects *s,
                                                        const struct rw_version_reference *r)
{
    return s && r->version > 0
               ? rw_subject_version(rw_subjects_find(s, r->subject), r->version, true)
               : NULL;
}

/* A schema holds another only when that one is linked, so a circle of references never closes.
 * None of `s` holds one of `coming`, which may be NULL, since those may yet be refused. */
static int link_within(struct rw_subjects *s, struct rw_subjects *coming,
                       struct rw_stored_schema *schema, int room, struct rw_err *ret_err)
{
    const int depth = schema->depth;
    if (room == 0 || depth > room)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "its references form a circle, or a chain of more than %d schemas",
                          RW_REFERENCE_DEPTH_MAX);
    if (depth > 0)
        return RW_OK;
    for (size_t i = 0; i < schema->source.n_references; i++) {
        const struct rw_version_reference *r = &schema->source.references[i];
        const struct rw_subject_version *there = find_referenced(s, r);
        const struct rw_subject_version *v = there ? there : find_referenced(coming, r);
        struct rw_stored_schema *none = NULL;
        if (!v)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "it refers to version %d of subject '%.*s', which does not exist",
                              r->version, r->subject.n, r->subject.p);
        if (link_within(s, there ? NULL : coming, v->schema, room - 1, ret_err))
            return RW_E_INVAL;
        if (atomic_compare_exchange_strong(&schema->referenced[i], &none, v->schema))
            rw_stored_schema_hold(v->schema);
    }
    rw_stored_schema_end_linking(schema);
    return RW_OK;
}

int rw_subjects_link(struct rw_subjects *s, struct rw_stored_schema *schema, struct rw_err *ret_err)
{
    return link_within(s, NULL, schema, RW_REFERENCE_DEPTH_MAX, ret_err);
}

bool rw_subjects_link_coming(struct rw_subjects *s, struct rw_subjects *coming,
                             struct rw_stored_schema *schema)
{
    return link_within(s, coming, schema, RW_REFERENCE_DEPTH_MAX, NULL) == RW_OK;
}

struct rw_uuid rw_subjects_meaning(struct rw_subjects *s, struct rw_stored_schema *schema)
{
    (void)link_within(s, NULL, schema, RW_REFERENCE_DEPTH_MAX, NULL);
    return rw_stored_schema_meaning(schema);
}

/* ---- subjects ---- */

struct rw_subject *rw_subjects_obtain(struct rw_subjects *s, struct rw_str name)
{
    struct rw_subject *subject = rw_subjects_find(s, name);
    if (subject || name.n < 0)
        return subject;
    subject = rw_zalloc(sizeof(*subject) + (size_t)name.n);
    if (!subject)
        return NULL;
    char *at = (char *)(subject + 1);
    subject->name = rw_text_move(name, &at);
    subject->hash = rw_hash_seeded(s->seed, name.p, (size_t)name.n);
    subject->changed_at = s->forgot_at;
    rw_list_init(&subject->referrers);
    if (rw_map_put(&s->by_name, subject->hash, subject) == RW_OK)
        return subject;
    rw_free(subject);
    return NULL;
}

static uint64_t checksum_of_settings(const struct rw_subject *subject)
{
    const struct rw_subject_settings *own = &subject->settings;
    const int64_t all = own->level << 16 | own->normalizing << 8 | own->mode;
    return all ? rw_hash_int(rw_hash_str(subject->name), all) : 0;
}

void rw_subjects_configure(struct rw_subjects *s, struct rw_subject *subject,
                           struct rw_subject_settings settings)
{
    s->checksum -= checksum_of_settings(subject);
    subject->settings = settings;
    subject->changed_at = s->at;
    s->checksum += checksum_of_settings(subject);
}

void rw_key_spellings_free(struct rw_key_spelling **list)
{
    for (struct rw_key_spelling *key; (key = *list);) {
        *list = key->next;
        rw_free(key);
    }
}

static void deinit_subject(struct rw_subject *subject)
{
    rw_key_spellings_free(&subject->config_keys);
    rw_key_spellings_free(&subject->mode_keys);
    rw_free(subject->versions);
}

void rw_subjects_tidy(struct rw_subjects *s, struct rw_subject *subject)
{
    const struct rw_subject_settings *own = &subject->settings;
    if (subject == &s->global || subject->n_versions > 0 || own->level || own->normalizing ||
        own->mode || !rw_list_empty(&subject->referrers))
        return;
    rw_map_remove(&s->by_name, subject->hash, subject);
    deinit_subject(subject);
    rw_free(subject);
    s->forgot_at = s->at;
}

/* ---- versions ---- */

static size_t bytes_of(const struct rw_subject_version *v)
{
    enum { REFERENCE_BYTES = 32 };
    const struct rw_schema_source *source = &v->schema->source;
    int64_t n = (int64_t)v->subject->name.n + source->text.n;
    for (size_t i = 0; i < source->n_references; i++)
        n += REFERENCE_BYTES + source->references[i].name.n + source->references[i].subject.n;
    return (size_t)n;
}

/* Takes a version into the sums, or out of them. */
static void count_version(struct rw_subjects *s, const struct rw_subject_version *v, bool comes)
{
    struct rw_subject *subject = v->subject;
    const uint64_t checksum = rw_hash_int(rw_hash_str(subject->name) + v->is_deleted,
                                          (int64_t)v->number << 32 | v->id->number);
    s->checksum += comes ? checksum : -checksum;
    s->bytes = comes ? s->bytes + bytes_of(v) : s->bytes - bytes_of(v);
    subject->changed_at = s->at;
    if (v->is_deleted)
        return;
    s->n_live_subjects -= subject->n_live > 0;
    subject->n_live = comes ? subject->n_live + 1 : subject->n_live - 1;
    s->n_live_versions = comes ? s->n_live_versions + 1 : s->n_live_versions - 1;
    s->n_live_subjects += subject->n_live > 0;
}

void rw_subjects_set_deleted(struct rw_subjects *s, struct rw_subject_version *v, bool is_deleted)
{
    count_version(s, v, false);
    v->is_deleted = is_deleted;
    count_version(s, v, true);
    for (size_t i = 0; !is_deleted && i < v->schema->source.n_references; i++)
        rw_subjects_find(s, v->schema->source.references[i].subject)->referred_at = s->at;
}

static void free_version(struct rw_subject_version *v)
{
    rw_stored_schema_release(v->schema);
    rw_key_spellings_free(&v->keys);
    rw_free(v);
}

static void remove_id(struct rw_subjects *s, struct rw_schema_id *id)
{
    rw_map_remove(&s->by_id, rw_hash_int(s->seed, id->number), id);
    rw_map_remove(&s->by_guid, hash_of_guid(s, id->schema->source.guid), id);
    rw_map_remove(&s->by_digest, hash_of_guid(s, id->schema->digest), id);
    rw_map_remove(&s->by_words, hash_of_words(s, id->schema), id);
    rw_stored_schema_release(id->schema);
    rw_free(id);
}

int rw_subjects_note_erased(struct rw_subjects *s, struct rw_erased_id id)
{
    struct rw_erased_id *noted = rw_subjects_erased_id(s, id.number);
    if (noted)
        rw_map_remove(&s->erased_by_guid, hash_of_guid(s, noted->guid), noted);
    if (!noted && (!(noted = rw_alloc(sizeof(*noted))) ||
                   rw_map_put(&s->erased, rw_hash_int(s->seed, id.number), noted))) {
        rw_free(noted);
        return RW_E_NOMEM;
    }
    *noted = id;
    return rw_map_put(&s->erased_by_guid, hash_of_guid(s, id.guid), noted);
}

void rw_subjects_erase(struct rw_subjects *s, struct rw_subject_version *v)
{
    struct rw_subject *subject = v->subject;
    const size_t at = place_of(subject, v->number);
    count_version(s, v, false);
    memmove((void *)(subject->versions + at), (void *)(subject->versions + at + 1),
            (--subject->n_versions - at) * sizeof(struct rw_subject_version *));
    for (size_t i = 0; i < v->schema->source.n_references; i++)
        rw_list_remove(&v->references[i].link);
    rw_map_remove(&s->by_use, hash_of_use(subject, v->id), v);
    rw_list_remove(&v->of_id);
    if (rw_list_empty(&v->id->versions))
        remove_id(s, v->id);
    free_version(v);
}

static struct rw_schema_id *add_id(struct rw_subjects *s, int32_t number,
                                   struct rw_stored_schema *schema)
{
    struct rw_schema_id *id = rw_alloc(sizeof(*id));
    if (!id)
        return NULL;
    *id = (struct rw_schema_id){.number = number, .schema = rw_stored_schema_hold(schema)};
    rw_list_init(&id->versions);
    if (!rw_map_put(&s->by_id, rw_hash_int(s->seed, number), id) &&
        !rw_map_put(&s->by_guid, hash_of_guid(s, schema->source.guid), id) &&
        !rw_map_put(&s->by_digest, hash_of_guid(s, schema->digest), id) &&
        (rw_subjects_id_with_words_of(s, schema) ||
         !rw_map_put(&s->by_words, hash_of_words(s, schema), id)))
        return id;
    remove_id(s, id);
    return NULL;
}

/* Everything that can fail, before the state has the version. */
static bool prepare_version(struct rw_subjects *s, struct rw_subject_version *v, int32_t id,
                            const struct rw_schema_source *source)
{
    struct rw_subject *subject = v->subject;
    void *room = rw_array_grow((void *)subject->versions, subject->n_versions,
                               &subject->cap_versions, sizeof(struct rw_subject_version *));
    if (!room)
        return false;
    subject->versions = (struct rw_subject_version **)room;
    for (size_t i = 0; i < source->n_references; i++)
        if (!rw_subjects_obtain(s, source->references[i].subject))
            return false;
    v->id = rw_subjects_id(s, (struct rw_schema_key){.id = id});
    v->schema = v->id && has_source(v->id, source) ? rw_stored_schema_hold(v->id->schema)
                                                   : rw_stored_schema_new(source);
    return v->schema && !rw_map_reserve(&s->by_use) &&
           (v->id || (v->id = add_id(s, id, v->schema))) &&
           !rw_map_put(&s->by_use, hash_of_use(subject, v->id), v);
}

struct rw_subject_version *rw_subjects_put(struct rw_subjects *s, struct rw_subject *subject,
                                           int32_t number, int32_t id,
                                           const struct rw_schema_source *source)
{
    struct rw_subject_version *old = rw_subject_version(subject, number, true);
    if (old && old->id->number == id && rw_source_is_same(&old->schema->source, source))
        return old;
    struct rw_subject_version *v =
        rw_zalloc(sizeof(*v) + source->n_references * sizeof(*v->references));
    if (!v)
        return NULL;
    v->subject = subject;
    v->number = number;
    if (old) {
        v->keys = old->keys;
        old->keys = NULL;
        rw_subjects_erase(s, old);
    }
    if (!prepare_version(s, v, id, source)) {
        free_version(v);
        return NULL;
    }
    const size_t at = place_of(subject, number);
    memmove((void *)(subject->versions + at + 1), (void *)(subject->versions + at),
            (subject->n_versions++ - at) * sizeof(struct rw_subject_version *));
    subject->versions[at] = v;
    rw_list_push(&v->id->versions, &v->of_id);
    for (size_t i = 0; i < source->n_references; i++) {
        struct rw_subject *target = rw_subjects_find(s, source->references[i].subject);
        v->references[i] = (struct rw_referrer){.from = v, .to = source->references[i].version};
        rw_list_push(&target->referrers, &v->references[i].link);
        target->referred_at = s->at;
    }
    count_version(s, v, true);
    return v;
}

void rw_subjects_deinit(struct rw_subjects *s)
{
    struct rw_subject *subject;
    struct rw_schema_id *id;
    for (size_t at = 0; (subject = rw_map_next(&s->by_name, &at));) {
        for (size_t i = 0; i < subject->n_versions; i++)
            free_version(subject->versions[i]);
        deinit_subject(subject);
        rw_free(subject);
    }
    for (size_t at = 0; (id = rw_map_next(&s->by_id, &at));) {
        rw_stored_schema_release(id->schema);
        rw_free(id);
    }
    void *erased;
    for (size_t at = 0; (erased = rw_map_next(&s->erased, &at));)
        rw_free(erased);
    deinit_subject(&s->global);
    rw_map_deinit(&s->erased);
    rw_map_deinit(&s->erased_by_guid);
    rw_map_deinit(&s->by_words);
    rw_map_deinit(&s->by_name);
    rw_map_deinit(&s->by_id);
    rw_map_deinit(&s->by_guid);
    rw_map_deinit(&s->by_digest);
    rw_map_deinit(&s->by_use);
    *s = (struct rw_subjects){0};
}
