/*
 * A broker that is no controller keeps no metadata log, so it would take a cluster that empty
 * controllers have founded with the same id for its own, and give up its partitions as strays.
 * It therefore remembers the founding that its controllers name (broker/quorum/founding.c).
 *
 * Every broker also remembers how far it has applied the metadata, and says so when it registers.
 * By that a controller learns that its log has gone back in time (meta/rollback.h).
 *
 * The file has a line for each. Neither is synced, since shard 0 must not wait: what a power cut
 * takes is written again. A third line has the offset's checksum, because a corrupt digit would
 * look like a rollback. Earlier releases do not write it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/crc32c.h"
#include "base/units.h"
#include "broker/controller_link/uplink.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"

#define NAME "rollway-founding"

enum { ID_BYTES = RW_UUID_TEXT_SIZE - 1, OFFSET_DIGITS = 19, CRC_DIGITS = 8 };
enum { APPLIED_BYTES = OFFSET_DIGITS + CRC_DIGITS + 3 }; /* with the line ends */

static void format_applied(int64_t offset, char ret_text[APPLIED_BYTES + 1])
{
    char digits[OFFSET_DIGITS + 1];
    (void)snprintf(digits, sizeof(digits), "%0*" PRIu64, OFFSET_DIGITS,
                   (uint64_t)offset & INT64_MAX);
    (void)snprintf(ret_text, APPLIED_BYTES + 1, "\n%s\n%0*" PRIx32 "\n", digits, CRC_DIGITS,
                   rw_crc32c(0, digits, OFFSET_DIGITS));
}

/* Returns 0 if the offset is missing or corrupt. */
static int64_t parse_applied(const struct rw_env *env, const char *text, size_t n)
{
    char expected[APPLIED_BYTES + 1];
    int64_t offset;
    if (n <= OFFSET_DIGITS ||
        !rw_units_parse_int((struct rw_str){text + 1, OFFSET_DIGITS}, &offset))
        return 0;
    format_applied(offset, expected);
    if (n < APPLIED_BYTES || memcmp(text, expected, APPLIED_BYTES) == 0)
        return offset;
    rw_diag(env->diag, RW_WARN, "link",
            "ignoring the offset in " NAME ", because its checksum is wrong");
    return 0;
}

/* False: there is none, or a crash has left only a part of it. */
static bool read_origin(const struct rw_env *env, const char *path, struct rw_follower *f)
{
    struct rw_buf text = {0};
    const bool is_known = rw_file_load(env, path, &text) == RW_OK && text.n >= ID_BYTES &&
                          rw_uuid_parse((struct rw_str){(char *)text.p, ID_BYTES}, &f->origin);
    f->applied_before =
        is_known ? parse_applied(env, (char *)text.p + ID_BYTES, text.n - ID_BYTES) : 0;
    rw_buf_deinit(&text);
    return is_known;
}

static void write_origin(const struct rw_env *env, const char *path, struct rw_uuid origin)
{
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(origin, text);
    const int rc = rw_file_replace(env, path, text, strlen(text), false);
    if (rc)
        rw_diag(env->diag, RW_WARN, "link", "could not write " NAME, rw_kv_code("error", rc));
}

/* A recovery from a survivor changes only the second half. */
static bool is_same_cluster(struct rw_uuid a, struct rw_uuid b)
{
    return memcmp(a.b, b.b, sizeof(a.b) / 2) == 0;
}

bool rw_origin_accept(struct rw_uplink *u, struct rw_uuid founding)
{
    const struct rw_env *env = u->zero->env;
    struct rw_follower *f = &u->follower;
    struct rw_path path;
    if (rw_uuid_is_zero(founding) || rw_uuid_eq(founding, f->origin) ||
        rw_path_join(&path, u->config->log_dirs, NAME, NULL))
        return true;
    const bool is_known = read_origin(env, path.s, f);
    /* A controller goes by the founding in its own log. */
    if (!is_known || (u->config->is_controller && !is_same_cluster(f->origin, founding)))
        write_origin(env, path.s, f->origin = founding);
    if (is_same_cluster(f->origin, founding)) {
        f->origin = founding;
        return true;
    }
    rw_uplink_fail(u, RW_E_INVAL,
                   "the controllers, as %s:%d, have founded the cluster anew; the data here is "
                   "kept. Bring their old folders back, or see 'rollway cluster quorum recover'. "
                   "To give the data up, empty %s",
                   f->at.host, f->at.port, u->config->log_dirs);
    return false;
}

/* In place, so that a power cut cannot take the founding with it. */
void rw_origin_note_applied(const struct rw_uplink *u)
{
    const struct rw_env *env = u->zero->env;
    struct rw_file *file = NULL;
    char line[APPLIED_BYTES + 1];
    if (rw_uuid_is_zero(u->follower.origin) || u->member.stage < RW_STAGE_STARTING)
        return;
    format_applied(u->follower.offset, line);
    int rc = rw_file_open_in(env, u->config->log_dirs, NAME, RW_OPEN_WRITE, &file);
    if (rc == RW_OK)
        rc = rw_file_write_at(file, ID_BYTES, line, strlen(line));
    rw_file_close(file);
    if (rc) /* an earlier offset stays, which only weakens the check */
        rw_diag(env->diag, RW_DEBUG, "link", "could not write " NAME, rw_kv_code("error", rc));
}
