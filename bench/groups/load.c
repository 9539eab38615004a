/* The load generator of ../groups.py. Each load prints one JSON object. */
#include "load.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/order.h"
#include "os/dial.h"
#include "os/os.h"

int64_t load_now_us(void)
{
    return rw_mono_us(rw_os_env()->clock);
}

void load_require(bool holds, const char *what)
{
    if (holds)
        return;
    fprintf(stderr, "bench_group_load: %s\n", what);
    _Exit(1);
}

void worker_init(struct worker *w, const struct load *load, int number)
{
    struct rw_cluster_options options;
    *w = (struct worker){.load = load};
    snprintf(w->name, sizeof(w->name), "%s-%d", load->prefix, number);
    rw_os_dialer_init(&w->dialer);
    rw_cluster_options_init(&options);
    options.brokers = load->broker;
    options.backoff_us = 5000;
    options.connect_timeout_us = options.request_timeout_us;
    worker_check(w, rw_cluster_new(rw_os_env(), &w->dialer, &options, &w->cluster));
}

void worker_check(const struct worker *w, int rc)
{
    if (rc < 0)
        load_require(false, w->err.text[0] ? w->err.text : rw_code_text(rc));
}

void worker_start(struct worker *w, void *(*loop)(void *), void *arg)
{
    load_require(pthread_create(&w->thread, NULL, loop, arg) == 0, "no more threads");
}

void worker_note_latency(struct worker *w, int64_t since_us)
{
    int64_t us = load_now_us() - since_us;
    rw_buf_add(&w->latencies, &us, sizeof(us));
}

void load_report(struct rw_buf *latencies, int64_t began_us)
{
    double seconds = (double)(load_now_us() - began_us) / 1e6;
    int64_t *us = (void *)latencies->p;
    size_t n = latencies->n / sizeof(*us);
    load_require(n > 0 && !latencies->failed, "nothing was measured");
    qsort(us, n, sizeof(*us), rw_order_int64);
    printf("{\"count\":%zu,\"per_s\":%.1f,\"p99_ms\":%.3f}\n", n, (double)n / seconds,
           (double)us[n * 99 / 100] / 1e3);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*generate)(const struct load *);
    } loads[] = {{"commits", load_commits},
                 {"members", load_members},
                 {"make-groups", load_make_groups},
                 {"await-groups", load_await_groups},
                 {"transactions", load_transactions}};
    signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; argc == 7 && i < sizeof(loads) / sizeof(*loads); i++) {
        if (strcmp(argv[1], loads[i].name) == 0 && atoi(argv[5]) > 0) {
            loads[i].generate(&(struct load){argv[2], argv[3], argv[4], atoi(argv[5]),
                                             (int64_t)(atof(argv[6]) * 1e6)});
            return 0;
        }
    }
    fprintf(stderr, "usage: bench_group_load LOAD HOST:PORT TOPIC PREFIX COUNT SECONDS\n");
    return 2;
}
