/* A client's request travels to the controller with the client's name, groups and address
 * (KIP-590). */
#include "broker/controller_link/uplink.h"
#include "wire/frame.h"

/* Empties the writer into the arena. p == NULL: no memory. */
static struct rw_slice keep_written(struct rw_writer *w, struct rw_arena *arena)
{
    uint8_t *p = rw_writer_failed(w) ? NULL : rw_arena_alloc(arena, w->buf.n);
    const struct rw_slice kept = rw_slice(p ? memcpy(p, w->buf.p, w->buf.n) : NULL, w->buf.n);
    rw_writer_deinit(w);
    rw_writer_init(w);
    return kept;
}

bool rw_envelope_seal(struct rw_link_attempt *c)
{
    static const uint8_t ipv4[12] = {[10] = 0xff, [11] = 0xff};
    const struct rw_api *api = rw_api_find(c->base.api_key);
    const struct rw_request_header header = {c->base.api_key, c->base.version, 0,
                                             RW_STR_LIT("forwarded")};
    struct rw_envelope_request *e = rw_arena_zalloc(c->base.arena, sizeof(*e));
    struct rw_writer w;
    if (!e)
        return false;
    rw_writer_init(&w);
    rw_request_header_write(&w, api, &header);
    api->request_write(&w, c->base.version, c->base.body);
    e->request_data = keep_written(&w, c->base.arena);
    /* Kafka's DefaultPrincipalData: version, type, name, whether by token, no tagged fields. */
    rw_write_i16(&w, 0);
    rw_write_string(&w, RW_STR_LIT("User"), true);
    rw_write_string(&w, rw_str(rw_principal_name(c->client)), true);
    rw_write_bool(&w, false);
    rw_write_uvarint(&w, 0);
    e->request_principal = keep_written(&w, c->base.arena);
    rw_writer_deinit(&w);
    const size_t skipped = memcmp(c->client->ip, ipv4, sizeof(ipv4)) == 0 ? sizeof(ipv4) : 0;
    e->client_host_address = rw_slice(c->client->ip + skipped, sizeof(c->client->ip) - skipped);
    e->client_groups = rw_str(c->client->groups);
    c->remote.base.api_key = RW_API_ENVELOPE;
    c->remote.base.version = 0;
    c->remote.base.body = e;
    return e->request_data.p && e->request_principal.p;
}

int rw_envelope_open(const struct rw_link_attempt *c, void **ret_response)
{
    const struct rw_envelope_response *e = c->remote.base.response;
    const struct rw_api *api = rw_api_find(c->base.api_key);
    struct rw_reader r;
    int32_t correlation_id;
    if (e->error_code == RW_KERR_NOT_CONTROLLER)
        return RW_E_AGAIN;
    if (e->error_code || !e->response_data.p) {
        rw_diag(c->uplink->zero->env->diag, RW_WARN, "link",
                "the controller does not take a request that was passed on for a client",
                rw_kv_str("request", api->name), rw_kv_str("error", rw_kerr_name(e->error_code)));
        return RW_E_BROKER;
    }
    void *response = rw_arena_alloc(c->base.arena, api->response_size);
    rw_reader_init(&r, e->response_data.p, e->response_data.n, c->base.arena);
    int rc =
        response ? rw_response_header_read(&r, api, c->base.version, &correlation_id) : RW_E_NOMEM;
    if (rc == RW_OK)
        rc = api->response_read(&r, c->base.version, response);
    if (rc == RW_OK)
        *ret_response = response;
    return rc;
}
