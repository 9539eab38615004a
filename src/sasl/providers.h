/*
 * Kafka's config providers, for brokers and clients: ${NAME:PATH:KEY} anywhere in a value stands
 * for a key of a properties file, a file of a folder, or a variable of the environment.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "sasl/settings.h"

struct rw_providers {
    const struct rw_settings *settings; /* config.providers, config.providers.NAME.class ... */
    char *const *environment;           /* may be NULL */
    int (*read_file)(void *arg, const char *path, struct rw_buf *out, struct rw_err *ret_err);
    void *arg;
};

/* Appends the text with its placeholders replaced. RW_E_NOT_FOUND: it has none, or one of a
 * provider that config.providers does not name. RW_E_INVAL with words, RW_E_NOMEM. */
RW_MUST int rw_providers_expand(const struct rw_providers *p, const char *text, struct rw_buf *out,
                                struct rw_err *ret_err);
