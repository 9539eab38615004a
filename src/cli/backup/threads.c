/* See threads.h. */
#include "cli/backup/threads.h"

#include <pthread.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "cli/backup/in_bucket.h"
#include "config/threads.h"
#include "os/machine.h"
#include "os/os.h"
#include "os/task.h"

enum {
    USUAL_MAX = 8,           /* the brokers have other clients to serve */
    MEMORY_BYTES = 48 << 20, /* of each: two reads from a bucket, and a fetch or a batch */
    STACK_BYTES = 2 << 20,
    MOMENT_US = 100000
};

struct thread {
    struct rw_copier copier;
    struct pool *pool;
    struct rw_client_err err;
    const char *system_error; /* its rw_os_last_error() */
    pthread_t id;
    struct rw_copy_task *task; /* NULL: it is idle */
    bool has_ended;            /* that task */
};

struct pool {
    struct rw_copiers all;
    struct rw_dialer dialer;
    struct rw_sync *sync;
    struct rw_mutex *lock; /* of is_closing, and of each thread's last two */
    struct rw_cond *has_task, *has_end;
    bool is_closing;
    struct thread threads[];
};

int rw_copiers_count(struct rw_cli *cli, int *ret_n)
{
    const int usual =
        rw_threads_that_fit(rw_os_cores(), (int64_t)(rw_os_memory_bytes() / 2), MEMORY_BYTES);
    const int64_t n = rw_cli_int(cli, "threads", rw_min(usual, USUAL_MAX));
    if (n < 1 || n > RW_COPIERS_MAX)
        return rw_cli_usage(cli, "--threads must be from 1 to %d", RW_COPIERS_MAX);
    *ret_n = (int)n;
    return RW_EXIT_OK;
}

/* ---- the way of a task ---- */

static void start_task(struct rw_copiers *all, struct rw_copy_task *task)
{
    struct pool *p = RW_CONTAINER(all, struct pool, all);
    struct thread *t = p->threads;
    RW_ASSERT(all->n_busy < all->n);
    all->n_busy++;
    p->sync->lock(p->sync, p->lock);
    while (t->task)
        t++;
    task->copier = &t->copier;
    t->task = task;
    p->sync->unlock(p->sync, p->lock);
    p->sync->broadcast(p->sync, p->has_task);
}

static void *run_tasks(void *arg)
{
    struct thread *t = arg;
    struct pool *p = t->pool;
    rw_os_task_name("rw-copier");
    t->system_error = rw_os_last_error();
    p->sync->lock(p->sync, p->lock);
    while (!p->is_closing) {
        if (!t->task || t->has_ended) {
            (void)p->sync->wait(p->sync, p->has_task, p->lock, -1);
            continue;
        }
        p->sync->unlock(p->sync, p->lock);
        t->task->code = t->task->work(t->task);
        p->sync->lock(p->sync, p->lock);
        t->has_ended = true;
        p->sync->broadcast(p->sync, p->has_end);
    }
    p->sync->unlock(p->sync, p->lock);
    return NULL;
}

static struct rw_copy_task *take_ended(struct pool *p)
{
    for (struct thread *t = p->threads; t < p->threads + p->all.n; t++) {
        struct rw_copy_task *task = t->task;
        if (!t->has_ended)
            continue;
        if (task->code && !p->all.is_stopping)
            rw_os_task_adopt_error(t->system_error);
        t->task = NULL;
        t->has_ended = false;
        p->all.n_busy--;
        return task;
    }
    return NULL;
}

static struct rw_copy_task *await_task(struct rw_copiers *all)
{
    struct pool *p = RW_CONTAINER(all, struct pool, all);
    rw_in_bucket_renew(); /* transfers that share a slow link may all outlast the lease */
    p->sync->lock(p->sync, p->lock);
    struct rw_copy_task *task = take_ended(p);
    if (!task && p->sync->wait(p->sync, p->has_end, p->lock, MOMENT_US) == RW_OK)
        task = take_ended(p);
    p->sync->unlock(p->sync, p->lock);
    return task;
}

/* ---- open and close ---- */

static bool is_canceled(void *arg)
{
    const struct pool *p = arg;
    return p->all.is_stopping || rw_cli_interrupted();
}

static void hand_over_progress(void *arg, uint64_t done)
{
    struct thread *t = arg;
    t->pool->all.progress += (int64_t)done;
    t->copier.copy.done = 0;
}

/* The brokers that were named may be gone by the time of its first task. */
static void copy_cluster(const struct rw_cluster *c, struct rw_dialer *dialer,
                         struct rw_cluster **ret_cluster)
{
    struct rw_cluster_options options = c->options;
    struct rw_buf brokers = {0};
    rw_buf_printf(&brokers, "%s", options.brokers);
    for (const struct rw_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
        rw_buf_printf(&brokers, "%s[%s]:%d", brokers.p[brokers.n - 1] == ',' ? "" : ",", n->host,
                      n->port);
    options.brokers = rw_buf_cstr(&brokers);
    rw_assert_allocated(rw_cluster_new(c->env, dialer, &options, ret_cluster));
    (*ret_cluster)->deadline_us = c->deadline_us;
    rw_buf_deinit(&brokers);
}

static int start_thread(struct thread *t)
{
    pthread_attr_t attr;
    if (pthread_attr_init(&attr))
        return RW_E_NOMEM;
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    const int failure = pthread_create(&t->id, &attr, run_tasks, t);
    pthread_attr_destroy(&attr);
    return failure ? RW_E_LIMIT : RW_OK;
}

static void deinit_copier(struct rw_copier *c)
{
    rw_cluster_free(c->admin.cluster);
    rw_backup_copy_deinit(&c->copy);
}

static int add_thread(struct pool *p, const struct rw_admin *admin,
                      const struct rw_backup_copy *copy)
{
    struct thread *t = &p->threads[p->all.n];
    struct rw_copier *c = &t->copier;
    t->pool = p;
    c->index = p->all.n;
    c->admin = (struct rw_admin){.err = &t->err, .tell = admin->tell, .tell_arg = admin->tell_arg};
    rw_backup_copy_init_like(&c->copy, copy);
    c->copy.on_progress = hand_over_progress;
    c->copy.arg = t;
    copy_cluster(admin->cluster, &p->dialer, &c->admin.cluster);
    const int rc = start_thread(t);
    if (rc)
        deinit_copier(c);
    else
        p->all.n++;
    return rc;
}

static void free_pool(struct pool *p)
{
    p->sync->cond_free(p->sync, p->has_end);
    p->sync->cond_free(p->sync, p->has_task);
    p->sync->mutex_free(p->sync, p->lock);
    rw_free(p);
}

int rw_copiers_open(struct rw_cli_client *client, const struct rw_backup_copy *copy, int n,
                    struct rw_copiers **ret_all)
{
    struct pool *p = rw_zalloc(sizeof(*p) + (size_t)n * sizeof(*p->threads));
    p->all.start = start_task;
    p->all.await = await_task;
    p->dialer = client->dialer;
    p->dialer.canceled = is_canceled;
    p->dialer.canceled_arg = p;
    p->sync = rw_os_env()->sync;
    int rc = p->sync->mutex_new(p->sync, &p->lock);
    rc = rc ? rc : p->sync->cond_new(p->sync, &p->has_task);
    rc = rc ? rc : p->sync->cond_new(p->sync, &p->has_end);
    while (!rc && p->all.n < n)
        rc = add_thread(p, &client->admin, copy);
    if (p->all.n == 0) {
        free_pool(p);
        return rw_cli_fail(client->cli, RW_EXIT_FAILED, NULL, "cannot start a thread: %s",
                           rw_code_text(rc));
    }
    if (rc)
        rw_cli_note(client->cli, "only %d of %d threads have started: %s", p->all.n, n,
                    rw_code_text(rc));
    *ret_all = &p->all;
    return RW_EXIT_OK;
}

void rw_copiers_close(struct rw_copiers *all)
{
    if (!all)
        return;
    struct pool *p = RW_CONTAINER(all, struct pool, all);
    RW_ASSERT(all->n_busy == 0);
    p->sync->lock(p->sync, p->lock);
    p->is_closing = true;
    p->sync->unlock(p->sync, p->lock);
    p->sync->broadcast(p->sync, p->has_task);
    for (struct thread *t = p->threads; t < p->threads + all->n; t++) {
        pthread_join(t->id, NULL);
        deinit_copier(&t->copier);
    }
    free_pool(p);
}
