/*
 * Records to a function of the program, and formatters of the program. Functions are known by name,
 * since settings are text; names are given before start and live as long as the process.
 */
#include <pthread.h>
#include "base/mem.h"
#include "logger/format/event.h"
#include "logger/format/format.h"
#include "logger/sink/sink.h"
#include "logger/sink/settings.h"

enum { CALLBACKS = 16 };

/* One of the two functions is set. */
struct named {
    char name[RW_LG_NAME];
    rollway_callback function;
    rollway_formatter formatter;
    void *arg;
};

struct names {
    struct named at[CALLBACKS];
    unsigned n;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct names callbacks, formatters;

struct callback {
    struct rw_lg_sink sink;
    struct named named;
};

/* names->n: it is not there. With the lock held. */
static unsigned index_of(const struct names *names, struct rw_str name)
{
    unsigned i = 0;
    while (i < names->n && !rw_str_is(name, names->at[i].name))
        i++;
    return i;
}

static int add_named(struct names *names, const char *name, struct named named)
{
    if (!name || !*name || strlen(name) >= RW_LG_NAME || !(named.function || named.formatter))
        return RW_E_INVAL;
    memcpy(named.name, name, strlen(name) + 1);
    pthread_mutex_lock(&lock);
    const unsigned i = index_of(names, rw_str(name));
    if (i < CALLBACKS) {
        names->at[i] = named;
        names->n += i == names->n;
    }
    pthread_mutex_unlock(&lock);
    return i < CALLBACKS ? RW_OK : RW_E_INVAL;
}

static bool find_named(const struct names *names, struct rw_str name, struct named *ret_named)
{
    pthread_mutex_lock(&lock);
    const unsigned i = index_of(names, name);
    const bool found = i < names->n;
    if (found)
        *ret_named = names->at[i];
    pthread_mutex_unlock(&lock);
    return found;
}

int rollway_logger_add_callback(const char *name, rollway_callback function, void *arg)
{
    return add_named(&callbacks, name, (struct named){.function = function, .arg = arg});
}

int rollway_logger_add_formatter(const char *name, rollway_formatter function, void *arg)
{
    return add_named(&formatters, name, (struct named){.formatter = function, .arg = arg});
}

bool rw_lg_formatter_find(const char *name, struct rw_lg_format *ret_format)
{
    struct named f;
    if (!find_named(&formatters, rw_str(name), &f))
        return false;
    *ret_format =
        (struct rw_lg_format){.kind = RW_LG_CUSTOM, .custom = f.formatter, .custom_arg = f.arg};
    return true;
}

static int set(struct rw_lg_sink *s, struct rw_str key, struct rw_str v, struct rw_err *err)
{
    if (!rw_str_is(key, "callback"))
        return RW_E_NOT_FOUND;
    if (find_named(&callbacks, v, &((struct callback *)s)->named))
        return RW_OK;
    return rw_err_set(err, RW_E_INVAL,
                      "callback: %.*s was not added with rollway_logger_add_callback()", (int)v.n,
                      v.p);
}

static int is_complete(struct rw_lg_sink *s, struct rw_err *err)
{
    const struct callback *c = (struct callback *)s;
    return c->named.function
               ? RW_OK
               : rw_err_set(err, RW_E_INVAL, "callback: a callback appender needs one");
}

static int open_sink(struct rw_lg_sink *s, struct rw_err *err)
{
    (void)s;
    (void)err;
    return RW_OK;
}

/* What the function says that is not 0 fails the record for good; it must not make the appender try
 * it again for ever. */
static int event(struct rw_lg_sink *s, const struct rw_lg_view *v)
{
    struct callback *c = (struct callback *)s;
    struct rollway_event e = {.view = v};
    return c->named.function(c->named.arg, &e) == 0 ? RW_OK : RW_E_RECORD;
}

static void free_sink(struct rw_lg_sink *s)
{
    rw_free(s);
}

static const struct rw_lg_sink_ops ops = {.type = "callback",
                                          .set = set,
                                          .check_settings = is_complete,
                                          .open = open_sink,
                                          .event = event,
                                          .free = free_sink};

struct rw_lg_sink *rw_lg_sink_callback(void)
{
    struct callback *c = rw_zalloc(sizeof(*c));
    if (c)
        c->sink.ops = &ops;
    return c ? &c->sink : NULL;
}
