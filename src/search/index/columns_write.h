/* Collects the columns of a stripe from its records, and keeps those that fit its budget. Pure. */
#pragma once

#include "search/pack.h"
#include "search/record.h"

struct rw_columns_writer;

/* It drops columns to stay within memory_bytes. NULL: no memory. */
struct rw_columns_writer *rw_columns_writer_new(uint64_t seed, size_t memory_bytes);
void rw_columns_writer_free(struct rw_columns_writer *w); /* NULL is fine */
/* The next record is searched for new fields in its message too. */
void rw_columns_begin_granule(struct rw_columns_writer *w);
void rw_columns_add(struct rw_columns_writer *w, struct rw_search_record *r);
size_t rw_columns_memory(const struct rw_columns_writer *w);
/* Appends the list to `fields` and the columns to `blocks`; either is `failed` if memory has run
 * out. record_bytes: of the stripe. */
void rw_columns_write(struct rw_columns_writer *w, uint64_t record_bytes, struct rw_buf *fields,
                      struct rw_buf *blocks);
