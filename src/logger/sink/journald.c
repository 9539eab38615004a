/*
 * Records to the journal, in its native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL):
 * "KEY=value\n", or, when the value has a line end, "KEY\n", its length in 8 bytes (little-endian),
 * the value, "\n". What is too large for a datagram goes as a sealed file in memory.
 */
#include <stdio.h>
#include "logger/sink/settings.h"
#include "logger/sink/socket.h"
#include "logger/sink/syslog.h"
#include "os/task.h"

enum { KEY_MAX = 64 };

struct journald {
    struct rw_lg_socket socket;
    char identifier[64];
};

static void named(struct rw_lg_sink *s, const char *application, const char *appender)
{
    struct journald *j = (struct journald *)s;
    (void)appender;
    snprintf(j->identifier, sizeof(j->identifier), "%s", application);
}

static int set(struct rw_lg_sink *s, struct rw_str key, struct rw_str v, struct rw_err *err)
{
    struct journald *j = (struct journald *)s;
    if (rw_str_is(key, "address"))
        return rw_lg_set_text(key, v, j->socket.host, RW_OS_SOCKET_PATH, err);
    if (rw_str_is(key, "identifier"))
        return rw_lg_set_text(key, v, j->identifier, sizeof(j->identifier), err);
    if (rw_str_is(key, "timeout"))
        return rw_lg_set_ms(key, v, &j->socket.timeout_ms, err);
    return RW_E_NOT_FOUND;
}

static void append_entry_field(struct rw_buf *b, const char *key, size_t key_n, const char *p,
                               size_t n)
{
    rw_buf_add(b, key, key_n);
    if (memchr(p ? p : "", '\n', p ? n : 0)) {
        rw_buf_add_u8(b, '\n');
        for (unsigned i = 0; i < 8; i++)
            rw_buf_add_u8(b, (uint8_t)((uint64_t)n >> (8 * i)));
    } else
        rw_buf_add_u8(b, '=');
    if (n)
        rw_buf_add(b, p, n);
    rw_buf_add_u8(b, '\n');
}

static void add_text(struct rw_buf *b, const char *key, const char *text)
{
    if (text)
        append_entry_field(b, key, strlen(key), text, strlen(text));
}

/* A-Z, 0-9 and _, with a letter first; what would read as one of ours, or begins otherwise, gets
 * "F_" before it. */
static size_t key_of(const struct rw_lg_field *f, char *ret)
{
    static const char *const ours[] = {"MESSAGE",   "PRIORITY", "CODE_FILE", "CODE_LINE",
                                       "CODE_FUNC", "TID",      "LOGGER",    "SYSLOG_IDENTIFIER"};
    size_t n = 0;
    char name[KEY_MAX + 1];
    for (size_t i = 0; i < f->key_n && n < KEY_MAX - 2; i++) {
        char c = f->key[i];
        if (c >= 'a' && c <= 'z')
            c = (char)(c - 'a' + 'A');
        bool fine = (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        name[n++] = fine ? c : '_';
    }
    name[n] = 0;
    bool prefix = n == 0 || name[0] < 'A' || name[0] > 'Z';
    for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
        prefix |= strcmp(ours[i], name) == 0;
    memcpy(ret, "F_", 2);
    memcpy(ret + (prefix ? 2 : 0), name, n);
    return n + (prefix ? 2 : 0);
}

static bool build(struct journald *j, const struct rw_lg_view *v)
{
    struct rw_buf *b = &j->socket.message;
    rw_buf_clear(b);
    if (!rw_lg_text_of(&j->socket.text, v, NULL))
        return false;
    append_entry_field(b, "MESSAGE", 7, j->socket.text.p, j->socket.text.n);
    rw_buf_printf(b, "PRIORITY=%u\n", rw_lg_severity(v));
    add_text(b, "SYSLOG_IDENTIFIER", j->identifier[0] ? j->identifier : rw_os_program());
    add_text(b, "CODE_FILE", v->file);
    add_text(b, "CODE_FUNC", v->function);
    rw_buf_printf(b, "CODE_LINE=%u\nTID=%u\n", v->line, v->thread);
    if (v->logger && v->logger[0])
        add_text(b, "LOGGER", v->logger);
    for (unsigned i = 0; i < v->n_fields; i++) {
        char key[KEY_MAX + 1];
        if (!rw_lg_text_of(&j->socket.text, v, &v->fields[i].value))
            return false;
        append_entry_field(b, key, key_of(&v->fields[i], key), j->socket.text.p, j->socket.text.n);
    }
    return !b->failed;
}

static int send_entry(struct rw_lg_socket *s, int wait_ms)
{
    int rc = rw_os_out_send(&s->out, s->message.p, s->message.n, wait_ms);
    return rc == RW_E_TOO_BIG ? rw_os_out_send_file(&s->out, s->message.p, s->message.n, wait_ms)
                              : rc;
}

static int event(struct rw_lg_sink *s, const struct rw_lg_view *v)
{
    struct journald *j = (struct journald *)s;
    return build(j, v) ? rw_lg_socket_deliver(&j->socket, send_entry) : RW_E_NOMEM;
}

static const struct rw_lg_sink_ops ops = {.type = "journald",
                                          .named = named,
                                          .set = set,
                                          .borrow = rw_lg_socket_borrow,
                                          .open = rw_lg_socket_open,
                                          .event = event,
                                          .reopen = rw_lg_socket_reopen,
                                          .free = rw_lg_socket_free};

struct rw_lg_sink *rw_lg_sink_journald(void)
{
    return rw_lg_socket_new(sizeof(struct journald), &ops, "/run/systemd/journal/socket");
}
