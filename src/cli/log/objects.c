/* A file is read as a broker reads an object: the head, then block by block. */
#include "cli/log/objects.h"

#include <inttypes.h>
#include <stdio.h>
#include "cli/log/common.h"
#include "os/os.h"

#define MAGIC "RWCOLD"

enum { OFFSET_DIGITS = 20 };

/* FROM-TO-... */
static bool is_object_name(const char *name)
{
    const char *digits = "0123456789";
    return strspn(name, digits) == OFFSET_DIGITS && name[OFFSET_DIGITS] == '-' &&
           strspn(name + OFFSET_DIGITS + 1, digits) == OFFSET_DIGITS;
}

static bool is_object_file(const char *path)
{
    const char *slash = strrchr(path, '/');
    char magic[sizeof(MAGIC)] = "";
    struct rw_file *f;
    size_t n;
    if (rw_vfs_open(rw_os_env()->vfs, path, RW_OPEN_READ, &f))
        return false;
    const int rc = rw_file_read_at(f, 0, magic, strlen(MAGIC), &n);
    rw_file_close(f);
    return !rc && (strcmp(magic, MAGIC) == 0 || is_object_name(slash ? slash + 1 : path));
}

bool rw_objects_are_at(const char *path)
{
    struct log_names names;
    if (rw_log_names(path, is_object_name, &names))
        return is_object_file(path);
    const bool some = names.n > 0;
    rw_log_names_free(&names);
    return some && !rw_log_is_log_dir(path);
}

static int read_range(struct rw_object_file *f, uint64_t at, size_t n, struct rw_buf *out)
{
    rw_buf_clear(out);
    (void)rw_buf_reserve(out, n);
    const int rc = rw_file_read_at(f->file, at, out->p, n, &out->n);
    return !rc && out->n < n ? RW_E_SHORT : rc;
}

static int report(const struct rw_object_file *f, const char *part, int code)
{
    if (code == RW_E_CORRUPT || code == RW_E_SHORT)
        return rw_cli_fail(f->cli, RW_EXIT_UNHEALTHY, NULL, "%s: %s is %s", f->path, part,
                           code == RW_E_SHORT ? "cut off" : "damaged");
    return rw_cli_fail(f->cli, rw_cli_exit_of(code), NULL, "%s: %s", f->path,
                       code == RW_E_UNSUPPORTED ? "a later version of Rollway wrote this object"
                                                : rw_code_text(code));
}

static int read_head(struct rw_object_file *f)
{
    struct rw_buf *bytes = &f->head_bytes;
    struct rw_cold_object object;
    int rc = rw_vfs_open(rw_os_env()->vfs, f->path, RW_OPEN_READ, &f->file);
    if (!rc)
        rc = read_range(f, 0, RW_COLD_HEADER_SIZE, bytes);
    if (!rc)
        rc = rw_cold_header_read(rw_slice(bytes->p, bytes->n), &object);
    if (!rc)
        rc = read_range(f, 0, object.head_size, bytes);
    if (!rc)
        rc = rw_cold_head_read(rw_slice(bytes->p, bytes->n), &object, &f->head);
    if (!rc && !(f->unpacker = rw_cold_unpacker_new()))
        rc = RW_E_NOMEM;
    return rc;
}

int rw_object_read_block(struct rw_object_file *f, size_t i, enum rw_cold_form form)
{
    const struct rw_cold_block b = rw_cold_head_block(&f->head, i);
    char part[80];
    rw_buf_clear(&f->batches);
    int rc = read_range(f, b.at, b.size, &f->stored);
    if (!rc)
        rc = rw_cold_unpack(f->unpacker, &b, rw_slice(f->stored.p, f->stored.n), form, &f->batches);
    if (!rc)
        return RW_EXIT_OK;
    snprintf(part, sizeof(part), "the block of offsets %" PRId64 "-%" PRId64, b.from, b.to - 1);
    return report(f, part, rc);
}

static int visit(struct rw_cli *cli, const char *path,
                 int (*each)(struct rw_object_file *f, void *arg), void *arg)
{
    struct rw_object_file f = {.cli = cli, .path = path};
    const int rc = read_head(&f);
    const int exit_code = rc ? report(&f, "its head", rc) : each(&f, arg);
    rw_file_close(f.file);
    rw_cold_unpacker_free(f.unpacker);
    rw_buf_deinit(&f.batches);
    rw_buf_deinit(&f.head_bytes);
    rw_buf_deinit(&f.stored);
    return exit_code;
}

int rw_objects_each(struct rw_cli *cli, const char *path,
                    int (*each)(struct rw_object_file *f, void *arg), void *arg,
                    const bool *is_done)
{
    struct log_names names;
    int worst = RW_EXIT_OK;
    if (rw_log_names(path, is_object_name, &names))
        return visit(cli, path, each, arg);
    for (size_t i = 0; i < names.n && !*is_done && !rw_cli_interrupted(); i++) {
        struct rw_path file;
        const int exit_code =
            rw_path_join(&file, path, names.at[i], NULL)
                ? rw_cli_fail(cli, RW_EXIT_USAGE, NULL, "the path is too long: %s", path)
                : visit(cli, file.s, each, arg);
        worst = exit_code > worst ? exit_code : worst;
    }
    rw_log_names_free(&names);
    return rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : worst;
}
