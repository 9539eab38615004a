/* Avro's decimals: an integer in two's complement, big-endian, whose last `scale` digits are behind
 * the point. */
#pragma once

#include "serde/avro.h"

/* As a JSON number. False: it has more than RW_AVRO_DECIMAL_BYTES_MAX bytes. */
bool rw_avro_decimal_write(struct rw_slice bytes, int32_t scale, struct rw_buf *out);
/* The value of a JSON number fills `bytes`. Returns how many of the last are needed; 0 if it has
 * more digits than the type, before or behind the point. */
size_t rw_avro_decimal_read(struct rw_str number, const struct rw_avro_type *t,
                            uint8_t bytes[RW_AVRO_DECIMAL_BYTES_MAX]);
