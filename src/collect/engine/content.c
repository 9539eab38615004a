/* gzip and zstd are read by their libraries, and rarer formats by their programs. A compressed file
 * keeps what was read last, because each read begins a little before the end of the one before. */
#include "collect/engine/content.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>
#include "base/assert.h"
#include "base/mem.h"
#include "collect/engine/child.h"
#include "log/format/path.h"
#include "os/os.h"

enum { STEP_BYTES = 64 << 10, GZIP_WINDOW_BITS = 15 + 16 };

static const struct {
    const char *ending, *program;
} formats[] = {{".gz", NULL}, {".zst", NULL}, {".xz", "xz"}, {".bz2", "bzip2"}, {".lz4", "lz4"}};

struct rw_collect_unpacking {
    struct rw_buf window; /* the content from window_at on */
    uint64_t window_at;
    bool has_ended;
    bool is_between_frames; /* where the file may end */
    uint8_t input[STEP_BYTES];
    size_t input_used, input_n;
    uint64_t input_end; /* in the file */
    z_stream gzip;
    bool has_gzip;
    ZSTD_DStream *zstd;
    struct rw_collect_child child;
};

/* ---- the file ---- */

static int64_t ns_of(struct statx_timestamp t)
{
    const int64_t last_s = INT64_MAX / 1000000000 - 1;
    return t.tv_sec < 0 ? 0 : (t.tv_sec < last_s ? t.tv_sec : last_s) * 1000000000 + t.tv_nsec;
}

int rw_collect_stat(int folder, const char *path, struct rw_collect_file *ret_file,
                    uint64_t *ret_device)
{
    struct statx st;
    if (statx(folder, path, AT_EMPTY_PATH,
              STATX_TYPE | STATX_INO | STATX_SIZE | STATX_MTIME | STATX_BTIME, &st) != 0)
        return rw_os_code(errno);
    if (!S_ISREG(st.stx_mode))
        return RW_E_INVAL;
    *ret_file =
        (struct rw_collect_file){st.stx_ino, st.stx_mask & STATX_BTIME ? ns_of(st.stx_btime) : 0,
                                 st.stx_size, ns_of(st.stx_mtime), 0};
    *ret_device = makedev(st.stx_dev_major, st.stx_dev_minor);
    return RW_OK;
}

bool rw_collect_exists(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

const char *rw_collect_ending_of(const char *path)
{
    for (size_t i = 0; i < RW_COUNT(formats); i++)
        if (rw_name_ends(path, formats[i].ending))
            return formats[i].ending;
    return NULL;
}

int rw_collect_content_open(struct rw_collect_content *c, const char *path, uid_t owner)
{
    struct stat status;
    const int fd = rw_collect_open_followed(path, &status);
    if (fd < 0)
        return fd;
    if (owner && owner != status.st_uid) {
        close(fd);
        return RW_COLLECT_REFUSED;
    }
    *c = (struct rw_collect_content){
        .fd = fd, .is_open = true, .ending = rw_collect_ending_of(path)};
    return RW_OK;
}

void rw_collect_content_rest(struct rw_collect_content *c)
{
    struct rw_collect_unpacking *u = c->unpacking;
    if (!u)
        return;
    if (u->has_gzip)
        inflateEnd(&u->gzip);
    ZSTD_freeDStream(u->zstd);
    rw_collect_child_kill(&u->child);
    rw_buf_deinit(&u->window);
    rw_free(u);
    c->unpacking = NULL;
}

void rw_collect_content_close(struct rw_collect_content *c)
{
    rw_collect_content_rest(c);
    if (c->is_open)
        close(c->fd);
    *c = (struct rw_collect_content){0};
}

static int read_plain(int fd, uint64_t at, uint8_t *p, size_t n, size_t *ret_n)
{
    ssize_t got;
    do
        got = pread(fd, p, n, (off_t)at);
    while (got < 0 && errno == EINTR);
    if (got < 0)
        return rw_os_code(errno);
    *ret_n = (size_t)got;
    return RW_OK;
}

int rw_collect_content_find_data(const struct rw_collect_content *c, uint64_t at, uint64_t *ret_at)
{
    uint8_t bytes[STEP_BYTES];
    size_t n = 1, zeros = 1;
    for (; n > 0 && zeros == n; at += zeros) {
        const off_t data = lseek(c->fd, (off_t)at, SEEK_DATA);
        n = 0;
        at = data > 0 ? (uint64_t)data : at;
        const int rc =
            data < 0 && errno == ENXIO ? RW_OK : read_plain(c->fd, at, bytes, sizeof(bytes), &n);
        if (rc)
            return rc;
        zeros = rw_collect_hole(RW_COLLECT_WITH_LF, rw_slice(bytes, n));
    }
    *ret_at = n > 0 ? at : UINT64_MAX;
    return RW_OK;
}

static uint32_t file_system_of(const struct rw_collect_content *c)
{
    struct statfs fs;
    return fstatfs(c->fd, &fs) == 0 ? (uint32_t)fs.f_type : 0;
}

bool rw_collect_content_is_on_overlay(const struct rw_collect_content *c)
{
    const uint32_t fuse = 0x65735546; /* may be fuse-overlayfs; older headers lack it */
    const uint32_t type = file_system_of(c);
    return type == OVERLAYFS_SUPER_MAGIC || type == fuse;
}

uint32_t rw_collect_content_generation(const struct rw_collect_content *c)
{
    uint32_t generation[2] = {0}; /* the kernel writes an int, but FUSE copies a long */
    return ioctl(c->fd, FS_IOC_GETVERSION, generation) == 0 ? generation[0] : 0;
}

/* These refuse a lease whenever their server has not delegated the file. */
static bool is_remote(const struct rw_collect_content *c)
{
    const uint32_t cifs = 0xff534d42, smb2 = 0xfe534d42; /* older headers lack them */
    const uint32_t type = file_system_of(c);
    return type == NFS_SUPER_MAGIC || type == cifs || type == smb2;
}

/* It is granted only while nobody has the file open for writing. False sets errno. */
static bool try_lease(const struct rw_collect_content *c)
{
    if (fcntl(c->fd, F_SETLEASE, F_RDLCK) != 0)
        return false;
    (void)fcntl(c->fd, F_SETLEASE, F_UNLCK);
    return true;
}

/* The size is looked at last, since a writer may add a line just before it closes. */
bool rw_collect_content_is_spent(const struct rw_collect_content *c, uint64_t position)
{
    struct stat s;
    return fstat(c->fd, &s) == 0 && s.st_nlink == 0 && try_lease(c) && fstat(c->fd, &s) == 0 &&
           (uint64_t)s.st_size == position;
}

bool rw_collect_content_has_writer(const struct rw_collect_content *c)
{
    return !try_lease(c) && errno == EAGAIN && !is_remote(c);
}

/* ---- decompression ---- */

static int begin_unpacking(struct rw_collect_content *c)
{
    struct rw_collect_unpacking *u = c->unpacking = rw_zalloc(sizeof(*u));
    c->is_cut = false;
    for (size_t i = 0; i < RW_COUNT(formats); i++) {
        const char *const argv[] = {formats[i].program, "-dc", NULL};
        if (c->ending == formats[i].ending && argv[0])
            return lseek(c->fd, 0, SEEK_SET) ? RW_E_IO
                                             : rw_collect_child_start(&u->child, argv, c->fd);
    }
    if (c->ending == formats[0].ending)
        u->has_gzip = inflateInit2(&u->gzip, GZIP_WINDOW_BITS) == Z_OK;
    else
        u->zstd = ZSTD_createDStream();
    return u->has_gzip || u->zstd ? RW_OK : RW_E_NOMEM;
}

/* These add up to STEP_BYTES to the window. False: what follows is damaged. */
static bool step_gzip(struct rw_collect_unpacking *u)
{
    z_stream *z = &u->gzip;
    z->next_in = u->input + u->input_used;
    z->avail_in = (uInt)(u->input_n - u->input_used);
    z->next_out = u->window.p + u->window.n;
    z->avail_out = STEP_BYTES;
    const int rc = inflate(z, Z_NO_FLUSH);
    u->input_used = u->input_n - z->avail_in;
    u->window.n += STEP_BYTES - z->avail_out;
    u->is_between_frames = rc == Z_STREAM_END;
    return rc == Z_STREAM_END ? inflateReset(z) == Z_OK : rc == Z_OK || rc == Z_BUF_ERROR;
}

static bool step_zstd(struct rw_collect_unpacking *u)
{
    ZSTD_inBuffer in = {u->input, u->input_n, u->input_used};
    ZSTD_outBuffer out = {u->window.p + u->window.n, STEP_BYTES, 0};
    const size_t rc = ZSTD_decompressStream(u->zstd, &out, &in);
    u->input_used = in.pos;
    u->window.n += out.pos;
    u->is_between_frames = rc == 0;
    return !ZSTD_isError(rc);
}

static int step_library(struct rw_collect_content *c)
{
    struct rw_collect_unpacking *u = c->unpacking;
    const size_t before = u->window.n;
    if (u->input_used == u->input_n) {
        const int rc = read_plain(c->fd, u->input_end, u->input, STEP_BYTES, &u->input_n);
        if (rc)
            return rc;
        u->input_used = 0;
        u->input_end += u->input_n;
    }
    if (u->input_n == 0 && u->is_between_frames)
        u->has_ended = true;
    else if (!(u->has_gzip ? step_gzip(u) : step_zstd(u)) ||
             (u->input_n == 0 && u->window.n == before && !u->is_between_frames))
        u->has_ended = c->is_cut = true;
    return RW_OK;
}

static int step_program(struct rw_collect_content *c)
{
    struct rw_collect_unpacking *u = c->unpacking;
    const ssize_t got = read(u->child.output, u->window.p + u->window.n, STEP_BYTES);
    if (got < 0)
        return errno == EINTR ? RW_OK : rw_os_code(errno);
    u->window.n += (size_t)got;
    if (got > 0)
        return RW_OK;
    const int rc = rw_collect_child_wait(&u->child);
    u->has_ended = true;
    c->is_cut = rc != RW_OK;
    return rc == RW_E_NOT_FOUND ? RW_E_UNSUPPORTED : RW_OK;
}

/* Until the window reaches `to`. It keeps what lies behind `from`, and a mark's bytes before the
 * end. */
static int unpack(struct rw_collect_content *c, uint64_t from, uint64_t to)
{
    if (c->unpacking && from < c->unpacking->window_at)
        rw_collect_content_rest(c);
    int rc = c->unpacking ? RW_OK : begin_unpacking(c);
    struct rw_collect_unpacking *u = c->unpacking;
    while (!rc && !u->has_ended && u->window_at + u->window.n < to) {
        const uint64_t spare = u->window.n - rw_collect_tail_bytes(u->window.n);
        const size_t unwanted = (size_t)(from - u->window_at < spare ? from - u->window_at : spare);
        if (unwanted > 0)
            rw_buf_consume(&u->window, unwanted);
        u->window_at += unwanted;
        (void)rw_buf_reserve(&u->window, STEP_BYTES);
        rc = u->child.pid ? step_program(c) : step_library(c);
    }
    if (rc)
        rw_collect_content_rest(c);
    return rc;
}

/* ---- reading ---- */

static int read_packed(struct rw_collect_content *c, uint64_t at, size_t n, struct rw_buf *out)
{
    const int rc = unpack(c, at, at + n);
    if (rc)
        return rc;
    const struct rw_buf *window = &c->unpacking->window;
    const uint64_t skip = at - c->unpacking->window_at;
    if (skip < window->n)
        rw_buf_add(out, window->p + skip, window->n - skip < n ? window->n - (size_t)skip : n);
    return RW_OK;
}

/* One call: a second could see the file after a truncation, and add other content to the first. */
int rw_collect_content_read(struct rw_collect_content *c, uint64_t at, size_t n, struct rw_buf *out)
{
    size_t got = 0;
    (void)rw_buf_reserve(out, n + 1);
    if (c->ending)
        return read_packed(c, at, n, out);
    const int rc = read_plain(c->fd, at, out->p + out->n, n, &got);
    out->n += got;
    return rc;
}

int rw_collect_content_has(struct rw_collect_content *c, const struct rw_collect_mark *mark,
                           bool *ret_has)
{
    struct rw_buf bytes = {0};
    const size_t tail = rw_collect_tail_bytes(mark->position);
    int rc = rw_collect_content_read(c, 0, mark->first_n, &bytes);
    const struct rw_slice head = rw_slice(bytes.p, bytes.n);
    /* Some make room by punching a hole into what is old. */
    bool has =
        !rc && (rw_collect_mark_begins(mark, head) ||
                (mark->position > tail && rw_collect_hole(RW_COLLECT_WITH_LF, head) == head.n));
    if (has) {
        bytes.n = 0;
        rc = rw_collect_content_read(c, mark->position - tail, tail, &bytes);
        has = !rc && rw_collect_mark_follows(mark, rw_slice(bytes.p, bytes.n));
    }
    rw_buf_deinit(&bytes);
    if (!rc)
        *ret_has = has;
    return rc;
}

static int find_size(struct rw_collect_content *c, uint64_t *ret_size)
{
    struct rw_collect_file file = {0};
    uint64_t device;
    const int rc =
        c->ending ? unpack(c, UINT64_MAX, UINT64_MAX) : rw_collect_stat(c->fd, "", &file, &device);
    if (!rc)
        *ret_size = c->ending ? c->unpacking->window_at + c->unpacking->window.n : file.size;
    return rc;
}

int rw_collect_content_end(struct rw_collect_content *c, struct rw_collect_mark *ret_mark)
{
    struct rw_collect_mark mark = {0};
    struct rw_buf bytes = {0};
    uint64_t size = 0;
    int rc = rw_collect_content_read(c, 0, RW_COLLECT_MARK_BYTES, &bytes);
    if (!rc) {
        rw_collect_mark_first(&mark, rw_slice(bytes.p, bytes.n));
        rc = find_size(c, &size);
    }
    const size_t tail = rw_collect_tail_bytes(size);
    bytes.n = 0;
    if (!rc)
        rc = rw_collect_content_read(c, size - tail, tail, &bytes);
    if (!rc && bytes.n < tail) /* it has just been truncated */
        rc = RW_E_AGAIN;
    if (!rc) {
        rw_collect_mark_move(&mark, size, rw_slice(bytes.p, bytes.n));
        *ret_mark = mark;
    }
    rw_buf_deinit(&bytes);
    return rc;
}
