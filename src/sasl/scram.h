/*
 * The four messages of SCRAM (RFC 5802) as Kafka has them: no channel binding, no SASLprep.
 *
 *     client                        server
 *     rw_scram_hello        ->      rw_scram_read_hello; the caller looks the user up
 *     rw_scram_prove        <-      rw_scram_challenge
 *                           ->      rw_scram_check_proof
 *     rw_scram_check_server <-
 *
 * Messages are appended to `out`, whose failure is the caller's to check. What returns text returns
 * NULL, or why the login has failed.
 */
#pragma once

#include "base/buf.h"
#include "sasl/scram_keys.h"

enum { RW_SCRAM_RANDOM = 24, RW_SCRAM_MESSAGE_MAX = 8192 };

/* What a server knows of a user. */
struct rw_scram_secret {
    struct rw_slice salt, stored_key, server_key;
    int32_t iterations;
};

/* One exchange, on either side. Zero-initialise, set mechanism. */
struct rw_scram {
    int mechanism;
    struct rw_buf user;
    struct rw_buf header; /* "n,,": the client repeats it under its proof */
    struct rw_buf nonce;  /* the client's, then the server's behind it */
    size_t client_nonce_n;
    struct rw_buf transcript; /* the RFC's AuthMessage */
    bool is_known;            /* the server has the user */
    uint8_t stored_key[RW_SCRAM_KEY_MAX], server_key[RW_SCRAM_KEY_MAX];
};

void rw_scram_deinit(struct rw_scram *s);

const char *rw_scram_read_hello(struct rw_scram *s, struct rw_str message);
/* secret NULL: there is no such user. The exchange goes on all the same, with a salt made of the
 * name and `decoy`, which the server keeps to itself: names can not be probed. */
void rw_scram_challenge(struct rw_scram *s, const struct rw_scram_secret *secret,
                        struct rw_slice decoy, const uint8_t random[RW_SCRAM_RANDOM],
                        struct rw_buf *out);
const char *rw_scram_check_proof(struct rw_scram *s, struct rw_str message, struct rw_buf *out);

void rw_scram_hello(struct rw_scram *s, const char *user, const uint8_t random[RW_SCRAM_RANDOM],
                    struct rw_buf *out);
/* Salts the password: takes milliseconds. */
const char *rw_scram_prove(struct rw_scram *s, const char *password, struct rw_str message,
                           struct rw_buf *out);
const char *rw_scram_check_server(struct rw_scram *s, struct rw_str message);
