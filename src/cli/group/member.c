/* When a command that reads in a group sends heartbeats, commits and leaves. */
#include "cli/group/member.h"

#include "wire/error.h"

#define SESSION_TIMEOUT_MS 15000
#define HEARTBEAT_US       500000
#define COMMIT_US          1000000
#define CLOSING_US         10000000

static void ignore_interruption(struct rw_cli_member *m)
{
    m->client.dialer.canceled = NULL;
    m->client.cluster->deadline_us = rw_cluster_now(m->client.cluster) + CLOSING_US;
}

static void leave_group(void *arg)
{
    struct rw_cli_member *m = arg;
    ignore_interruption(m);
    m->membership.group.patient = false;
    if (rw_membership_leave(&m->membership, &m->client.err) != RW_OK)
        rw_cli_note(m->client.cli, "could not leave the group: %s", m->client.err.text);
}

/* A lasting failure comes again at the join, which reports it. */
static void stay_in_group(void *arg)
{
    struct rw_cli_member *m = arg;
    if (rw_membership_heartbeat(&m->membership, &m->client.err) != RW_OK)
        m->membership.must_join = true;
}

int rw_cli_member_init(struct rw_cli_member *m, struct rw_cli *cli,
                       const struct rw_name_list *topics)
{
    int64_t session_ms = rw_cli_int(cli, "session-timeout", SESSION_TIMEOUT_MS);
    struct rw_membership_options options = {.group = rw_cli_string(cli, "group", NULL),
                                            .topics = (const char *const *)topics->v,
                                            .n_topics = topics->n,
                                            .instance_id = rw_cli_string(cli, "instance-id", NULL),
                                            .session_timeout_ms = (int32_t)session_ms,
                                            .heartbeat_us = HEARTBEAT_US};
    if (session_ms < 2000 || session_ms > 86400000)
        return rw_cli_usage(cli, "--session-timeout must be 2s to 1d");
    if (!*options.group || (options.instance_id && !*options.instance_id))
        return rw_cli_usage(cli, "--%s is empty", *options.group ? "instance-id" : "group");
    *m = (struct rw_cli_member){.watch = {HEARTBEAT_US, stay_in_group, leave_group, m}};
    int rc = rw_cli_client_init(&m->client, cli, 0);
    if (rc != RW_EXIT_OK)
        return rc;
    rw_membership_init(&m->membership, m->client.cluster, &options);
    rw_cli_watch_output(cli, &m->watch);
    return RW_EXIT_OK;
}

void rw_cli_member_deinit(struct rw_cli_member *m)
{
    rw_cli_watch_output(m->client.cli, NULL);
    leave_group(m);
    rw_membership_deinit(&m->membership);
    rw_cli_client_deinit(&m->client);
}

int rw_cli_member_join(struct rw_cli_member *m, struct rw_client_err *err)
{
    int rc = rw_membership_join(&m->membership, err);
    if (rc == RW_E_BROKER && err->kafka == RW_KERR_INVALID_SESSION_TIMEOUT)
        rw_client_hint(err, "set --session-timeout between the broker's "
                            "group.min.session.timeout.ms and group.max.session.timeout.ms");
    if (rc == RW_E_BROKER && err->kafka == RW_KERR_INCONSISTENT_GROUP_PROTOCOL)
        rw_client_hint(err, "the group's members are not consumers, or use an assignor other than "
                            "range, roundrobin or cooperative-sticky");
    if (rc == RW_OK && (m->membership.assigned.n == 0 || rw_cli_verbose(m->client.cli)))
        rw_cli_note(m->client.cli, "group %s assigned this member %d partitions",
                    m->membership.group.name, m->membership.assigned.n);
    return rc;
}

void rw_cli_member_advance(struct rw_cli_member *m, int i, int64_t offset)
{
    m->uncommitted |= m->membership.assigned.v[i].offset != offset;
    m->membership.assigned.v[i].offset = offset;
}

int rw_cli_member_keep_up(struct rw_cli_member *m, struct rw_client_err *err)
{
    int rc = rw_membership_heartbeat(&m->membership, err);
    int64_t now = rw_cluster_now(m->client.cluster);
    if (rc != RW_OK || !m->uncommitted || (now < m->commit_at_us && !m->membership.must_join))
        return rc;
    m->commit_at_us = now + COMMIT_US;
    rc = rw_membership_commit(&m->membership, err);
    if (rc == RW_E_FENCED)
        rw_cli_note(m->client.cli, "%s; the last records will be read again", err->text);
    else if (rc != RW_OK)
        return rc;
    m->uncommitted = false;
    return RW_OK;
}

int rw_cli_member_finish(struct rw_cli_member *m, struct rw_client_err *err)
{
    ignore_interruption(m);
    int rc = m->uncommitted ? rw_membership_commit(&m->membership, err) : RW_OK;
    if (rc != RW_OK)
        rw_client_hint(err, "the last records are not committed and will be read again");
    return rc;
}
