/*
 * Settings and stores become an SSL_CTX. A renewal makes a new one and swaps it in under the lock;
 * sessions hold on to the one that they were made of.
 *
 * Sessions are never resumed: each connection shows its certificate to the authorities of today.
 */
#include <pthread.h>
#include <stdio.h>
#include <strings.h>
#include "base/assert.h"
#include "base/mem.h"
#include "sasl/scram_keys.h"
#include "tls/private.h"
#include "tls/web.h"

enum { FINGERPRINT = 32 };
enum { KEYSTORE_PASSWORD, KEY_PASSWORD, TRUSTSTORE_PASSWORD, PASSWORDS };

static const char *const password_keys[PASSWORDS] = {"ssl.keystore.password", "ssl.key.password",
                                                     "ssl.truststore.password"};

/* Where keys and certificates may come from; the last three are librdkafka's names. */
static const struct source {
    const char *key;
    bool is_file, is_trust;
} sources[] = {
    {"ssl.keystore.location", true, false},           {"ssl.keystore.key", false, false},
    {"ssl.keystore.certificate.chain", false, false}, {"ssl.truststore.location", true, true},
    {"ssl.truststore.certificates", false, true},     {"ssl.key.location", true, false},
    {"ssl.certificate.location", true, false},        {"ssl.ca.location", true, true}};

struct rw_tls_stores {
    const char *sources[RW_COUNT(sources)], *passwords[PASSWORDS];
};

/* What the sources hold at one moment. */
struct contents {
    struct rw_buf of[RW_COUNT(sources)];
    uint8_t fingerprint[RW_SCRAM_KEY_MAX];
};

/* What a renewal replaces. */
struct material {
    SSL_CTX *context;
    struct rw_tls_store own;
    struct rw_tls_end first_end;
    uint8_t fingerprint[FINGERPRINT]; /* of the contents; zero: it has an older key than they */
};

struct rw_tls {
    enum rw_tls_role role;
    struct rw_vfs *vfs;
    struct rw_tls *judge; /* rw_tls_judge_by(); may be NULL */
    int version_min, version_max;
    struct rw_buf suites[2]; /* of TLS 1.2 and 1.3, as OpenSSL names them; empty: its own */
    bool checks_host, uses_kernel, subject_may_change, names_may_change;
    pthread_mutex_t lock; /* for the three below */
    struct material used;
    uint8_t seen[FINGERPRINT]; /* the fingerprint of the last look */
    int64_t review_ms;         /* when the same contents may give another certificate */
};

/* ---- settings ---- */

static bool is_set_to(const struct rw_settings *s, const char *key, const char *value)
{
    const char *given = s->get(s, key);
    return given && strcasecmp(given, value) == 0;
}

/* Java has the standard's names. Those that OpenSSL lacks are left out. */
static void read_suites(struct rw_tls *t, const char *list)
{
    for (const char *p = list; *(p += strspn(p, ", "));) {
        char name[80];
        const size_t n = strcspn(p, ", ");
        snprintf(name, sizeof(name), "%.*s", (int)n, p);
        p += n;
        const char *own = rw_ossl.OPENSSL_cipher_name(name);
        struct rw_buf *suites = &t->suites[strstr(name, "_WITH_") == NULL];
        if (own && *own != '(' && !strstr(name, "_SCSV"))
            rw_buf_printf(suites, "%s%s", suites->n ? ":" : "", own);
    }
}

static int read_settings(struct rw_tls *t, const struct rw_settings *s, struct rw_err *ret_err)
{
    static const char host_key[] = "ssl.endpoint.identification.algorithm";
    const char *versions = rw_setting(s, "ssl.enabled.protocols");
    const char *suites = rw_setting(s, "ssl.cipher.suites");
    if (suites)
        read_suites(t, suites);
    const bool has_old = (!versions || strstr(versions, "TLSv1.2")) && (!suites || t->suites[0].n);
    const bool has_new = (!versions || strstr(versions, "TLSv1.3")) && (!suites || t->suites[1].n);
    if (!has_old && !has_new)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "ssl.enabled.protocols and ssl.cipher.suites leave nothing of TLSv1.2 "
                          "and TLSv1.3, which are the versions that Rollway speaks");
    t->version_min = has_old ? TLS1_2_VERSION : TLS1_3_VERSION;
    t->version_max = has_new ? TLS1_3_VERSION : TLS1_2_VERSION;
    t->checks_host = !is_set_to(s, host_key, "") && !is_set_to(s, host_key, "none");
    t->uses_kernel = is_set_to(s, "ssl.kernel", "true");
    t->subject_may_change = is_set_to(s, "ssl.allow.dn.changes", "true");
    t->names_may_change = is_set_to(s, "ssl.allow.san.changes", "true");
    (void)rw_buf_cstr(&t->suites[0]);
    (void)rw_buf_cstr(&t->suites[1]);
    return t->suites[0].failed || t->suites[1].failed
               ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory")
               : RW_OK;
}

bool rw_tls_is_store_setting(const char *key)
{
    bool is = strcmp(key, "ssl.keystore.type") == 0 || strcmp(key, "ssl.truststore.type") == 0;
    for (size_t i = 0; i < RW_COUNT(sources); i++)
        is |= strcmp(key, sources[i].key) == 0;
    for (size_t i = 0; i < PASSWORDS; i++)
        is |= strcmp(key, password_keys[i]) == 0;
    return is;
}

static bool copy_setting(const struct rw_settings *s, const char *key, struct rw_arena *arena,
                         const char **ret_copy)
{
    const char *value = rw_setting(s, key);
    *ret_copy = rw_arena_cstr(arena, rw_str(value));
    return *ret_copy || !value;
}

const struct rw_tls_stores *rw_tls_stores_of(const struct rw_settings *settings,
                                             struct rw_arena *arena)
{
    struct rw_tls_stores *stores = rw_arena_zalloc(arena, sizeof(*stores));
    bool is_whole = stores != NULL;
    for (size_t i = 0; is_whole && i < RW_COUNT(sources); i++)
        is_whole = copy_setting(settings, sources[i].key, arena, &stores->sources[i]);
    for (size_t i = 0; is_whole && i < PASSWORDS; i++)
        is_whole = copy_setting(settings, password_keys[i], arena, &stores->passwords[i]);
    return is_whole ? stores : NULL;
}

/* ---- stores ---- */

static void mix(struct contents *c, const void *p, size_t n)
{
    rw_scram_hmac(RW_SASL_SCRAM_256, rw_slice(c->fingerprint, FINGERPRINT), rw_slice(p, n),
                  c->fingerprint);
}

/* By content, not by times: Kubernetes swaps a symbolic link. A failure has a fingerprint too. */
static int read_contents(const struct rw_tls *t, const struct rw_tls_stores *stores,
                         struct contents *c, struct rw_err *ret_err)
{
    for (size_t i = 0; i < RW_COUNT(sources); i++) {
        const char *value = stores->sources[i];
        struct rw_err why;
        if (!value || (sources[i].is_trust && t->role == RW_TLS_SERVER))
            continue;
        if (!sources[i].is_file) {
            rw_buf_add_str(&c->of[i], value);
        } else if (rw_small_file_read(t->vfs, value, &c->of[i], &why)) {
            mix(c, why.text, strlen(why.text));
            return rw_err_set(ret_err, RW_E_INVAL, "%s: %s", sources[i].key, why.text);
        }
        mix(c, c->of[i].p, c->of[i].n);
    }
    for (size_t i = 0; i < PASSWORDS; i++)
        if (stores->passwords[i])
            mix(c, stores->passwords[i], strlen(stores->passwords[i]));
    return RW_OK;
}

static void free_contents(struct contents *c)
{
    for (size_t i = 0; i < RW_COUNT(sources); i++)
        rw_buf_deinit(&c->of[i]);
}

static int fill_store(const struct rw_tls_stores *stores, const struct contents *c,
                      struct rw_tls_store *store, struct rw_err *ret_err)
{
    for (size_t i = 0; i < RW_COUNT(sources); i++) {
        const struct source *s = &sources[i];
        struct rw_err why;
        if (!stores->sources[i] || s->is_trust == store->wants_key)
            continue;
        int rc = rw_tls_store_add(store, rw_slice(c->of[i].p, c->of[i].n), &why);
        if (rc == RW_OK && s->is_trust && store->n == 0)
            rc = rw_err_set(&why, RW_E_INVAL, "it has no certificate");
        if (rc)
            return rw_err_set(ret_err, rc, "%s%s%s: %s", s->key, s->is_file ? " " : "",
                              s->is_file ? stores->sources[i] : "", why.text);
    }
    return RW_OK;
}

/* Java takes what OpenSSL finds too weak, so whoever comes from Kafka needs plain words. */
static int refuse_certificate(X509 *certificate, int reason, struct rw_err *ret_err)
{
    const char *words = rw_openssl_reason();
    struct rw_buf subject = {0};
    int digest = NID_undef;
    rw_ossl.X509_get_signature_info(certificate, &digest, NULL, NULL, NULL);
    if (reason == SSL_R_CA_MD_TOO_WEAK && digest == NID_sha1)
        words = "it is signed with SHA-1, which can be forged; have it issued anew with SHA-256";
    else if (reason == SSL_R_CA_MD_TOO_WEAK)
        words = "it is signed with MD5 or another weak hash; have it issued anew with SHA-256";
    else if (reason == SSL_R_EE_KEY_TOO_SMALL || reason == SSL_R_CA_KEY_TOO_SMALL)
        words = "its key is too short; have it issued anew, with RSA of 2048 bits or P-256";
    rw_tls_subject(certificate, &subject);
    rw_err_set(ret_err, RW_E_INVAL, "the certificate '%s' can not be used: %s",
               rw_buf_cstr(&subject), words);
    rw_buf_deinit(&subject);
    return RW_E_INVAL;
}

/* OpenSSL 3.0 refuses such a certificate of its own; 3.5 leaves that to each peer. */
static bool has_weak_signature(const SSL_CTX *context, X509 *certificate)
{
    enum { BITS_OF_LEVEL_1 = 80 };
    int bits = 0;
    return rw_ossl.SSL_CTX_get_security_level(context) > 0 &&
           !(rw_ossl.X509_get_extension_flags(certificate) & EXFLAG_SS) &&
           rw_ossl.X509_get_signature_info(certificate, NULL, NULL, &bits, NULL) &&
           bits < BITS_OF_LEVEL_1;
}

static int use_identity(const struct rw_tls *t, SSL_CTX *context, const struct rw_tls_store *store,
                        struct rw_tls_identity *own, struct rw_err *ret_err)
{
    if (store->n_keys == 0 && store->n == 0 && t->role == RW_TLS_CLIENT)
        return RW_OK;
    if (store->n_keys == 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "there is no private key: name a store with key and certificate in "
                          "ssl.keystore.location");
    if (!rw_tls_choose(store, t->role, own))
        return rw_err_set(ret_err, RW_E_INVAL, "the key store has no certificate for its key");
    for (size_t i = 0; i < own->n; i++)
        if (has_weak_signature(context, own->chain[i]))
            return refuse_certificate(own->chain[i], SSL_R_CA_MD_TOO_WEAK, ret_err);
    if (!rw_ossl.SSL_CTX_use_certificate(context, own->chain[0]) ||
        !rw_ossl.SSL_CTX_use_PrivateKey(context, own->key))
        return refuse_certificate(own->chain[0], ERR_GET_REASON(rw_ossl.ERR_peek_error()), ret_err);
    for (size_t i = 1; i < own->n; i++)
        if (!rw_ossl.SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, own->chain[i]))
            return refuse_certificate(own->chain[i], ERR_GET_REASON(rw_ossl.ERR_peek_error()),
                                      ret_err);
    return RW_OK;
}

static int use_trust(const struct rw_tls *t, SSL_CTX *context, const struct rw_tls_store *store,
                     struct rw_err *ret_err)
{
    X509_STORE *trusted = rw_ossl.SSL_CTX_get_cert_store(context);
    /* Java would let in whoever has bought a certificate anywhere. */
    if (store->n == 0 && t->role != RW_TLS_CLIENT)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "ssl.client.auth needs the authorities that sign the clients' "
                          "certificates: set ssl.truststore.location");
    bool is_used = store->n > 0 || rw_ossl.SSL_CTX_set_default_verify_paths(context);
    for (size_t i = 0; is_used && i < store->n; i++)
        is_used = rw_ossl.X509_STORE_add_cert(trusted, store->certificates[i]) &&
                  (t->role == RW_TLS_CLIENT ||
                   rw_ossl.SSL_CTX_add_client_CA(context, store->certificates[i]));
    /* As in Java, whatever the store holds is trusted, be it a root or not. */
    rw_ossl.X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
    rw_ossl.SSL_CTX_set_verify(
        context,
        SSL_VERIFY_PEER |
            (t->role == RW_TLS_SERVER_DEMANDING ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
        NULL);
    return is_used ? RW_OK
                   : rw_err_set(ret_err, RW_E_INVAL, "the trust store can not be used: %s",
                                rw_openssl_reason());
}

/* ---- contexts ---- */

/* A client that offers both gets HTTP/1.1, which serves every route, gRPC's too. Most gRPC clients
 * offer h2 alone, and Kafka's clients offer nothing. */
static int choose_protocol(SSL *ssl, const uint8_t **ret_name, uint8_t *ret_n,
                           const uint8_t *offered, unsigned offered_n, void *arg)
{
    static const uint8_t ours[] = "\x08http/1.1\x02h2";
    uint8_t *name;
    (void)arg;
    if (rw_ossl.SSL_get_ex_data(ssl, 0) && offered_n == sizeof(RW_TLS_TRIAL_PROTOCOL) - 1 &&
        memcmp(offered, RW_TLS_TRIAL_PROTOCOL, offered_n) == 0) {
        rw_ossl.SSL_set_purpose(ssl, X509_PURPOSE_SSL_SERVER);
        rw_ossl.SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    }
    if (offered_n == 0 ||
        rw_ossl.SSL_select_next_proto(&name, ret_n, ours, sizeof(ours) - 1, offered, offered_n) !=
            OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_NOACK;
    *ret_name = name;
    return SSL_TLSEXT_ERR_OK;
}

static bool configure(const struct rw_tls *t, SSL_CTX *c)
{
    /* AES-128 first: it costs a tenth less than OpenSSL's first choice. */
    static const char *const usual[] = {
        "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20",
        "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"};
    rw_ossl.SSL_CTX_set_options(
        c, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF |
               SSL_OP_CIPHER_SERVER_PREFERENCE | (t->uses_kernel ? SSL_OP_ENABLE_KTLS : 0));
    rw_ossl.SSL_CTX_ctrl(c, SSL_CTRL_MODE,
                         SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                             SSL_MODE_RELEASE_BUFFERS,
                         NULL);
    rw_ossl.SSL_CTX_ctrl(c, SSL_CTRL_SET_SESS_CACHE_MODE, SSL_SESS_CACHE_OFF, NULL);
    rw_ossl.SSL_CTX_ctrl(c, SSL_CTRL_SET_DH_AUTO, 1, NULL);
    rw_ossl.SSL_CTX_set_num_tickets(c, 0);
    rw_ossl.SSL_CTX_set_alpn_select_cb(c, choose_protocol, NULL);
    return rw_ossl.SSL_CTX_ctrl(c, SSL_CTRL_SET_MIN_PROTO_VERSION, t->version_min, NULL) &&
           rw_ossl.SSL_CTX_ctrl(c, SSL_CTRL_SET_MAX_PROTO_VERSION, t->version_max, NULL) &&
           rw_ossl.SSL_CTX_set_cipher_list(c, t->suites[0].n ? (char *)t->suites[0].p : usual[0]) &&
           rw_ossl.SSL_CTX_set_ciphersuites(c, t->suites[1].n ? (char *)t->suites[1].p : usual[1]);
}

static void free_material(struct material *m)
{
    rw_ossl.SSL_CTX_free(m->context);
    rw_tls_store_deinit(&m->own);
}

/* m is to be freed in any case. */
static int make_material(const struct rw_tls *t, const struct rw_tls_stores *stores,
                         const struct contents *c, bool keeps_key, struct material *m,
                         struct rw_err *ret_err)
{
    struct rw_tls_store trusted = {.password = stores->passwords[TRUSTSTORE_PASSWORD]};
    struct rw_tls_identity own = {0};
    *m = (struct material){.context = rw_ossl.SSL_CTX_new(rw_ossl.TLS_method()),
                           .own = {.wants_key = true,
                                   .password = stores->passwords[KEYSTORE_PASSWORD],
                                   .key_password = stores->passwords[KEY_PASSWORD]}};
    if (!m->context || !configure(t, m->context))
        return rw_err_set(ret_err, RW_E_INVAL, "OpenSSL refuses the ssl.* settings: %s",
                          rw_openssl_reason());
    int rc = keeps_key ? rw_tls_store_copy(&m->own, &t->used.own, ret_err)
                       : fill_store(stores, c, &m->own, ret_err);
    m->own.password = m->own.key_password = NULL; /* the caller's */
    if (rc == RW_OK)
        rc = use_identity(t, m->context, &m->own, &own, ret_err);
    if (rc == RW_OK && t->role != RW_TLS_SERVER)
        rc = fill_store(stores, c, &trusted, ret_err);
    if (rc == RW_OK && t->role != RW_TLS_SERVER)
        rc = use_trust(t, m->context, &trusted, ret_err);
    if (rc == RW_OK)
        m->first_end = rw_tls_end_of(&own, &trusted);
    if (!keeps_key)
        memcpy(m->fingerprint, c->fingerprint, FINGERPRINT);
    rw_tls_store_deinit(&trusted);
    rw_ossl.ERR_clear_error();
    return rc;
}

/* With the lock. Other nodes know this one by its subject, and clients by its other names. */
static int check_successor(const struct rw_tls *t, const SSL_CTX *next, struct rw_err *ret_err)
{
    X509 *was = t->used.context ? rw_ossl.SSL_CTX_get0_certificate(t->used.context) : NULL;
    X509 *is = rw_ossl.SSL_CTX_get0_certificate(next);
    if (!was)
        return RW_OK;
    if (!is)
        return rw_err_set(ret_err, RW_E_INVAL, "there is no certificate any more");
    if (!t->subject_may_change && rw_ossl.X509_subject_name_cmp(was, is) != 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "the new certificate has another subject; that needs "
                          "ssl.allow.dn.changes=true, or a restart");
    if (!t->names_may_change && !rw_tls_keeps_names(was, is))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "the new certificate lacks an alternative name of the old one; that "
                          "needs ssl.allow.san.changes=true, or a restart");
    /* Whether a caller's certificate is looked at is the other side's business. */
    const char *flaw = t->role == RW_TLS_CLIENT || rw_tls_flaw(was) ? NULL : rw_tls_flaw(is);
    return flaw ? rw_err_set(ret_err, RW_E_INVAL, "the new certificate %s", flaw) : RW_OK;
}

static int make_successor(struct rw_tls *t, const struct rw_tls_stores *stores,
                          const struct contents *c, bool keeps_key, struct material *m,
                          struct rw_err *ret_err)
{
    int rc = make_material(t, stores, c, keeps_key, m, ret_err);
    if (rc)
        return rc;
    pthread_mutex_lock(&t->lock);
    rc = check_successor(t, m->context, ret_err);
    pthread_mutex_unlock(&t->lock);
    rw_ossl.ERR_clear_error();
    return rc;
}

static void swap_material(struct rw_tls *t, struct material *m)
{
    const struct material next = *m;
    const int64_t review_ms = rw_tls_next_change_ms(&next.own);
    pthread_mutex_lock(&t->lock);
    *m = t->used;
    t->used = next;
    t->review_ms = review_ms;
    pthread_mutex_unlock(&t->lock);
}

/* Remembers it, too. */
static bool is_news(struct rw_tls *t, const struct contents *c)
{
    const int64_t now_ms = rw_tls_ms(NULL);
    pthread_mutex_lock(&t->lock);
    const bool is = now_ms >= t->review_ms || memcmp(t->seen, c->fingerprint, FINGERPRINT) != 0;
    memcpy(t->seen, c->fingerprint, FINGERPRINT);
    if (now_ms >= t->review_ms)
        t->review_ms = INT64_MAX;
    pthread_mutex_unlock(&t->lock);
    return is;
}

int rw_tls_renew(struct rw_tls *t, const struct rw_tls_stores *stores, struct rw_err *ret_err)
{
    struct contents c = {0};
    struct material m = {0};
    int rc = read_contents(t, stores, &c, ret_err);
    if (!is_news(t, &c))
        rc = RW_E_EXISTS;
    if (rc == RW_OK)
        rc = make_successor(t, stores, &c, false, &m, ret_err);
    if (rc == RW_OK)
        swap_material(t, &m);
    free_material(&m);
    free_contents(&c);
    return rc;
}

bool rw_tls_has_news(struct rw_tls *t, const struct rw_tls_stores *stores)
{
    struct contents c = {0};
    (void)read_contents(t, stores, &c, NULL);
    const bool has = is_news(t, &c);
    free_contents(&c);
    return has;
}

int rw_tls_draft(struct rw_tls *t, const struct rw_tls_stores *stores, bool keeps_key,
                 struct rw_tls **ret_draft, struct rw_err *ret_err)
{
    struct contents c = {0};
    struct rw_tls *draft = rw_alloc(sizeof(*draft));
    if (!draft)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    /* Sessions need no other settings, and a draft is not renewed. */
    *draft = (struct rw_tls){
        .role = t->role, .checks_host = t->checks_host, .lock = PTHREAD_MUTEX_INITIALIZER};
    int rc = read_contents(t, stores, &c, ret_err);
    if (rc == RW_OK)
        rc = make_successor(t, stores, &c, keeps_key, &draft->used, ret_err);
    free_contents(&c);
    if (rc)
        rw_tls_free(draft);
    else
        *ret_draft = draft;
    return rc;
}

bool rw_tls_is_same(struct rw_tls *t, const struct rw_tls *draft)
{
    pthread_mutex_lock(&t->lock);
    const bool is = memcmp(t->used.fingerprint, draft->used.fingerprint, FINGERPRINT) == 0;
    pthread_mutex_unlock(&t->lock);
    return is;
}

void rw_tls_adopt(struct rw_tls *t, struct rw_tls *draft)
{
    swap_material(t, &draft->used);
}

int rw_tls_new(const struct rw_settings *settings, enum rw_tls_role role, struct rw_vfs *vfs,
               struct rw_tls **ret_tls, struct rw_err *ret_err)
{
    struct rw_arena arena;
    int rc = rw_openssl_load(ret_err);
    if (rc)
        return rc;
    struct rw_tls *t = rw_alloc(sizeof(*t));
    if (!t)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    *t = (struct rw_tls){.role = role, .vfs = vfs, .lock = PTHREAD_MUTEX_INITIALIZER};
    rw_arena_init(&arena, 0);
    const struct rw_tls_stores *stores = rw_tls_stores_of(settings, &arena);
    rc = stores ? read_settings(t, settings, ret_err)
                : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (stores && rc == RW_OK)
        rc = rw_tls_renew(t, stores, ret_err);
    rw_arena_deinit(&arena);
    if (rc)
        rw_tls_free(t);
    else
        *ret_tls = t;
    return rc;
}

void rw_tls_free(struct rw_tls *t)
{
    if (!t)
        return;
    free_material(&t->used);
    rw_buf_deinit(&t->suites[0]);
    rw_buf_deinit(&t->suites[1]);
    pthread_mutex_destroy(&t->lock);
    rw_free(t);
}

int64_t rw_tls_certificate(struct rw_tls *t, struct rw_buf *subject)
{
    pthread_mutex_lock(&t->lock);
    const X509 *own = rw_ossl.SSL_CTX_get0_certificate(t->used.context);
    const int64_t end_ms = own ? rw_tls_ms(rw_ossl.X509_get0_notAfter(own)) : 0;
    if (own && subject)
        rw_tls_subject(own, subject);
    pthread_mutex_unlock(&t->lock);
    return end_ms;
}

struct rw_tls_end rw_tls_first_end(struct rw_tls *t)
{
    pthread_mutex_lock(&t->lock);
    const struct rw_tls_end first = t->used.first_end;
    pthread_mutex_unlock(&t->lock);
    return first;
}

/* ---- sessions ---- */

static bool expect_host(const struct rw_tls *t, SSL *ssl, const char *host)
{
    ASN1_OCTET_STRING *address = rw_ossl.a2i_IPADDRESS(host);
    const bool is_name = address == NULL;
    rw_ossl.ASN1_OCTET_STRING_free(address);
    if (is_name && !rw_ossl.SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                                     (void *)(uintptr_t)host))
        return false;
    return !t->checks_host || rw_ossl.SSL_set1_host(ssl, host);
}

void rw_tls_judge_by(struct rw_tls *server, struct rw_tls *client)
{
    if (server->role == RW_TLS_SERVER)
        server->judge = client;
}

/* Has no effect unless choose_protocol() finds the mark. */
static void borrow_trust(SSL *ssl, struct rw_tls *judge)
{
    pthread_mutex_lock(&judge->lock);
    if (rw_ossl.SSL_ctrl(ssl, SSL_CTRL_SET_VERIFY_CERT_STORE, 1,
                         rw_ossl.SSL_CTX_get_cert_store(judge->used.context)))
        rw_ossl.SSL_set_ex_data(ssl, 0, judge);
    pthread_mutex_unlock(&judge->lock);
}

SSL *rw_tls_session(struct rw_tls *t, const char *host)
{
    pthread_mutex_lock(&t->lock);
    SSL *ssl = rw_ossl.SSL_new(t->used.context);
    pthread_mutex_unlock(&t->lock);
    if (ssl && t->judge)
        borrow_trust(ssl, t->judge);
    if (ssl && t->role == RW_TLS_CLIENT && host && !expect_host(t, ssl, host)) {
        rw_ossl.SSL_free(ssl);
        ssl = NULL;
    }
    rw_ossl.ERR_clear_error();
    if (!ssl)
        return NULL;
    (t->role == RW_TLS_CLIENT ? rw_ossl.SSL_set_connect_state : rw_ossl.SSL_set_accept_state)(ssl);
    /* Head and body of a record with one system call; an idle session has no buffer. */
    rw_ossl.SSL_set_read_ahead(ssl, 1);
    return ssl;
}

/* A store for verification overrides the context's own, to which libcurl may add authorities. */
static int prepare_for_web(void *arg, void *context, struct rw_err *ret_err)
{
    struct rw_tls *t = arg;
    struct rw_tls_identity own = {0};
    pthread_mutex_lock(&t->lock);
    X509_STORE *trusted = rw_ossl.SSL_CTX_get_cert_store(t->used.context);
    const int rc = configure(t, context) &&
                           rw_ossl.SSL_CTX_ctrl(context, SSL_CTRL_SET_VERIFY_CERT_STORE, 1, trusted)
                       ? use_identity(t, context, &t->used.own, &own, ret_err)
                       : rw_err_set(ret_err, RW_E_INVAL, "OpenSSL refuses the ssl.* settings: %s",
                                    rw_openssl_reason());
    pthread_mutex_unlock(&t->lock);
    rw_ossl.ERR_clear_error();
    return rc;
}

struct rw_web_tls rw_tls_for_web(struct rw_tls *t)
{
    return (struct rw_web_tls){prepare_for_web, t, t->checks_host};
}

static const char *advice_on(int reason)
{
    switch (reason) {
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_UNKNOWN_PROTOCOL:
        return "the peer does not speak TLS";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
        return "the client has shown no certificate, and ssl.client.auth is required";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
        return "the peer demands a certificate: set ssl.keystore.location";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
        return "the peer does not trust our certificate, or expects another name in it";
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
        return "the peer does not take our certificate for this use: see its extended key usage";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
        return "the peer finds that our certificate, or an authority of it, has expired";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
        return "no version of TLS in common: see ssl.enabled.protocols";
    case SSL_R_NO_SHARED_CIPHER:
        return "no cipher in common: see ssl.cipher.suites";
    default:
        return "TLS has failed";
    }
}

void rw_tls_explain(const SSL *ssl, struct rw_err *ret_err)
{
    const long verdict = rw_ossl.SSL_get_verify_result(ssl);
    const unsigned long error = rw_ossl.ERR_peek_error();
    const char *reason = rw_openssl_reason();
    if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH)
        rw_err_set(ret_err, RW_E_AUTH,
                   "the peer's certificate is not made out to the name or address dialled");
    else if (verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT) /* Java goes by the signature */
        rw_err_set(ret_err, RW_E_AUTH,
                   "the peer's certificate is not trusted (self-signed, or it has the same subject "
                   "as its CA): issue it with a subject that differs from the CA's, or add the "
                   "certificate itself to the trust store");
    else if (verdict != X509_V_OK)
        rw_err_set(ret_err, RW_E_AUTH, "the peer's certificate is not trusted (%s)",
                   rw_ossl.X509_verify_cert_error_string(verdict));
    else if (error && ERR_GET_LIB(error) != ERR_LIB_SYS)
        rw_err_set(ret_err, RW_E_AUTH, "%s (%s)", advice_on(ERR_GET_REASON(error)), reason);
    else
        rw_err_set(ret_err, RW_E_CLOSED, "the peer has closed the connection during the handshake");
}
