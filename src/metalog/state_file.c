/* Reads and writes quorum-state: see state_file.h. */
#include "metalog/state_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/crc32c.h"
#include "base/json_scan.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "metalog/reserve.h"

#define NAME "quorum-state"

enum { SECTOR_BYTES = 512 };

/* ---- the head: {"rollwaySynced":"OFFSET EPOCH CRC", ---- */

#define HEAD_START "{\"rollwaySynced\":\""

enum {
    OFFSET_AT = sizeof(HEAD_START) - 1,
    EPOCH_AT = OFFSET_AT + 19 + 1,
    CRC_AT = EPOCH_AT + 10 + 1,
    HEAD_BYTES = CRC_AT + 8 + 2,
    HEAD_ROOM = 2 * HEAD_BYTES /* for numbers that are longer than they can be */
};

/* The checksum covers all other bytes of the file. */
static void format_head(struct rw_raft_mark synced, const struct rw_buf *text, char head[HEAD_ROOM])
{
    (void)snprintf(head, HEAD_ROOM, HEAD_START "%019" PRId64 " %010" PRId32 " ", synced.end,
                   synced.epoch);
    const uint32_t crc =
        rw_crc32c(rw_crc32c(0, head, CRC_AT), text->p + HEAD_BYTES, text->n - HEAD_BYTES);
    (void)snprintf(head + CRC_AT, HEAD_BYTES, "%08" PRIx32 "\",", crc);
}

/* RW_E_NOT_FOUND: the file has none. RW_E_CORRUPT. */
static int read_head(struct rw_buf *text, struct rw_raft_mark *ret_synced)
{
    const char *line = rw_buf_cstr(text);
    char head[HEAD_ROOM];
    if (strncmp(line, HEAD_START, OFFSET_AT) != 0)
        return RW_E_NOT_FOUND;
    if (text->n < HEAD_BYTES)
        return RW_E_CORRUPT;
    const struct rw_raft_mark synced = {strtoll(line + OFFSET_AT, NULL, 10),
                                        (int32_t)strtoll(line + EPOCH_AT, NULL, 10)};
    format_head(synced, text, head);
    if (memcmp(head, line, HEAD_BYTES) != 0)
        return RW_E_CORRUPT;
    *ret_synced = synced;
    return RW_OK;
}

/* ---- the members ---- */

static int32_t number_of(const struct rw_json_value *v)
{
    const long long n = v->kind == RW_JSON_NUMBER ? strtoll(v->text.p, NULL, 10) : -1;
    return n >= 0 && n <= INT32_MAX ? (int32_t)n : -1;
}

static void note_voter(struct rw_quorum_state *state, int32_t id)
{
    if (id >= 0 && id != state->leader_id)
        state->other_voter = id;
}

static int read_voters(struct rw_json_scan *voters, struct rw_quorum_state *state)
{
    struct rw_json_value voter, name, v;
    int rc;
    while ((rc = rw_json_next_element(voters, &voter)) == RW_OK) {
        struct rw_json_scan inside = rw_json_inside(voters, &voter);
        while (voter.kind == RW_JSON_OBJECT && rw_json_next_member(&inside, &name, &v) == RW_OK)
            if (rw_str_is(name.text, "voterId") && state->n_voters < RW_RAFT_VOTERS_MAX)
                note_voter(state, state->voters[state->n_voters++] = number_of(&v));
    }
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static int read_members(struct rw_json_scan *s, struct rw_quorum_state *state)
{
    struct rw_json_value name, v;
    int32_t leader = -1;
    int rc;
    while ((rc = rw_json_next_member(s, &name, &v)) == RW_OK) {
        if (rw_str_is(name.text, "leaderId")) {
            note_voter(state, leader = number_of(&v));
        } else if (rw_str_is(name.text, "votedId")) {
            state->vote.id = number_of(&v);
        } else if (rw_str_is(name.text, "votedDirectoryId")) {
            (void)rw_uuid_parse(v.text, &state->vote.directory);
        } else if (rw_str_is(name.text, "rollwayJoined")) {
            state->has_joined = true;
        } else if (rw_str_is(name.text, "rollwayNew")) {
            state->is_new = true;
        } else if (rw_str_is(name.text, "rollwayBeginsAlone")) {
            state->begins_alone = true;
        } else if (rw_str_is(name.text, "rollwayCommitted") && v.kind == RW_JSON_NUMBER) {
            state->committed = strtoll(v.text.p, NULL, 10);
        } else if (rw_str_is(name.text, "leaderEpoch")) {
            state->leader_epoch = number_of(&v);
        } else if (rw_str_is(name.text, "voterId")) {
            state->other_broker = number_of(&v);
        } else if (rw_str_is(name.text, "rollway")) {
            state->writer = RW_STATE_OURS;
            state->was_kafkas = rw_str_is(v.text, "from-kafka");
        } else if (rw_str_is(name.text, "currentVoters") && v.kind == RW_JSON_ARRAY) {
            struct rw_json_scan voters = rw_json_inside(s, &v);
            rc = read_voters(&voters, state);
            if (rc)
                return rc;
        }
    }
    state->leader_id = leader;
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_quorum_state_parse(struct rw_str text, struct rw_quorum_state *state)
{
    struct rw_json_scan s = rw_json_scan(text, NULL);
    struct rw_json_value all;
    state->writer = RW_STATE_KAFKAS;
    state->was_kafkas = true;
    if (rw_json_next(&s, &all) || all.kind != RW_JSON_OBJECT)
        return RW_E_CORRUPT;
    struct rw_json_scan inside = rw_json_inside(&s, &all);
    return read_members(&inside, state) ? RW_E_CORRUPT : RW_OK;
}

static bool names_rollway(const struct rw_buf *text)
{
    static const char word[] = "\"rollway";
    for (size_t at = 0; at + strlen(word) <= text->n; at++)
        if (memcmp(text->p + at, word, strlen(word)) == 0)
            return true;
    return false;
}

static int read_text(struct rw_buf *text, struct rw_quorum_state *state)
{
    const struct rw_quorum_state none = *state;
    const char *line = rw_buf_cstr(text);
    if (text->failed)
        return RW_E_NOMEM;
    const int head = read_head(text, &state->synced);
    state->has_synced = head == RW_OK;
    if (head != RW_E_CORRUPT && rw_quorum_state_parse(rw_str(line), state) == RW_OK)
        return RW_OK;
    *state = none;
    state->is_damaged = true;
    return names_rollway(text) ? RW_OK : RW_E_CORRUPT;
}

/* ---- the file ---- */

int rw_quorum_state_read(const struct rw_env *env, const char *dir, int32_t node_id,
                         struct rw_quorum_state *ret_state)
{
    struct rw_buf text = {0};
    *ret_state = (struct rw_quorum_state){
        .leader_id = node_id, .vote.id = -1, .other_voter = -1, .other_broker = -1};
    int rc = rw_file_load_in(env, dir, NAME, &text);
    if (rc == RW_OK)
        rc = read_text(&text, ret_state);
    rw_buf_deinit(&text);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* Through one handle, because a job may replace the file meanwhile. */
int rw_quorum_state_mark(const struct rw_env *env, const char *dir, struct rw_raft_mark synced,
                         bool is_durable)
{
    enum { FILE_BYTES_MAX = 2048 };
    struct rw_buf text = {0};
    struct rw_file *file = NULL;
    struct rw_raft_mark before;
    struct rw_path path;
    char head[HEAD_ROOM];
    int rc = rw_buf_reserve(&text, FILE_BYTES_MAX + 1) ? rw_path_join(&path, dir, NAME, NULL)
                                                       : (int)RW_E_NOMEM;
    if (rc == RW_OK)
        rc = rw_vfs_open(env->vfs, path.s, RW_OPEN_WRITE, &file);
    if (rc == RW_OK)
        rc = rw_file_read_at(file, 0, text.p, FILE_BYTES_MAX, &text.n);
    if (rc == RW_OK && read_head(&text, &before))
        rc = RW_E_NOT_FOUND;
    if (rc == RW_OK) {
        format_head(synced, &text, head);
        do
            rc = rw_file_write_at(file, 0, head, HEAD_BYTES);
        while (is_durable && rw_reserve_spend(env, dir, rc));
    }
    if (rc == RW_OK && is_durable)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    rw_buf_deinit(&text);
    return rc;
}

int rw_quorum_state_sync(const struct rw_env *env, const char *dir)
{
    struct rw_file *file = NULL;
    int rc = rw_file_open_in(env, dir, NAME, RW_OPEN_WRITE, &file);
    if (rc == RW_OK)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    return rc;
}

static struct rw_buf format_state(const struct rw_quorum_state *state)
{
    struct rw_buf text = {0};
    char directory[RW_UUID_TEXT_SIZE], head[HEAD_ROOM];
    rw_uuid_format(state->vote.directory, directory);
    rw_buf_printf(&text, "%*s\"leaderId\":%d,\"leaderEpoch\":%d,\"votedId\":%d,", HEAD_BYTES, "",
                  state->leader_id, state->leader_epoch, state->vote.id);
    if (state->has_voters_record || state->vote.id >= 0)
        rw_buf_printf(&text, "\"votedDirectoryId\":\"%s\",", directory);
    if (!state->has_voters_record || state->n_voters > 0) {
        rw_buf_add_str(&text, "\"clusterId\":\"\",\"appliedOffset\":0,\"currentVoters\":[");
        for (size_t i = 0; i < state->n_voters; i++)
            rw_buf_printf(&text, "%s{\"voterId\":%d}", i ? "," : "", state->voters[i]);
        rw_buf_add_str(&text, "],");
    }
    rw_buf_printf(&text, "\"data_version\":%d", state->has_voters_record);
    if (state->has_joined)
        rw_buf_add_str(&text, ",\"rollwayJoined\":true");
    if (state->is_new)
        rw_buf_add_str(&text, ",\"rollwayNew\":true");
    if (state->begins_alone)
        rw_buf_add_str(&text, ",\"rollwayBeginsAlone\":true");
    if (state->committed > 0)
        rw_buf_printf(&text, ",\"rollwayCommitted\":%lld", (long long)state->committed);
    if (state->other_broker >= 0)
        rw_buf_printf(&text, ",\"voterId\":%d", state->other_broker);
    rw_buf_printf(&text, ",\"rollway\":\"%s\"}", state->was_kafkas ? "from-kafka" : "own");
    rw_buf_printf(&text, "%*s\n", text.n < SECTOR_BYTES ? SECTOR_BYTES - 1 - (int)text.n : 0, "");
    if (!text.failed) {
        format_head(state->synced, &text, head);
        memcpy(text.p, head, HEAD_BYTES);
    }
    return text;
}

/* A disk writes one sector wholly or not at all. RW_E_FULL: only a new file will do. */
static int overwrite(const struct rw_env *env, const char *path, const struct rw_buf *text)
{
    struct rw_file *file = NULL;
    uint64_t size = 0;
    int rc = rw_vfs_open(env->vfs, path, RW_OPEN_WRITE, &file);
    if (rc == RW_OK)
        rc = file->ops->size(file, &size);
    if (rc == RW_E_NOT_FOUND || size > SECTOR_BYTES || text->n > SECTOR_BYTES)
        rc = RW_E_FULL;
    if (rc == RW_OK)
        rc = rw_file_write_at(file, 0, text->p, text->n);
    if (rc == RW_OK)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    return rc;
}

static int store_state(const struct rw_env *env, const char *dir,
                       const struct rw_quorum_state *state, bool may_overwrite)
{
    struct rw_buf text = format_state(state);
    struct rw_path path;
    int rc = text.failed ? (int)RW_E_NOMEM : rw_path_join(&path, dir, NAME, NULL);
    if (rc == RW_OK)
        rc = rw_file_replace(env, path.s, text.p, text.n, true);
    /* The name may be that of a replacement which a kill has kept from being synced. */
    if (rc == RW_E_FULL && may_overwrite && (rc = overwrite(env, path.s, &text)) == RW_OK)
        rc = env->vfs->ops->sync_dir(env->vfs, dir);
    rw_buf_deinit(&text);
    return rc;
}

int rw_quorum_state_replace(const struct rw_env *env, const char *dir,
                            const struct rw_quorum_state *state)
{
    return store_state(env, dir, state, false);
}

int rw_quorum_state_write(const struct rw_env *env, const char *dir,
                          const struct rw_quorum_state *state)
{
    int rc;
    do
        rc = store_state(env, dir, state, true);
    while (rw_reserve_spend(env, dir, rc));
    return rc;
}
