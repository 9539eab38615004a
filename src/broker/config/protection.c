/*
 * Keys of Kafka with which an operator asks for a protection that Rollway lacks. To pass over them
 * would leave a broker open that is believed to be closed, so they are refused.
 */
#include "base/assert.h"
#include "broker/config/config_private.h"

static const struct protection {
    const char *key;
    const char *harmless; /* a value that asks for nothing that is lacking, as does the empty one */
    const char *without;
} protections[] = {
    {"authorizer.class.name", RW_STANDARD_AUTHORIZER,
     "its one authorizer is " RW_STANDARD_AUTHORIZER},
    {"create.topic.policy.class.name", "", "every topic could be created"},
    {"alter.config.policy.class.name", "", "every setting could be changed"},
};

bool rw_config_is_protection(const char *key)
{
    for (size_t i = 0; i < RW_COUNT(protections); i++)
        if (strcmp(protections[i].key, key) == 0)
            return true;
    return false;
}

int rw_config_check_protections(struct rw_config *c, struct rw_err *ret_err)
{
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(protections) && rc == RW_OK && !c->broker.takeover_anyway;
         i++) {
        const struct protection *p = &protections[i];
        const char *value = rw_config_text(c, p->key);
        if (!value || !*value || strcmp(value, p->harmless) == 0)
            continue;
        rc = rw_err_set(ret_err, RW_E_INVAL,
                        "%s: %s asks for a protection that Rollway does not have: %s. Remove the "
                        "key, or set rollway.takeover.anyway=true, to run without it",
                        rw_config_origin(c, rw_config_find(RW_SCOPE_BROKER, rw_str(p->key))),
                        p->key, p->without);
        rc = rw_config_mistaken(c, rc, ret_err);
    }
    return rc;
}
