/* The client's message of OAUTHBEARER (RFC 7628): "n,,^Aauth=Bearer TOKEN^A^A". */
#pragma once

#include "base/buf.h"
#include "sasl/jaas.h"

/* What a server answers to a token that it does not take; the client then sends ^A. */
#define RW_BEARER_REFUSAL "{\"status\":\"invalid_token\"}"

/* Views into the message; *ret_acts_as may be empty. Extensions are passed over. NULL, or why it
 * is no such message. */
const char *rw_bearer_read(struct rw_str message, struct rw_str *ret_token,
                           struct rw_str *ret_acts_as);
/* SASL extensions (KIP-342) come from the JAAS options extension_NAME, as in Java, and from a list
 * "NAME=VALUE,...", as in librdkafka. Either may be NULL. */
void rw_bearer_write(const char *token, const struct rw_jaas *jaas, const char *extensions,
                     struct rw_buf *out);
