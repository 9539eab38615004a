/* rollway cluster report: collects the parts (report.h), and writes the archive. */
#include "cli/commands.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>
#include "base/json.h"
#include "base/text.h"
#include "base/version.h"
#include "batch/batch.h"
#include "cli/cluster/archive.h"
#include "cli/cluster/report.h"

/* "20260314-092653", in UTC. */
static const char *time_text(const struct rw_report *r, char text[32])
{
    const time_t t = r->time_s;
    struct tm tm;
    return strftime(text, 32, "%Y%m%d-%H%M%S", gmtime_r(&t, &tm)) ? text : "";
}

static void add_readme(struct rw_report *r)
{
    struct rw_buf text = {0};
    char now[32];
    rw_buf_printf(&text,
                  "A report on cluster %s, made by rollway " ROLLWAY_VERSION " at %s UTC.\n"
                  "It has no passwords, keys or records. It does name hosts, topics, groups and "
                  "clients.\nTopics that its user may not describe are not in its lists.\n\n%s\n%s",
                  r->client->cluster->cluster_id, time_text(r, now),
                  r->gaps.n ? "What is missing:" : "Every node has answered.",
                  rw_buf_cstr(&r->gaps));
    rw_report_add(r, -1, "README.txt", &text);
}

static int cannot_write(struct rw_cli *cli, const char *path)
{
    return rw_cli_fail(cli, errno == EEXIST ? RW_EXIT_EXISTS : RW_EXIT_FAILED, NULL,
                       "cannot write %s: %s", path, strerror(errno));
}

/* For its owner alone, and never in place of another file. An exit code. */
static int write_archive(struct rw_cli *cli, const char *path, const struct rw_buf *packed)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return cannot_write(cli, path);
    size_t at = 0;
    for (ssize_t n; at < packed->n && (n = write(fd, packed->p + at, packed->n - at)) > 0;)
        at += (size_t)n;
    const int exit_code = at < packed->n || fsync(fd) ? cannot_write(cli, path) : RW_EXIT_OK;
    close(fd);
    if (exit_code != RW_EXIT_OK)
        unlink(path);
    return exit_code;
}

static void print_result(struct rw_cli *cli, struct rw_report *r, const char *path)
{
    struct rw_str rest = rw_str(rw_buf_cstr(&r->gaps));
    if (!rw_cli_json(cli)) {
        rw_buf_printf(rw_cli_out(cli), "%s\n", path);
        while (rest.n > 0) {
            const struct rw_str line = rw_text_cut(&rest, '\n');
            rw_cli_note(cli, "%.*s", line.n, line.p);
        }
        return;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_cstr(&j, "file", path);
    rw_json_array(&j, "missing");
    while (rest.n > 0)
        rw_json_str(&j, NULL, rw_text_cut(&rest, '\n'));
    rw_json_end(&j);
    rw_json_finish(&j);
}

static int collect_and_write(struct rw_cli *cli, struct rw_report *r, struct rw_buf *packed)
{
    char name[64], now[32];
    snprintf(name, sizeof(name), RW_REPORT_FOLDER "-%s.tar.gz", time_text(r, now));
    const char *path = rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : name;
    const int rc = rw_report_nodes(r);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    rw_report_cluster(r);
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    add_readme(r);
    rw_archive_end(&r->tar);
    if (rw_compress(RW_CODEC_GZIP, RW_LEVEL_DEFAULT, rw_slice(r->tar.p, r->tar.n), packed))
        return rw_cli_out_of_memory(cli);
    const int exit_code = write_archive(cli, path, packed);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    print_result(cli, r, path);
    return r->is_partial ? RW_EXIT_PARTLY : RW_EXIT_OK;
}

static int make_report(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_report r = {c, arena, c->cluster->deadline_us, .time_s = time(NULL)};
    struct rw_buf packed = {0};
    const int exit_code = collect_and_write(cli, &r, &packed);
    rw_buf_deinit(&packed);
    rw_buf_deinit(&r.tar);
    rw_buf_deinit(&r.gaps);
    return exit_code;
}

static const struct rw_example examples[] = {
    {"rollway cluster report", "writes rollway-report-DATE-TIME.tar.gz here"}, {NULL, NULL}};

const struct rw_command rw_cmd_cluster_report = {
    .name = "cluster report",
    .operands = "FILE",
    .operands_complete = "file",
    .operands_max = 1,
    .summary = "collect diagnostics into a support archive",
    .text =
        "The archive contains the cluster's health, quorum, partitions and reassignments, and each "
        "node's settings, metrics, disk and recent log. It has no passwords, keys or records, but "
        "includes the names of hosts, topics, groups and clients. If a node does not respond or a "
        "part fails, the archive's README.txt says so, and the exit code is 7. With ACLs the "
        "command needs Describe and DescribeConfigs on the cluster and on the topics.",
    .examples = examples,
    .run_with_client = make_report,
};
