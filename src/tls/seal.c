/* See seal.h. */
#include "tls/seal.h"

#include "tls/openssl.h"

enum { VERSION = 1, SALT_AT = 1, SALT_BYTES = 16, NONCE_AT = 17, HEAD_BYTES = 29, TAG_BYTES = 16 };
enum { SCRYPT_N = 1 << 15, SCRYPT_R = 8, SCRYPT_P = 3, SCRYPT_MEMORY_MAX = 64 << 20 };
enum { KEY_BYTES = 32, BYTES_MAX = 1 << 30 };

struct cipher_run {
    bool encrypts;
    const uint8_t *head;
    struct rw_slice in;
    uint8_t *out; /* as many bytes */
    uint8_t tag[TAG_BYTES];
};

static int run_cipher(struct rw_str passphrase, struct cipher_run *r, struct rw_err *ret_err)
{
    uint8_t key[KEY_BYTES];
    int n = 0;
    EVP_CIPHER_CTX *ctx = rw_ossl.EVP_CIPHER_CTX_new();
    bool fine =
        ctx &&
        rw_ossl.EVP_PBE_scrypt(passphrase.p, (size_t)passphrase.n, r->head + SALT_AT, SALT_BYTES,
                               SCRYPT_N, SCRYPT_R, SCRYPT_P, SCRYPT_MEMORY_MAX, key, sizeof(key)) &&
        rw_ossl.EVP_CipherInit_ex(ctx, rw_ossl.EVP_aes_256_gcm(), NULL, key, r->head + NONCE_AT,
                                  r->encrypts) &&
        rw_ossl.EVP_CipherUpdate(ctx, NULL, &n, r->head, HEAD_BYTES) &&
        rw_ossl.EVP_CipherUpdate(ctx, r->out, &n, r->in.p, (int)r->in.n);
    if (fine && !r->encrypts)
        fine = rw_ossl.EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, r->tag) > 0;
    const bool is_genuine = fine && rw_ossl.EVP_CipherFinal_ex(ctx, r->out + r->in.n, &n) > 0;
    if (fine && r->encrypts)
        fine = is_genuine &&
               rw_ossl.EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, r->tag) > 0;
    rw_ossl.EVP_CIPHER_CTX_free(ctx);
    if (!fine)
        return rw_err_set(ret_err, RW_E_UNSUPPORTED, "OpenSSL fails: %s", rw_openssl_reason());
    return is_genuine ? RW_OK : rw_err_set(ret_err, RW_E_AUTH, "the passphrase is wrong");
}

int rw_seal(struct rw_rand *rand, struct rw_str passphrase, struct rw_slice plain,
            struct rw_buf *out, struct rw_err *ret_err)
{
    int rc = rw_openssl_load(ret_err);
    if (rc)
        return rc;
    uint8_t *p = plain.n <= BYTES_MAX ? rw_buf_extend(out, HEAD_BYTES + plain.n + TAG_BYTES) : NULL;
    if (!p)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    p[0] = VERSION;
    rand->fill(rand, p + SALT_AT, HEAD_BYTES - SALT_AT);
    struct cipher_run r = {.encrypts = true, .head = p, .in = plain, .out = p + HEAD_BYTES};
    rc = run_cipher(passphrase, &r, ret_err);
    memcpy(p + HEAD_BYTES + plain.n, r.tag, TAG_BYTES);
    return rc;
}

int rw_unseal(struct rw_str passphrase, struct rw_slice sealed, struct rw_buf *out,
              struct rw_err *ret_err)
{
    if (sealed.n < HEAD_BYTES + TAG_BYTES || sealed.n > BYTES_MAX || sealed.p[0] != VERSION)
        return rw_err_set(ret_err, RW_E_UNSUPPORTED, "another version has encrypted them");
    int rc = rw_openssl_load(ret_err);
    if (rc)
        return rc;
    const size_t before = out->n, n = sealed.n - HEAD_BYTES - TAG_BYTES;
    struct cipher_run r = {
        .head = sealed.p, .in = {sealed.p + HEAD_BYTES, n}, .out = rw_buf_extend(out, n + 1)};
    if (!r.out)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    memcpy(r.tag, sealed.p + HEAD_BYTES + n, TAG_BYTES);
    rc = run_cipher(passphrase, &r, ret_err);
    out->n = before + (rc ? 0 : n);
    return rc;
}
