/*
 * Who is told NOT_CONTROLLER looks for the active controller and asks again. An answer has that
 * error for the whole, or else in its first row.
 */
#include "broker/controller/controller.h"
#include "wire/error.h"
#include "wire/messages.h"

/* With an arena the rows that lead to it are made. */
static int16_t *first_error(const struct rw_desc *d, int16_t version, uint8_t *m,
                            struct rw_arena *arena)
{
    while (m) {
        const struct rw_field *rows = NULL;
        for (const struct rw_field *f = d->fields; f < d->fields + d->n_ordinary; f++) {
            if (version < f->first || version > f->last)
                continue;
            if (strcmp(f->name, "error_code") == 0)
                return (int16_t *)(void *)(m + f->offset);
            if (!rows && f->sub && (f->flags & RW_F_ARRAY))
                rows = f;
        }
        if (!rows)
            return NULL;
        int32_t *n = (int32_t *)(void *)(m + rows->count);
        void **items = (void **)(void *)(m + rows->offset);
        if (arena && (*items = rw_arena_alloc(arena, rows->sub->size))) {
            rw_message_init(rows->sub, *items);
            *n = 1;
        }
        d = rows->sub;
        m = *n > 0 ? *items : NULL;
    }
    return NULL;
}

bool rw_controller_refuse(const struct rw_api *api, int16_t version, void *response,
                          struct rw_arena *arena)
{
    int16_t *error = first_error(api->response, version, response, arena);
    if (error)
        *error = RW_KERR_NOT_CONTROLLER;
    return error != NULL;
}

bool rw_controller_has_refused(const struct rw_api *api, int16_t version, void *response)
{
    const int16_t *error = first_error(api->response, version, response, NULL);
    const struct rw_describe_quorum_response *quorum = response;
    if (api->key == RW_API_DESCRIBE_QUORUM && quorum->n_topics > 0 &&
        quorum->topics->n_partitions > 0)
        error = &quorum->topics->partitions->error_code;
    /* The quorum's own requests have another word for it. */
    return error && (*error == RW_KERR_NOT_CONTROLLER ||
                     (*error == RW_KERR_NOT_LEADER_OR_FOLLOWER &&
                      (api->key == RW_API_DESCRIBE_QUORUM || api->key == RW_API_ADD_RAFT_VOTER ||
                       api->key == RW_API_REMOVE_RAFT_VOTER)));
}
