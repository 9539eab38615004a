/* What the commands on log files share. */
#pragma once

#include "cli/command.h"
#include "log/format/path.h"
#include "rollway/log.h"

/* Sorted names in a directory for which want(name) holds. Free with log_names_free(). */
struct log_names {
    char **at;
    size_t n, cap;
};
RW_MUST int rw_log_names(const char *dir, bool (*want)(const char *name), struct log_names *ret);
void rw_log_names_free(struct log_names *names);
bool rw_log_name_is_segment(const char *name);
/* False for deleted logs and for hidden directories, except partitions of topics like ".t". */
bool rw_log_name_may_be_log(const char *name);
/* Does the directory hold segments itself? */
bool rw_log_is_log_dir(const char *dir);
/* Is it a link that leads nowhere, such as a partition on a disk that is not mounted? */
bool rw_log_is_dangling(const char *path);
/* Has the data directory neither a log of that name, nor a link that leads nowhere? */
bool rw_log_is_absent(const char *data_dir, const char *name);
#define RW_DANGLING_HINT "mount its disk, or remove the link"
#define RW_LOST_HINT                                                                               \
    "restore it from an earlier backup, or let the broker copy it from another replica"
/* Says that a log ends below its recovery point, and returns the exit code. */
int rw_log_report_short(struct rw_cli *cli, const char *dir, int64_t end, int64_t recovery);
/* Calls each() for dir when it is a log, else for every log right below it. Returns the worst exit
 * code; says so when there is none, and of each link that leads nowhere. */
int rw_log_each_dir(struct rw_cli *cli, const char *dir,
                    int (*each)(struct rw_cli *cli, const char *dir, void *arg), void *arg);
/* Opens through the library; reports a failure and returns its exit code in *ret_exit. */
struct rollway_log *rw_log_cli_open(struct rw_cli *cli, const char *dir,
                                    const struct rollway_log_options *options, int *ret_exit);
/* The message and exit code of a failed library call. */
int rw_log_cli_fail(struct rw_cli *cli, const struct rollway_log *log, int code);
/* What was done to one log, as JSON: {"log": dir, NAME: value}. */
void rw_log_answer(struct rw_cli *cli, const char *dir, const char *name, int64_t value);
