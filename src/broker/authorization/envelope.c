/* A request that a broker has passed on in an Envelope has the rights of its client (KIP-590). */
#include "broker/authorization/admission.h"

/* Kafka's DefaultPrincipalData: a version, then type, name and more as flexible fields. */
static const char *user_of(struct rw_slice principal, struct rw_arena *arena)
{
    struct rw_reader r;
    rw_reader_init(&r, principal.p, principal.n, NULL);
    const int16_t version = rw_read_i16(&r);
    const struct rw_str type = rw_read_string(&r, true, false);
    const struct rw_str name = rw_read_string(&r, true, false);
    if (r.code || version != 0 || !rw_str_is(type, "User") ||
        (name.n > 0 && memchr(name.p, 0, (size_t)name.n)))
        return NULL;
    return rw_arena_cstr(arena, name);
}

bool rw_envelope_client(struct rw_request *req, struct rw_principal *ret_client)
{
    const struct rw_envelope_request *in = req->in;
    const struct rw_slice address = in->client_host_address;
    struct rw_principal client = {.ip = {[10] = 0xff, 0xff}};
    const bool has_address = address.n == 4 || address.n == sizeof(client.ip);
    client.name = user_of(in->request_principal, &req->arena);
    if (in->client_groups.n > 0 && !(client.groups = rw_arena_cstr(&req->arena, in->client_groups)))
        return false;
    if (has_address)
        memcpy(client.ip + sizeof(client.ip) - address.n, address.p, address.n);
    /* Without an authorizer they are only for the audit log. */
    if (rw_access_is_checked(req->shard) && (!client.name || !has_address))
        return false;
    *ret_client = client;
    return true;
}

/* The checks see the inner request in the place of the outer one, with whose arena they work. */
static void exchange(struct rw_request *req, struct rw_wrapped *w)
{
    const struct rw_wrapped outer = {req->api, req->header, req->in, req->out, req->principal};
    req->api = w->api;
    req->header = w->header;
    req->in = w->in;
    req->out = w->out;
    req->principal = w->principal;
    *w = outer;
}

bool rw_wrapped_check(struct rw_request *req, struct rw_wrapped *w, rw_rights *needs)
{
    w->api->response_init(w->out);
    exchange(req, w);
    const bool passes = rw_rights_check(req, needs);
    exchange(req, w);
    req->review = NULL; /* an envelope may be answered without the answer that it would look at */
    return passes;
}

void rw_wrapped_finish(struct rw_request *req, struct rw_wrapped *w)
{
    exchange(req, w);
    rw_rights_finish(req);
    exchange(req, w);
}
