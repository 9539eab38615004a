/* See bearer.h. */
#include "sasl/bearer.h"

#include <strings.h>
#include "base/text.h"
#include "base/trim.h"
#include "sasl/mechanism.h"

const char *rw_bearer_read(struct rw_str message, struct rw_str *ret_token,
                           struct rw_str *ret_acts_as)
{
    static const char malformed[] = "not a message of OAUTHBEARER";
    if (!rw_text_skip(&message, "n,"))
        return malformed;
    struct rw_str acts_as = rw_text_cut(&message, ',');
    if ((acts_as.n > 0 && !rw_text_skip(&acts_as, "a=")) || !rw_text_skip(&message, "\1"))
        return malformed;
    while (message.n > 0) {
        struct rw_str value = rw_text_cut(&message, '\1');
        if (!rw_text_skip(&value, "auth="))
            continue;
        const struct rw_str scheme = rw_text_cut(&value, ' ');
        while (rw_text_skip(&value, " "))
            continue;
        if (scheme.n != 6 || strncasecmp(scheme.p, "Bearer", 6) != 0 || value.n <= 0)
            break;
        *ret_token = value;
        *ret_acts_as = acts_as;
        return NULL;
    }
    return malformed;
}

void rw_bearer_write(const char *token, const struct rw_jaas *jaas, const char *extensions,
                     struct rw_buf *out)
{
    rw_buf_printf(out, "n,,\1auth=Bearer %s\1", token);
    for (; jaas; jaas = jaas->next) {
        struct rw_str name = rw_str(jaas->name);
        if (rw_text_skip(&name, "extension_"))
            rw_buf_printf(out, "%s=%s\1", name.p, jaas->value);
    }
    for (struct rw_str rest = rw_str(extensions); rest.n > 0;) {
        const struct rw_str pair = rw_trim(rw_text_cut(&rest, ','), " ");
        if (pair.n > 0)
            rw_buf_printf(out, "%.*s\1", pair.n, pair.p);
    }
    rw_buf_printf(out, "\1");
}
