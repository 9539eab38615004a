/* See times.h. */
#include "cli/times.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/datetime.h"
#include "cli/command.h"
#include "os/os.h"

#define YEAR_10000_MS INT64_C(253402300800000)
#define YEAR_0_MS     INT64_C(-62167219200000)

int rw_cli_time(struct rw_cli *cli, const char *option, enum rw_point_use use, int64_t *ms)
{
    const char *text = rw_cli_string(cli, option, NULL);
    struct rw_typed_point point;
    if (!text)
        return RW_EXIT_OK;
    const enum rw_typed reading =
        rw_typed_point(rw_str(text), use, rw_wall_ms(rw_os_env()->clock), &point);
    if (reading == RW_TYPED_UNREADABLE)
        return rw_cli_usage(cli, "--%s must be a time such as 2026-11-22T10:00 or -48h, not '%s'",
                            option, text);
    if (rw_typed_is_doubtful(reading))
        return rw_cli_usage(cli, "--%s %s: " RW_TYPED_WARNING, option, text);
    *ms = point.ms;
    return RW_EXIT_OK;
}

void rw_cli_warn_of_months(const char *option, const char *text)
{
    (void)fprintf(stderr, "warning: --%s %s: " RW_TYPED_WARNING "\n", option, text);
}

const char *rw_format_time(int64_t ms, char buf[RW_TIME_TEXT])
{
    if (ms >= YEAR_0_MS && ms < YEAR_10000_MS)
        return rw_time_format(buf, ms);
    (void)snprintf(buf, RW_TIME_TEXT, "%" PRId64, ms);
    return buf;
}
