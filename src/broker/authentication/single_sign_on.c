/* The rollway.console.oidc.* settings. The provider is first asked at a sign-in, so that a node
 * starts while it is down. */
#include "broker/authentication/private.h"
#include "tls/oidc.h"

#define KEY(name) "rollway.console.oidc." name

static const char *problem_of(const struct rw_oidc_client *c, const struct rw_config *config)
{
    if (!c->issuer || !c->id)
        return "single sign-on needs both " KEY("issuer") " and " KEY("client.id");
    if (!rw_oidc_is_safe_url(c->issuer) || strpbrk(c->issuer, "?#"))
        return KEY("issuer") " must be an https:// URL without a query; http:// is accepted only "
                             "on loopback";
    if (!rw_config_broker(config)->access.has_authorizer)
        return "single sign-on needs ACLs, or everyone with an account at the provider could do "
               "everything: set authorizer.class.name=" RW_STANDARD_AUTHORIZER;
    return NULL;
}

/* Fails now what would fail at the first sign-in. */
static int check_trust_store(const struct rw_gate_maker *m, const char *path)
{
    struct rw_buf content = {0};
    struct rw_err why;
    const int rc = rw_small_file_read(m->env->vfs, path, &content, &why);
    rw_buf_deinit(&content);
    return rc ? rw_err_set(m->err, RW_E_INVAL, KEY("truststore.location") ": %s", why.text) : RW_OK;
}

int rw_gates_read_provider(const struct rw_gate_maker *m, const char *listener, struct rw_gates *g)
{
    const struct rw_gate_settings s = rw_gate_settings(m->config, listener, "OAUTHBEARER");
    const struct rw_jwt_rules rules = rw_gate_token_rules(&s);
    const char *trust_store = rw_setting(&s.base, KEY("truststore.location"));
    const struct rw_oidc_client client = {.issuer = rw_setting(&s.base, KEY("issuer")),
                                          .id = rw_setting(&s.base, KEY("client.id")),
                                          .secret = rw_setting(&s.base, KEY("client.secret")),
                                          .scope = rw_setting(&s.base, KEY("scope")),
                                          .user_claim = rules.user_claim,
                                          .groups_claim = rules.groups_claim,
                                          .skew_ms = rules.skew_ms};
    if (!client.issuer && !client.id)
        return RW_OK;
    const char *problem = problem_of(&client, m->config);
    if (problem)
        return rw_err_set(m->err, RW_E_INVAL, "%s", problem);
    if (trust_store && check_trust_store(m, trust_store))
        return RW_E_INVAL;
    struct rw_oidc_client *kept = rw_arena_alloc(m->arena, sizeof(*kept));
    struct rw_jaas *trust = rw_arena_alloc(m->arena, sizeof(*trust));
    if (!kept || !trust)
        return rw_err_set(m->err, RW_E_NOMEM, "out of memory");
    *trust = (struct rw_jaas){NULL, RW_SASL_OAUTHBEARER, "ssl.truststore.location", trust_store};
    *kept = client;
    kept->trust = trust_store ? trust : NULL;
    g->provider = kept;
    return RW_OK;
}
