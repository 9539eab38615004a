/* See stored_quorum.h. */
#include "metalog/stored_quorum.h"

#include "metalog/control.h"
#include "log/format/path.h"

bool rw_stored_quorum_names_others(struct rw_slice batches)
{
    struct rw_raft_voters voters;
    struct rw_batch b;
    while (batches.n > 0 && rw_batch_check(batches.p, batches.n, &b) == RW_OK) {
        const struct rw_slice batch = rw_slice(batches.p, rw_batch_size(&b));
        if (rw_batch_is_control(&b) && rw_quorum_read_voters(batch, "", &voters) == RW_OK &&
            voters.n > 1)
            return true;
        batches = rw_slice(batches.p + batch.n, batches.n - batch.n);
    }
    return false;
}

/* Only a sole voter stores itself as the leader. */
bool rw_stored_quorum_was_shared(struct rw_str text)
{
    struct rw_quorum_state state = {0};
    return rw_quorum_state_parse(text, &state) == RW_OK && state.writer == RW_STATE_OURS &&
           state.leader_id < 0;
}

int rw_stored_quorum_begin_alone(const struct rw_env *env, const char *data_dir)
{
    struct rw_quorum_state state;
    struct rw_path dir;
    int rc = rw_path_join(&dir, data_dir, "__cluster_metadata-0", NULL);
    if (rc || (rc = rw_quorum_state_read(env, dir.s, RW_RAFT_NOBODY, &state)) != RW_OK)
        return rc;
    if (state.writer == RW_STATE_KAFKAS)
        return RW_E_UNSUPPORTED;
    state.begins_alone = true;
    return rw_quorum_state_write(env, dir.s, &state);
}
