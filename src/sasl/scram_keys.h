/*
 * The hashing of SCRAM (RFC 5802, 2.2 and 3). `mechanism` is RW_SASL_SCRAM_256 or _512; keys and
 * results have rw_scram_size() bytes. Passwords are UTF-8 as typed: Kafka has no SASLprep.
 */
#pragma once

#include "sasl/mechanism.h"

enum { RW_SCRAM_KEY_MAX = 64, RW_SCRAM_ITERATIONS_LEAST = 4096 };

size_t rw_scram_size(int mechanism);
void rw_scram_hash(int mechanism, struct rw_slice data, uint8_t *ret_hash);
void rw_scram_hmac(int mechanism, struct rw_slice key, struct rw_slice data, uint8_t *ret_mac);
/* In constant time. */
bool rw_scram_same(int mechanism, const uint8_t *a, const uint8_t *b);

/* PBKDF2. Takes milliseconds: not for an event loop. */
void rw_scram_salt_password(int mechanism, struct rw_str password, struct rw_slice salt,
                            int32_t iterations, uint8_t *ret_salted);
/* What a server keeps of a salted password. */
void rw_scram_keys(int mechanism, struct rw_slice salted, uint8_t *ret_stored_key,
                   uint8_t *ret_server_key);
void rw_scram_client_key(int mechanism, struct rw_slice salted, uint8_t *ret_client_key);
