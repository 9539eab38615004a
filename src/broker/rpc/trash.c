/* ListDeletedTopics, UndeleteTopic and EraseDeletedTopic. */
#include "admin.pb-c.h"
#include "admin/topics.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"
#include "meta/trash.h"

void rw_rpc_list_deleted_topics(struct rw_rpc_call *call)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct rw_meta_topic **all = rw_meta_trash(meta, &call->arena);
    Pb__ListDeletedTopicsResponse out = PB__LIST_DELETED_TOPICS_RESPONSE__INIT;
    out.topics = rw_rpc_list(call, &pb__deleted_topic__descriptor, meta->trash.n);
    if (!all || !out.topics) {
        rw_rpc_no_memory(call);
        return;
    }
    for (size_t i = 0; i < meta->trash.n; i++) {
        char id[RW_UUID_TEXT_SIZE];
        if (!rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, all[i]->name))
            continue;
        Pb__DeletedTopic *t = out.topics[out.n_topics++];
        rw_uuid_format(all[i]->id, id);
        t->name = all[i]->name;
        t->id = rw_rpc_text(call, rw_str(id));
        t->partitions = all[i]->n_partitions;
        t->deleted_ms = all[i]->trash.deleted_ms;
        t->kept_until_ms = all[i]->trash.erase_ms;
    }
    rw_rpc_reply(call, &out);
}

void rw_rpc_undelete_topic(struct rw_rpc_call *call)
{
    const Pb__UndeleteTopicRequest *in = call->in;
    const struct rw_str name = rw_str(in->topic);
    const struct rw_str new_name = *in->new_name ? rw_str(in->new_name) : RW_STR_NULL;
    struct rw_uuid id = {0};
    if (!rw_may_undelete_topic(call->shard, &call->caller.who, name, new_name))
        rw_rpc_fail(call, rw_rpc_refusal(call),
                    "user %.100s needs the right to create the topic, and for another name also "
                    "the right to read it under its old one",
                    rw_principal_name(&call->caller.who));
    else if (*in->id && !rw_uuid_parse(rw_str(in->id), &id))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "id is no topic id");
    else
        call->state =
            rw_rpc_ask_controller(call, rw_build_undelete_topic(&call->arena, name, id, new_name),
                                  rw_rpc_reply_if_accepted);
}

/* The rights were checked for the name. */
void rw_rpc_erase_deleted_topic(struct rw_rpc_call *call)
{
    const Pb__EraseDeletedTopicRequest *in = call->in;
    struct rw_uuid id;
    const struct rw_meta_topic *t =
        rw_uuid_parse(rw_str(in->id), &id) ? rw_meta_trashed(rw_rpc_meta(call), id) : NULL;
    if (t && strcmp(t->name, in->topic) == 0)
        call->state = rw_rpc_ask_controller(
            call, rw_build_erase_topics(&call->arena, &id, 1, RW_ERASE_TRASHED),
            rw_rpc_reply_if_accepted);
    else
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "no deleted topic with this name and id is kept");
}
