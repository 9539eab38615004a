/* See omission.h. The mark is static because the process has one exit code. */
#include "cli/omission.h"

#include <stdarg.h>
#include <stdatomic.h>

static atomic_bool has_omitted;

void rw_cli_omit(struct rw_cli *cli, const char *hint, const char *format, ...)
{
    char text[1000];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    has_omitted = true;
    rw_cli_fail(cli, RW_EXIT_PARTLY, hint, "%s", text);
}

void rw_cli_omit_deleted(struct rw_cli *cli, const char *topic, int32_t partition, int64_t next,
                         int64_t start)
{
    rw_cli_omit(cli, "read the topic more often, or raise its retention",
                "%s, partition %d: offsets %lld to %lld were deleted before they were read; "
                "continuing at %lld",
                topic, partition, (long long)next, (long long)start - 1, (long long)start);
}

int rw_cli_outcome(int exit_code)
{
    return exit_code == RW_EXIT_OK && has_omitted ? RW_EXIT_PARTLY : exit_code;
}
