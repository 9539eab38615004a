/* The decimals of Avro and of Confluent's Protobuf: an integer in two's complement, big-endian,
 * whose last `scale` digits are behind the point. */
#pragma once

#include "base/buf.h"

enum { RW_DECIMAL_DIGITS_MAX = 1000, RW_DECIMAL_BYTES_MAX = 420 };

/* As a JSON number. False: it has more than RW_DECIMAL_BYTES_MAX bytes. */
bool rw_decimal_write(struct rw_slice bytes, int32_t scale, struct rw_buf *out);
/* The value of a JSON number fills `bytes`. Returns how many of the last are needed; 0 if it has
 * more digits than scale and precision allow, before or behind the point. */
size_t rw_decimal_read(struct rw_str number, int32_t scale, int64_t precision,
                       uint8_t bytes[RW_DECIMAL_BYTES_MAX]);
