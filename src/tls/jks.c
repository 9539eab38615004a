/*
 * A JKS file, all numbers big-endian:
 *
 *     u32 FEEDFEED, u32 version 2, u32 entries
 *     each: u32 kind, text alias, u64 time
 *         kind 1: blob key, u32 n, n certificates        kind 2: one certificate
 *     20 bytes: SHA-1 of the password, "Mighty Aphrodite" and all before
 *
 * A text has a u16 length, a blob a u32; a certificate is a text ("X.509") and a blob. Passwords
 * are hashed as UTF-16BE. A key is an EncryptedPrivateKeyInfo whose octets are 20 of salt, PKCS #8
 * xor a stream of SHA-1(password, the block before), and SHA-1(password, PKCS #8).
 */
#include "tls/jks.h"

#include <sha1.h>
#include "base/buf.h"
#include "base/bytes.h"

enum { HASH = SHA1_DIGEST_LENGTH, KIND_KEY = 1, KIND_CERTIFICATE = 2 };

struct cursor {
    struct rw_slice rest;
    bool is_short; /* sticky */
};

static struct rw_slice take_bytes(struct cursor *c, size_t n)
{
    c->is_short |= n > c->rest.n;
    const struct rw_slice taken = {c->rest.p, c->is_short ? 0 : n};
    c->rest = rw_slice(c->rest.p + taken.n, c->rest.n - taken.n);
    return taken;
}

static size_t take_number(struct cursor *c, size_t width)
{
    const struct rw_slice bytes = take_bytes(c, width);
    size_t number = 0;
    for (size_t i = 0; i < bytes.n; i++)
        number = number << 8 | bytes.p[i];
    return number;
}

static struct rw_slice take_sized(struct cursor *c, size_t width)
{
    return take_bytes(c, take_number(c, width));
}

/* The content of the next DER element, whatever its tag. */
static struct rw_slice take_der(struct cursor *c)
{
    (void)take_bytes(c, 1);
    const size_t first = take_number(c, 1);
    return take_bytes(c, first < 0x80 ? first : take_number(c, first & 7));
}

/* Text that is no UTF-8 gives some other password. */
static void hash_password(SHA1_CTX *h, const char *password)
{
    SHA1Init(h);
    for (const uint8_t *p = (const uint8_t *)password; *p;) {
        int more = *p >= 0xf0 ? 3 : *p >= 0xe0 ? 2 : *p >= 0xc0;
        uint32_t c = *p++ & (more ? 0x3fu >> more : 0xff);
        for (; more > 0 && *p; more--)
            c = c << 6 | (*p++ & 0x3fu);
        uint8_t units[4];
        rw_store_be16(units, (uint16_t)(0xd800 | (c - 0x10000) >> 10));
        rw_store_be16(units + 2, (uint16_t)(c > 0xffff ? 0xdc00 | (c & 0x3ff) : c));
        SHA1Update(h, c > 0xffff ? units : units + 2, c > 0xffff ? 4 : 2);
    }
}

static void hash(const char *password, const char *words, struct rw_slice data, uint8_t *ret_hash)
{
    SHA1_CTX h;
    hash_password(&h, password);
    SHA1Update(&h, (const uint8_t *)words, strlen(words));
    SHA1Update(&h, data.p, data.n);
    SHA1Final(ret_hash, &h);
}

static int damaged(struct rw_err *ret_err)
{
    return rw_err_set(ret_err, RW_E_INVAL, "the JKS file is damaged");
}

static int visit_key(struct rw_slice blob, const char *password, const struct rw_jks_visitor *v,
                     struct rw_err *ret_err)
{
    struct cursor whole = {blob, false}, info = {take_der(&whole), false};
    (void)take_der(&info); /* the algorithm: there is one */
    const struct rw_slice locked = take_der(&info);
    if (locked.n <= (size_t)2 * HASH)
        return damaged(ret_err);
    const size_t n = locked.n - (size_t)2 * HASH;
    uint8_t block[HASH];
    struct rw_buf key = {0};
    if (!rw_buf_extend(&key, n))
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    memcpy(block, locked.p, HASH);
    for (size_t i = 0; i < n; i++) {
        if (i % HASH == 0)
            hash(password, "", rw_slice(block, HASH), block);
        key.p[i] = locked.p[HASH + i] ^ block[i % HASH];
    }
    hash(password, "", rw_slice(key.p, n), block);
    const int rc =
        memcmp(block, locked.p + HASH + n, HASH) == 0
            ? v->key(v->arg, rw_slice(key.p, n))
            : rw_err_set(ret_err, RW_E_INVAL, "the key's password is wrong: see ssl.key.password");
    rw_buf_deinit(&key);
    return rc;
}

static int visit_entry(struct cursor *c, const char *key_password, const struct rw_jks_visitor *v,
                       struct rw_err *ret_err)
{
    const size_t kind = take_number(c, 4);
    (void)take_sized(c, 2);
    (void)take_bytes(c, 8);
    const struct rw_slice key = kind == KIND_KEY ? take_sized(c, 4) : rw_slice(NULL, 0);
    const size_t n = kind == KIND_KEY ? take_number(c, 4) : 1;
    if (c->is_short || (kind != KIND_KEY && kind != KIND_CERTIFICATE))
        return damaged(ret_err);
    int rc = kind == KIND_KEY && v->key ? visit_key(key, key_password, v, ret_err) : RW_OK;
    for (size_t i = 0; i < n && rc == RW_OK; i++) {
        (void)take_sized(c, 2);
        const struct rw_slice der = take_sized(c, 4);
        if (c->is_short)
            return damaged(ret_err);
        if (i == 0 || v->key)
            rc = v->certificate(v->arg, der);
    }
    return rc;
}

bool rw_jks_is(struct rw_slice file)
{
    return file.n >= 4 && rw_load_be32(file.p) == 0xfeedfeed;
}

int rw_jks_read(struct rw_slice file, const char *password, const char *key_password,
                const struct rw_jks_visitor *visitor, struct rw_err *ret_err)
{
    uint8_t sum[HASH];
    if (!rw_jks_is(file) || file.n < 12 + HASH || rw_load_be32(file.p + 4) != 2)
        return damaged(ret_err);
    struct cursor c = {rw_slice(file.p, file.n - HASH), false};
    if (password) {
        hash(password, "Mighty Aphrodite", c.rest, sum);
        if (memcmp(sum, file.p + c.rest.n, HASH) != 0)
            return rw_err_set(ret_err, RW_E_INVAL, "the password is wrong, or the file damaged");
    }
    (void)take_bytes(&c, 8);
    int rc = RW_OK;
    for (size_t n = take_number(&c, 4); n > 0 && rc == RW_OK; n--)
        rc = visit_entry(&c, key_password ? key_password : "", visitor, ret_err);
    return rc;
}
