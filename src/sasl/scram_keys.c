/* HMAC (RFC 2104) and one block of PBKDF2 (RFC 8018) over libmd's SHA-2. */
#include "sasl/scram_keys.h"

#include <sha2.h>

struct hash {
    int mechanism;
    SHA2_CTX state;
};

/* Both halves have taken the key, so that PBKDF2 pays for that once. */
struct hmac {
    struct hash inner, outer;
};

size_t rw_scram_size(int mechanism)
{
    return mechanism == RW_SASL_SCRAM_256 ? SHA256_DIGEST_LENGTH : SHA512_DIGEST_LENGTH;
}

static void hash_begin(struct hash *h, int mechanism)
{
    h->mechanism = mechanism;
    (mechanism == RW_SASL_SCRAM_256 ? SHA256Init : SHA512Init)(&h->state);
}

static void hash_add(struct hash *h, const uint8_t *p, size_t n)
{
    (h->mechanism == RW_SASL_SCRAM_256 ? SHA256Update : SHA512Update)(&h->state, p, n);
}

static void hash_end(struct hash *h, uint8_t *ret_hash)
{
    if (h->mechanism == RW_SASL_SCRAM_256)
        SHA256Final(ret_hash, &h->state);
    else
        SHA512Final(ret_hash, &h->state);
}

void rw_scram_hash(int mechanism, struct rw_slice data, uint8_t *ret_hash)
{
    struct hash h;
    hash_begin(&h, mechanism);
    hash_add(&h, data.p, data.n);
    hash_end(&h, ret_hash);
}

static void begin_half(struct hash *h, int mechanism, const uint8_t *key, uint8_t pad)
{
    uint8_t block[SHA512_BLOCK_LENGTH];
    for (size_t i = 0; i < sizeof(block); i++)
        block[i] = key[i] ^ pad;
    hash_begin(h, mechanism);
    hash_add(h, block, 2 * rw_scram_size(mechanism));
}

static void hmac_begin(struct hmac *m, int mechanism, struct rw_slice key)
{
    uint8_t block[SHA512_BLOCK_LENGTH] = {0};
    if (key.n > 2 * rw_scram_size(mechanism))
        rw_scram_hash(mechanism, key, block);
    else if (key.n > 0)
        memcpy(block, key.p, key.n);
    begin_half(&m->inner, mechanism, block, 0x36);
    begin_half(&m->outer, mechanism, block, 0x5c);
}

/* Leaves m as it is. ret_mac may be where `last` lies. */
static void hmac_end(struct hmac m, struct rw_slice last, uint8_t *ret_mac)
{
    hash_add(&m.inner, last.p, last.n);
    hash_end(&m.inner, ret_mac);
    hash_add(&m.outer, ret_mac, rw_scram_size(m.outer.mechanism));
    hash_end(&m.outer, ret_mac);
}

void rw_scram_hmac(int mechanism, struct rw_slice key, struct rw_slice data, uint8_t *ret_mac)
{
    struct hmac m;
    hmac_begin(&m, mechanism, key);
    hmac_end(m, data, ret_mac);
}

bool rw_scram_same(int mechanism, const uint8_t *a, const uint8_t *b)
{
    volatile uint8_t differences = 0;
    for (size_t i = 0; i < rw_scram_size(mechanism); i++)
        differences |= a[i] ^ b[i];
    return differences == 0;
}

void rw_scram_salt_password(int mechanism, struct rw_str password, struct rw_slice salt,
                            int32_t iterations, uint8_t *ret_salted)
{
    const size_t size = rw_scram_size(mechanism);
    uint8_t round[RW_SCRAM_KEY_MAX];
    struct hmac keyed, first;
    hmac_begin(&keyed, mechanism, rw_slice(password.p, password.n > 0 ? (size_t)password.n : 0));
    first = keyed;
    hash_add(&first.inner, salt.p, salt.n);
    hmac_end(first, rw_slice("\0\0\0\1", 4), round);
    memcpy(ret_salted, round, size);
    for (int32_t i = 1; i < iterations; i++) {
        hmac_end(keyed, rw_slice(round, size), round);
        for (size_t k = 0; k < size; k++)
            ret_salted[k] ^= round[k];
    }
}

void rw_scram_client_key(int mechanism, struct rw_slice salted, uint8_t *ret_client_key)
{
    rw_scram_hmac(mechanism, salted, rw_slice("Client Key", 10), ret_client_key);
}

void rw_scram_keys(int mechanism, struct rw_slice salted, uint8_t *ret_stored_key,
                   uint8_t *ret_server_key)
{
    uint8_t client_key[RW_SCRAM_KEY_MAX];
    rw_scram_client_key(mechanism, salted, client_key);
    rw_scram_hash(mechanism, rw_slice(client_key, rw_scram_size(mechanism)), ret_stored_key);
    rw_scram_hmac(mechanism, salted, rw_slice("Server Key", 10), ret_server_key);
}
