/* See sessions.h. A cookie is the Base64url of a slot's number (4 bytes) and a secret (32 bytes).
 */
#include "broker/authentication/sessions.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "sasl/mechanism.h"
#include "sasl/scram_keys.h"

enum { SLOT_BYTES = 4, COOKIE_BYTES = SLOT_BYTES + 32 };

/* The principal's texts follow it. */
struct entry {
    struct rw_session session;
    struct rw_session_id id;
    uint64_t serial;
};

struct rw_sessions {
    const struct rw_env *env;
    int64_t lifetime_ms;
    struct rw_mutex *mutex; /* for all below */
    uint64_t serials;
    struct entry **slots; /* RW_SESSIONS_MAX of them, from the first sign-in on */
};

int rw_sessions_new(const struct rw_env *env, int64_t lifetime_ms,
                    struct rw_sessions **ret_sessions)
{
    struct rw_sessions *all = rw_zalloc(sizeof(*all));
    if (!all || env->sync->mutex_new(env->sync, &all->mutex)) {
        rw_free(all);
        return RW_E_NOMEM;
    }
    all->env = env;
    all->lifetime_ms = lifetime_ms;
    *ret_sessions = all;
    return RW_OK;
}

void rw_sessions_free(struct rw_sessions *all)
{
    if (!all)
        return;
    for (size_t i = 0; all->slots && i < RW_SESSIONS_MAX; i++)
        rw_free(all->slots[i]);
    rw_free((void *)all->slots);
    all->env->sync->mutex_free(all->env->sync, all->mutex);
    rw_free(all);
}

static void lock(struct rw_sessions *all)
{
    all->env->sync->lock(all->env->sync, all->mutex);
}

static void unlock(struct rw_sessions *all)
{
    all->env->sync->unlock(all->env->sync, all->mutex);
}

static struct rw_session_id id_of(const uint8_t *cookie)
{
    struct rw_session_id id = {.slot = rw_load_be32(cookie)};
    rw_scram_hash(RW_SASL_SCRAM_256, rw_slice(cookie, COOKIE_BYTES), id.hash);
    return id;
}

/* ---- signing in ---- */

static const struct entry *older_of(const struct entry *known, const struct entry *e)
{
    return known && known->serial < e->serial ? known : e;
}

static uint32_t choose_slot(const struct rw_sessions *all, const char *user, int64_t now_ms)
{
    const struct entry *oldest = NULL, *oldest_own = NULL;
    uint32_t unused = RW_SESSIONS_MAX, n_own = 0;
    for (uint32_t i = 0; i < RW_SESSIONS_MAX; i++) {
        const struct entry *e = all->slots[i];
        if (!e || e->session.ends_ms <= now_ms) {
            unused = unused < i ? unused : i;
            continue;
        }
        oldest = older_of(oldest, e);
        /* A token is shared by a whole team. */
        if (!e->session.token && strcmp(rw_principal_name(&e->session.who), user) == 0) {
            oldest_own = older_of(oldest_own, e);
            n_own++;
        }
    }
    if (oldest_own && n_own >= RW_SESSIONS_OF_USER_MAX)
        return oldest_own->id.slot;
    return oldest && unused == RW_SESSIONS_MAX ? oldest->id.slot : unused;
}

int rw_sessions_add(struct rw_sessions *all, const struct rw_session *session,
                    struct rw_buf *cookie)
{
    const int64_t now_ms = rw_wall_ms(all->env->clock);
    uint8_t bytes[COOKIE_BYTES];
    struct entry *e = rw_alloc(sizeof(*e) + rw_principal_text_bytes(&session->who));
    if (!e)
        return RW_E_NOMEM;
    e->session = *session;
    e->session.who = rw_principal_move(&session->who, (char *)(e + 1));
    if (session->ends_ms > now_ms + all->lifetime_ms)
        e->session.ends_ms = now_ms + all->lifetime_ms;
    all->env->rand->fill(all->env->rand, bytes, sizeof(bytes));
    lock(all);
    if (!all->slots)
        all->slots = (struct entry **)rw_zalloc(RW_SESSIONS_MAX * sizeof(struct entry *));
    const int rc = all->slots ? RW_OK : RW_E_NOMEM;
    if (rc == RW_OK) {
        const uint32_t slot = choose_slot(all, rw_principal_name(&session->who), now_ms);
        rw_store_be32(bytes, slot);
        e->id = id_of(bytes);
        e->serial = all->serials++;
        rw_free(all->slots[slot]);
        all->slots[slot] = e;
    }
    unlock(all);
    if (rc)
        rw_free(e);
    else
        rw_base64_encode(RW_BASE64_URL, rw_slice(bytes, sizeof(bytes)), cookie);
    return rc;
}

/* ---- later requests ---- */

bool rw_session_id_read(struct rw_str cookie, struct rw_session_id *ret_id)
{
    struct rw_buf bytes = {0};
    const bool is_one = cookie.n > 0 && rw_base64_decode(RW_BASE64_URL, cookie, &bytes) == RW_OK &&
                        bytes.n == COOKIE_BYTES && rw_load_be32(bytes.p) < RW_SESSIONS_MAX;
    if (is_one)
        *ret_id = id_of(bytes.p);
    rw_buf_deinit(&bytes);
    return is_one;
}

/* Under the lock. */
static struct entry *entry_of(const struct rw_sessions *all, const struct rw_session_id *id)
{
    struct entry *e = all->slots ? all->slots[id->slot] : NULL;
    return e && rw_scram_same(RW_SASL_SCRAM_256, e->id.hash, id->hash) &&
                   rw_wall_ms(all->env->clock) < e->session.ends_ms
               ? e
               : NULL;
}

int rw_sessions_find(struct rw_sessions *all, const struct rw_session_id *id,
                     struct rw_arena *arena, struct rw_session *ret_session)
{
    struct rw_principal who;
    lock(all);
    const struct entry *e = entry_of(all, id);
    int rc = RW_E_NOT_FOUND;
    if (e)
        rc = rw_principal_copy(&e->session.who, arena, &who) ? RW_OK : RW_E_NOMEM;
    if (rc == RW_OK) {
        *ret_session = e->session;
        ret_session->who = who;
    }
    unlock(all);
    return rc;
}

bool rw_sessions_have(struct rw_sessions *all, const struct rw_session_id *id)
{
    lock(all);
    const bool have = entry_of(all, id) != NULL;
    unlock(all);
    return have;
}

void rw_sessions_end(struct rw_sessions *all, const struct rw_session_id *id)
{
    lock(all);
    struct entry *e = entry_of(all, id);
    if (e)
        all->slots[id->slot] = NULL;
    unlock(all);
    rw_free(e);
}
