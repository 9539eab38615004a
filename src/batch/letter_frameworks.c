/* The headers with which Spring, Kafka Connect and Kafka Streams describe their dead letters. */
#include "batch/letter.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "base/text.h"

enum { NAMES_MAX = 6 };

/* The lists end with NULL. Of reasons and codes, the first that a letter has counts. */
struct rw_dead_framework {
    const char *source; /* what stands before topic, partition, offset and timestamp */
    const char *reasons[NAMES_MAX], *codes[NAMES_MAX];
    const char *prefixes[NAMES_MAX]; /* of its other headers */
};

static const struct rw_dead_framework frameworks[] = {
    /* Spring Kafka's DeadLetterPublishingRecoverer */
    {"kafka_dlt-original-",
     {"kafka_dlt-exception-message", "kafka_dlt-key-exception-message"},
     {"kafka_dlt-exception-cause-fqcn", "kafka_dlt-exception-fqcn", "kafka_dlt-key-exception-fqcn"},
     {"kafka_dlt-"}},
    /* Spring Kafka's @RetryableTopic. With its old count of attempts, a replay would get no retry.
     */
    {"kafka_original-",
     {"kafka_exception-message", "kafka_key-exception-message"},
     {"kafka_exception-cause-fqcn", "kafka_exception-fqcn", "kafka_key-exception-fqcn"},
     {"kafka_original-", "kafka_exception-", "kafka_key-exception-", "kafka_dlt-", "retry_topic-"}},
    /* Spring Cloud Stream */
    {"x-original-",
     {"x-exception-message"},
     {"x-exception-fqcn"},
     {"x-exception-", "x-original-timestamp-type"}},
    {"__connect.errors.",
     {"__connect.errors.exception.message"},
     {"__connect.errors.exception.class.name"},
     {"__connect.errors."}},
    {"__streams.errors.",
     {"__streams.errors.message"},
     {"__streams.errors.exception"},
     {"__streams.errors."}},
};

static bool is_named(struct rw_str name, const char *prefix, const char *rest)
{
    return rw_text_skip(&name, prefix) && rw_str_is(name, rest);
}

/* A record that fails again gets further headers, so the last one counts. */
static struct rw_slice last_header(const struct rw_dead_letter *l, const char *prefix,
                                   const char *rest)
{
    for (int i = l->n_headers; i-- > 0;)
        if (is_named(l->headers[i].key, prefix, rest))
            return l->headers[i].value;
    return rw_slice(NULL, 0);
}

static struct rw_slice first_present(const struct rw_dead_letter *l, const char *const *names)
{
    struct rw_slice value = {0};
    for (; *names && !value.p; names++)
        value = last_header(l, *names, "");
    return value;
}

/* Spring Kafka puts "Listener method '...' threw exception; " before the cause's message, which is
 * all that a list would have room for. */
static struct rw_slice without_listener(struct rw_slice message)
{
    struct rw_str rest = {(const char *)message.p, (int32_t)message.n};
    if (!message.p || !rw_text_skip(&rest, "Listener "))
        return message;
    (void)rw_text_cut(&rest, ';');
    return rest.n > 1 && rw_text_skip(&rest, " ") ? rw_slice(rest.p, (size_t)rest.n) : message;
}

/* Spring writes big-endian numbers. They begin with a zero byte, which text does not. -1: the value
 * is no such number. */
static int64_t binary_number(struct rw_slice value)
{
    if ((value.n != sizeof(int32_t) && value.n != sizeof(int64_t)) || value.p[0] != 0)
        return -1;
    return (int64_t)(value.n == sizeof(int32_t) ? rw_load_be32(value.p) : rw_load_be64(value.p));
}

static struct rw_slice as_decimal(struct rw_slice value, char digits[RW_DEAD_DIGITS])
{
    const int64_t n = binary_number(value);
    return n < 0 ? value
                 : rw_slice(digits, (size_t)snprintf(digits, RW_DEAD_DIGITS, "%" PRId64, n));
}

void rw_dead_take_framework_headers(struct rw_dead_letter *l)
{
    for (int i = 0; i < l->n_headers; i++)
        for (size_t k = 0; k < RW_COUNT(frameworks); k++)
            if (is_named(l->headers[i].key, frameworks[k].source, "topic"))
                l->framework = &frameworks[k];
    const struct rw_dead_framework *f = l->framework;
    if (!f)
        return;
    l->from_topic = last_header(l, f->source, "topic");
    l->from_partition = as_decimal(last_header(l, f->source, "partition"), l->partition_digits);
    l->from_offset = as_decimal(last_header(l, f->source, "offset"), l->offset_digits);
    l->reason = without_listener(first_present(l, f->reasons));
    l->code = first_present(l, f->codes);
    const int64_t timestamp = binary_number(last_header(l, f->source, "timestamp"));
    if (timestamp >= 0)
        l->timestamp = timestamp;
}

bool rw_dead_is_source_header(const struct rw_dead_letter *l, struct rw_str name)
{
    return l->framework && rw_text_skip(&name, l->framework->source) &&
           (rw_str_is(name, "topic") || rw_str_is(name, "partition") || rw_str_is(name, "offset") ||
            rw_str_is(name, "timestamp"));
}

bool rw_dead_is_framework_header(const struct rw_dead_letter *l, struct rw_str name)
{
    for (size_t i = 0; l->framework && l->framework->prefixes[i]; i++)
        if (rw_text_begins(name, l->framework->prefixes[i]))
            return true;
    return rw_dead_is_source_header(l, name);
}
