/*
 * gRPC's server reflection, v1 and v1alpha, by which grpcurl and its kind learn the services. The
 * few fields that it needs are read and written by their numbers.
 */
#include "broker/rpc/door.h"

/* A FileDescriptorSet, made by tools/gen_proto.py. */
extern const unsigned char rw_rpc_files[];
extern const size_t rw_rpc_files_size;

enum { BY_FILENAME = 3, BY_SYMBOL = 4, BY_EXTENSION = 5, EXTENSIONS_OF = 6, LIST_SERVICES = 7 };
enum { ORIGINAL = 2, FILES = 4, EXTENSIONS = 5, SERVICES = 6, ERROR = 7 };
enum { FILE_NAME = 1, FILE_PACKAGE, FILE_IMPORT, FILE_MESSAGE, FILE_ENUM, FILE_SERVICE };

static struct rw_slice field_of(struct rw_slice message, unsigned number)
{
    struct rw_pb_field f;
    while (rw_pb_next(&message, &f))
        if (f.number == number)
            return f.bytes;
    return rw_slice("", 0);
}

static struct rw_slice all_files(void)
{
    return rw_slice(rw_rpc_files, rw_rpc_files_size);
}

/* Takes "name" or "name." off the front. */
static bool take_name(struct rw_slice *symbol, struct rw_slice name)
{
    if (symbol->n < name.n || memcmp(symbol->p, name.p, name.n) != 0 ||
        (symbol->n > name.n && symbol->p[name.n] != '.'))
        return false;
    const size_t n = name.n + (symbol->n > name.n);
    *symbol = rw_slice(symbol->p + n, symbol->n - n);
    return true;
}

/* Whatever lies inside one of its messages or services counts. */
static bool defines_symbol(struct rw_slice file, struct rw_slice symbol)
{
    struct rw_pb_field f;
    if (!take_name(&symbol, field_of(file, FILE_PACKAGE)))
        return false;
    while (rw_pb_next(&file, &f))
        if (f.number >= FILE_MESSAGE && f.number <= FILE_SERVICE &&
            take_name(&symbol, field_of(f.bytes, 1)))
            return true;
    return false;
}

/* Null: there is none. */
static struct rw_slice find_file(struct rw_slice name, bool is_symbol)
{
    struct rw_pb_field f;
    for (struct rw_slice rest = all_files(); rw_pb_next(&rest, &f);)
        if (is_symbol ? defines_symbol(f.bytes, name)
                      : rw_slice_eq(field_of(f.bytes, FILE_NAME), name))
            return f.bytes;
    return rw_slice(NULL, 0);
}

/* What it imports imports nothing. */
static void put_file(struct rw_buf *out, struct rw_slice file)
{
    struct rw_pb_field f;
    rw_pb_put_bytes(out, 1, file);
    while (rw_pb_next(&file, &f))
        if (f.number == FILE_IMPORT)
            rw_pb_put_bytes(out, 1, find_file(f.bytes, false));
}

static void put_services(struct rw_buf *out)
{
    struct rw_pb_field file, f;
    for (struct rw_slice rest = all_files(); rw_pb_next(&rest, &file);) {
        const struct rw_slice package = field_of(file.bytes, FILE_PACKAGE);
        while (rw_pb_next(&file.bytes, &f)) {
            if (f.number != FILE_SERVICE)
                continue;
            const struct rw_slice name = field_of(f.bytes, 1);
            const size_t service = rw_pb_open(out, 1), text = rw_pb_open(out, 1);
            rw_buf_printf(out, "%.*s.%.*s", (int)package.n, package.p, (int)name.n, name.p);
            rw_pb_close(out, text);
            rw_pb_close(out, service);
        }
    }
}

static void put_reflection(struct rw_buf *out, struct rw_slice request)
{
    struct rw_pb_field f, asked = {0};
    rw_pb_put_bytes(out, ORIGINAL, request);
    while (rw_pb_next(&request, &f))
        if (f.number >= BY_FILENAME && f.number <= LIST_SERVICES)
            asked = f;
    const bool is_by_name = asked.number && asked.number != BY_EXTENSION;
    const struct rw_slice file =
        is_by_name ? find_file(asked.bytes, asked.number != BY_FILENAME) : rw_slice(NULL, 0);
    const unsigned kind = asked.number == LIST_SERVICES   ? SERVICES
                          : !file.p                       ? ERROR
                          : asked.number == EXTENSIONS_OF ? EXTENSIONS
                                                          : FILES;
    const size_t answer = rw_pb_open(out, kind);
    if (kind == SERVICES) {
        put_services(out);
    } else if (kind == FILES) {
        put_file(out, file);
    } else if (kind == EXTENSIONS) {
        rw_pb_put_bytes(out, 1, asked.bytes);
    } else {
        rw_pb_put_int(out, 1, RW_RPC_NOT_FOUND);
        rw_pb_put_text(out, 2, RW_STR_LIT("there is no such file or symbol"));
    }
    rw_pb_close(out, answer);
}

static void answer_reflection(struct rw_rpc_call *call, struct rw_rpc_message *take_message)
{
    const size_t begun = rw_rpc_begin(call);
    put_reflection(&call->out, rw_slice(take_message->bytes.p, take_message->bytes.n));
    rw_rpc_send(call, begun);
    rw_rpc_message_free(call, take_message);
}

static void answer_reflections(struct rw_rpc_call *call)
{
    for (struct rw_rpc_message *m; !rw_rpc_is_full(call) && (m = rw_rpc_next(call));)
        answer_reflection(call, m);
    if (rw_rpc_input_is_over(call))
        rw_rpc_end(call);
}

void rw_rpc_reflect(struct rw_rpc_call *call)
{
    answer_reflection(call, call->first);
    rw_rpc_repeat(call, answer_reflections);
}
