/*
 * An in-memory model of a cloud volume, served as one FUSE file for a loop device:
 *
 *   bench_capped_device COUNTERS BYTES_PER_S WRITES_PER_S LATENCY_US <MOUNTED_FUSE_DEVICE
 *
 * A write waits for two token buckets, and then for one latency. Any number of writes wait
 * concurrently. Reads and flushes are free. One thread speaks the kernel's protocol directly,
 * because the model competes for CPU time with the brokers that it measures.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include "rounds.h"

#define DEVICE_BYTES (UINT64_C(32) << 30)
#define BURST_S      0.1

enum {
    PAGE_BYTES = 4096,
    WRITE_BYTES_MAX = 256 << 10, /* gp3 counts a larger write as several */
    BACKGROUND_MAX = 1024,
    PENDING_MAX = 1 << 16, /* far more than a loop device keeps in flight */
};

/* The file COUNTERS, which capped_volume.py also maps. */
struct counters {
    int64_t is_capped, bytes, writes;
};

struct bucket {
    double per_s, empty_until;
};

struct pending_write {
    uint64_t id;
    double due;
    uint32_t bytes;
};

struct device {
    char *data;
    volatile struct counters *counters;
    struct bucket bytes, writes;
    double latency_s;
    struct pending_write pending[PENDING_MAX];
    unsigned head, tail;
};

static void reply(uint64_t id, int error, void *body, size_t size)
{
    struct fuse_out_header header = {(uint32_t)(sizeof(header) + size), -error, id};
    const struct iovec parts[] = {{&header, sizeof(header)}, {body, size}};
    /* ENOENT means that the request was interrupted. */
    if (writev(STDIN_FILENO, parts, 2) < 0 && errno != ENOENT)
        bench_die("reply");
}

/* Returns the time at which the tokens are available. */
static double take_tokens(struct bucket *b, double tokens, double now)
{
    b->empty_until = MAX(b->empty_until, now - BURST_S) + tokens / b->per_s;
    return MAX(now, b->empty_until);
}

static void begin_write(struct device *d, uint64_t id, const struct fuse_write_in *in)
{
    double due = bench_now();
    if (d->counters->is_capped) {
        const double bytes_due = take_tokens(&d->bytes, in->size, due);
        const double write_due = take_tokens(&d->writes, 1, due);
        due = MAX(bytes_due, write_due) + d->latency_s;
    }
    d->pending[d->tail++ % PENDING_MAX] = (struct pending_write){id, due, in->size};
    memcpy(d->data + in->offset, in + 1, in->size);
    d->counters->bytes += in->size;
    d->counters->writes++;
}

/* Returns how many seconds the caller may sleep. */
static double complete_due_writes(struct device *d)
{
    for (; d->head != d->tail; d->head++) {
        const struct pending_write *w = &d->pending[d->head % PENDING_MAX];
        const double left = w->due - bench_now();
        if (left > 0)
            return left;
        struct fuse_write_out out = {.size = w->bytes};
        reply(w->id, 0, &out, sizeof(out));
    }
    return 1;
}

static void serve(struct device *d, const struct fuse_in_header *request)
{
    static struct fuse_init_out init = {
        .major = 7,
        .minor = 31,
        .flags = FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
        .max_background = BACKGROUND_MAX,
        .congestion_threshold = BACKGROUND_MAX,
        .max_write = WRITE_BYTES_MAX,
        .max_pages = WRITE_BYTES_MAX / PAGE_BYTES,
    };
    static struct fuse_attr_out attributes = {
        .attr_valid = 86400,
        .attr = {.ino = 1, .size = DEVICE_BYTES, .mode = S_IFREG | 0600, .nlink = 1},
    };
    static struct fuse_open_out opened;
    const void *body = request + 1;
    const struct fuse_read_in *range = body;

    switch (request->opcode) {
    case FUSE_INIT:
        reply(request->unique, 0, &init, sizeof(init));
        break;
    case FUSE_GETATTR:
        reply(request->unique, 0, &attributes, sizeof(attributes));
        break;
    case FUSE_OPEN:
        reply(request->unique, 0, &opened, sizeof(opened));
        break;
    case FUSE_READ:
        reply(request->unique, 0, d->data + range->offset, range->size);
        break;
    case FUSE_WRITE:
        begin_write(d, request->unique, body);
        break;
    case FUSE_FORGET:
    case FUSE_BATCH_FORGET:
    case FUSE_INTERRUPT:
        break; /* the kernel expects no reply */
    default:
        reply(request->unique, ENOSYS, NULL, 0);
    }
}

static void serve_until_unmounted(struct device *d)
{
    static _Alignas(struct fuse_in_header) char request[WRITE_BYTES_MAX + PAGE_BYTES];
    for (;;) {
        const double idle_s = complete_due_writes(d);
        if (read(STDIN_FILENO, request, sizeof(request)) > 0) {
            serve(d, (const void *)request);
        } else if (errno == EAGAIN) {
            const struct timespec timeout = {.tv_nsec = (long)(MIN(idle_s, 0.5) * 1e9)};
            ppoll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, &timeout, NULL);
        } else if (errno == ENODEV) {
            return;
        } else if (errno != EINTR && errno != ENOENT) {
            bench_die("read");
        }
    }
}

int main(int argc, char **argv)
{
    static struct device d;
    if (argc != 5) {
        fprintf(stderr, "usage: %s COUNTERS BYTES_PER_S WRITES_PER_S LATENCY_US\n", argv[0]);
        return 2;
    }
    d.bytes.per_s = atof(argv[2]);
    d.writes.per_s = atof(argv[3]);
    d.latency_s = atof(argv[4]) / 1e6;
    d.counters = mmap(NULL, sizeof(*d.counters), PROT_READ | PROT_WRITE, MAP_SHARED,
                      open(argv[1], O_RDWR | O_CLOEXEC), 0);
    d.data = mmap(NULL, DEVICE_BYTES + WRITE_BYTES_MAX, PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (d.counters == MAP_FAILED || d.data == MAP_FAILED)
        bench_die("mmap");
    if (fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK))
        bench_die("fcntl");
    serve_until_unmounted(&d);
    return 0;
}
