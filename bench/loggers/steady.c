/*
 * A program that logs numbered lines at a steady rate, and the check that each has arrived once.
 *
 *   log_steady SETTINGS PER_SECOND SECONDS    prints how many lines it has logged
 *   log_steady LINES <records                 fails unless 0 to LINES - 1 are there, each once
 *
 * Every queue blocks when it is full, so a rate that is too high shows as fewer lines.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "rollway/logger.h"

enum { BURST = 1000, DRAIN_MS = 600000 };

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static int log_lines(const char *settings, double per_second, double seconds)
{
    struct rollway_logger_options o = {.size = sizeof(o), .name = "steady", .settings = settings};
    int64_t n = 0;
    if (rollway_logger_start(&o)) {
        fprintf(stderr, "%s\n", rollway_logger_error());
        return 1;
    }
    const double began = now_s();
    for (double spent; (spent = now_s() - began) < seconds;) {
        if ((double)n > spent * per_second)
            nanosleep(&(struct timespec){.tv_nsec = 500000}, NULL);
        else
            for (int i = 0; i < BURST; i++, n++)
                rollway_info("order accepted", "n", n, "user", "somebody", "total", i);
    }
    printf("%" PRId64 "\n", n);
    return rollway_logger_close(DRAIN_MS) != 0;
}

static int check_lines(int64_t wanted)
{
    static const char key[] = "\"n\":";
    uint8_t *seen = calloc((size_t)wanted / 8 + 1, 1);
    int64_t found = 0, others = 0;
    if (!seen)
        return 1;
    for (char line[4096]; fgets(line, sizeof(line), stdin);) {
        const char *at = strstr(line, key);
        const int64_t n = at ? strtoll(at + strlen(key), NULL, 10) : -1;
        if (n < 0 || n >= wanted || seen[n / 8] & 1 << n % 8) {
            others++;
            continue;
        }
        seen[n / 8] |= (uint8_t)(1 << n % 8);
        found++;
    }
    free(seen);
    printf("%" PRId64 " missing, %" PRId64 " doubled or foreign\n", wanted - found, others);
    return found < wanted || others > 0;
}

int main(int argc, char **argv)
{
    if (argc == 4)
        return log_lines(argv[1], strtod(argv[2], NULL), strtod(argv[3], NULL));
    if (argc == 2)
        return check_lines(strtoll(argv[1], NULL, 10));
    fputs("usage: log_steady SETTINGS PER_SECOND SECONDS | log_steady LINES\n", stderr);
    return 2;
}
