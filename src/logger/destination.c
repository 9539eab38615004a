/* Paths are compared as text, so that the result is the same after chroot(2) or setuid(2). */
#include "logger/destination.h"

#include <string.h>
#include "base/crc32c.h"

/* Earlier releases hashed paths as written, and left them relative when started in "/". */
enum spelling { NORMALIZED, AS_WRITTEN, RELATIVE_TO_ROOT };

static uint32_t hash_text(uint32_t hash, const char *text, enum spelling spelling)
{
    if (spelling == RELATIVE_TO_ROOT && *text == '/')
        text++;
    for (const char *p = text; *p; p++) {
        if (spelling == NORMALIZED && strncmp(p, "/./", 3) == 0)
            p++;
        else if (spelling != NORMALIZED || strncmp(p, "//", 2) != 0)
            hash = rw_crc32c(hash, p, 1);
    }
    return hash;
}

static uint32_t hash_settings(const struct rw_lg_config_appender *a, enum spelling spelling)
{
    static const char *const keys[] = {"path",    "address", "app",      "identifier",
                                       "brokers", "topic",   "spool.dir"};
    uint32_t hash = 0;
    for (unsigned i = 0; i < a->n_settings; i++) {
        const char *key = a->settings[i].key;
        bool is_path = strcmp(key, "path") == 0 || strcmp(key, "spool.dir") == 0;
        for (unsigned k = 0; k < sizeof(keys) / sizeof(keys[0]); k++)
            if (strcmp(key, keys[k]) == 0)
                hash =
                    hash_text(hash + k + 1, a->settings[i].value, is_path ? spelling : AS_WRITTEN);
    }
    return hash;
}

uint32_t rw_lg_destination_hash(const struct rw_lg_config_appender *a)
{
    return hash_settings(a, NORMALIZED);
}

bool rw_lg_has_destination(const struct rw_lg_config *c, const char *folder, uint32_t hash)
{
    for (unsigned i = 0; i < c->n_appenders; i++) {
        const struct rw_lg_config_appender *a = &c->appenders[i];
        if (hash == hash_settings(a, NORMALIZED) || hash == hash_settings(a, AS_WRITTEN) ||
            (strcmp(folder, "/") == 0 && hash == hash_settings(a, RELATIVE_TO_ROOT)))
            return true;
    }
    return false;
}
