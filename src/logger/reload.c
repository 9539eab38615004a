/*
 * The thread that reloads the settings after a signal and writes the metrics file. It runs only
 * when one of the two is configured. The signal handler only counts and wakes it.
 *
 * Closing holds `admin` while it stops this thread, so the thread never blocks on `admin`.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include "logger/process.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { TRY_NS = 10000000 };

static _Atomic uint32_t wake;   /* a word: the thread waits here (os/word.h) */
static _Atomic uint32_t served; /* the value of `wake` before the metrics were last written */
static _Atomic unsigned signals, seen;
static int taken; /* the signal; 0: none. Under `admin`. */
static struct sigaction
    before[NSIG]; /* what was there; of each signal, since a handler may just be looking */

static void on_signal(int number, siginfo_t *info, void *context)
{
    int saved = errno;
    atomic_fetch_add(&signals, 1);
    rw_os_word_ring(&wake);
    const struct sigaction *b = &before[number];
    if (b->sa_flags & SA_SIGINFO)
        b->sa_sigaction(number, info, context);
    else if (b->sa_handler != SIG_DFL && b->sa_handler != SIG_IGN)
        b->sa_handler(number);
    errno = saved;
}

/* Gives the signal back, when nobody has taken it in the meantime. */
static void give_back(void)
{
    struct sigaction now;
    if (taken && sigaction(taken, NULL, &now) == 0 && (now.sa_flags & SA_SIGINFO) &&
        now.sa_sigaction == on_signal)
        (void)sigaction(taken, &before[taken], NULL);
    taken = 0;
}

/* One that is refused changes nothing. */
int rw_lg_reload_on_signal(int number)
{
    if (number == taken)
        return RW_OK;
    if (number < 0 || number >= NSIG)
        return RW_E_INVAL;
    struct sigaction mine;
    memset(&mine, 0, sizeof(mine));
    mine.sa_sigaction = on_signal;
    mine.sa_flags = SA_SIGINFO | SA_RESTART;
    sigemptyset(&mine.sa_mask);
    if (number &&
        (sigaction(number, NULL, &before[number]) != 0 || sigaction(number, &mine, NULL) != 0))
        return RW_E_INVAL;
    give_back();
    taken = number;
    return RW_OK;
}

static void read_again(struct rw_lg_engine *e)
{
    while (pthread_mutex_trylock(&rw_lg_process.admin) != 0) {
        if (atomic_load(&e->stop_reload_thread))
            return;
        rw_os_pause(TRY_NS);
    }
    struct rw_err err = {.text = ""};
    int rc = rw_lg_reload(e, &err);
    pthread_mutex_unlock(&rw_lg_process.admin);
    if (rc)
        rollway_to(e->own, ROLLWAY_ERROR, "the settings stay as they were", "why",
                   err.text[0] ? err.text : rw_code_text(rc));
    else
        rollway_to(e->own, ROLLWAY_INFO, "the settings were read again");
}

static void write_metrics(struct rw_lg_engine *e, int *told)
{
    char path[sizeof(e->config.metrics_path)];
    pthread_mutex_lock(&rw_lg_process.lock);
    memcpy(path, e->config.metrics_path, sizeof(path));
    pthread_mutex_unlock(&rw_lg_process.lock);
    bool writes = path[0] && rw_lg_fork_is_first(e);
    int rc = writes ? rw_lg_metrics_write(e->config.name, path) : RW_OK;
    if (rc && rc != *told)
        rollway_to(e->own, ROLLWAY_WARN, "the metrics can not be written", "path", path, "why",
                   rw_code_text(rc));
    *told = rc;
}

static void *reload_thread(void *arg)
{
    struct rw_lg_engine *e = arg;
    int told = 0;
    rw_os_task_name("rollway-reload");
    rw_lg_self.collects = 1; /* what it has to say must not wait for a ring */
    for (uint32_t word = atomic_load(&wake); !atomic_load(&e->stop_reload_thread);
         word = atomic_load(&wake)) {
        unsigned n = atomic_load(&signals);
        if (n != atomic_exchange(&seen, n))
            read_again(e);
        write_metrics(e, &told);
        rw_os_word_set(&served, word);
        rw_os_word_wait(&wake, word, rw_os_mono_ns() + atomic_load(&e->metrics_interval_ns));
    }
    write_metrics(e, &told);
    return NULL;
}

int rw_lg_reload_thread_start(struct rw_lg_engine *e)
{
    atomic_store(&e->metrics_interval_ns, e->config.metrics_ms * 1000000);
    if (e->has_reload_thread || (!taken && !e->config.metrics_path[0]))
        return RW_OK;
    int rc = rw_lg_start_thread(&e->reload_thread, reload_thread, e);
    e->has_reload_thread = !rc;
    return rc;
}

void rw_lg_refresh_metrics(struct rw_lg_engine *e, int64_t deadline_ns)
{
    if (!e->has_reload_thread || !e->config.metrics_path[0])
        return;
    uint32_t stale = atomic_load(&wake), last;
    rw_os_word_ring(&wake);
    while ((int32_t)((last = atomic_load(&served)) - stale) <= 0 && rw_os_mono_ns() < deadline_ns)
        rw_os_word_wait(&served, last, deadline_ns);
}

void rw_lg_reload_thread_stop(struct rw_lg_engine *e)
{
    /* A signal that the settings took goes back with them; one that the program gave stays. */
    if (e->config.reload_signal && e->config.reload_signal == taken)
        give_back();
    if (!e->has_reload_thread)
        return;
    atomic_store(&e->stop_reload_thread, true);
    rw_os_word_ring(&wake);
    pthread_join(e->reload_thread, NULL);
    e->has_reload_thread = false;
    atomic_store(&seen, atomic_load(&signals)); /* the next start reads its settings anyway */
}

int rollway_logger_reload_on(int signal_number)
{
    rw_lg_once();
    pthread_mutex_lock(&rw_lg_process.admin);
    int rc = rw_lg_reload_on_signal(signal_number);
    if (!rc && rw_lg_running())
        rc = rw_lg_reload_thread_start(rw_lg_running());
    pthread_mutex_unlock(&rw_lg_process.admin);
    return rc;
}
