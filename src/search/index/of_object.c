/* The packer says where blocks begin, and the granules follow it. */
#include "search/index/of_object.h"

#include "search/decoding.h"
#include "search/detect.h"
#include "search/index/build.h"

/* Enough for 120 MB of lines that each have an id. An id costs one GET for each object. */
struct packing {
    const struct rw_pack_log_args *args;
    struct rw_search_source source;
    struct rw_decoding decoding;
    struct rw_build_args build;
    struct rw_batches reader;
    struct rw_cold_packer *packer;
    struct rw_stripe_builder *stripe; /* NULL: no index */
    _Atomic(struct rw_terms *) spare;
    int64_t told_at; /* the reader's range whose aborted transactions it knows */
};

static int begin_index(struct packing *p)
{
    const struct rw_pack_log_args *args = p->args;
    bool is_wanted = args->index == RW_INDEX_ALWAYS ||
                     (args->index == RW_INDEX_IF_LOGS && rw_detect_by_name(args->object.topic));
    const int rc =
        !is_wanted && args->index == RW_INDEX_IF_LOGS
            ? rw_detect_by_records(&p->source, args->object.name.from, args->below, &is_wanted)
            : RW_OK;
    if (rc || !is_wanted)
        return rc;
    p->spare = args->spare ? atomic_exchange(args->spare, NULL) : NULL;
    p->build.spare = &p->spare;
    p->stripe = rw_stripe_builder_new(&p->source, &p->build, args->object.name.from, args->seed);
    return p->stripe ? RW_OK : RW_E_NOMEM;
}

static int tell_aborted(struct packing *p)
{
    const struct rw_txn_index *all = &p->reader.aborted;
    int rc = RW_OK;
    if (p->told_at == p->reader.unread.first_offset)
        return RW_OK;
    p->told_at = p->reader.unread.first_offset;
    for (size_t i = 0; !rc && i < all->n; i++) {
        const struct rw_aborted_txn *t = &all->at[i];
        rc = rw_cold_packer_abort(p->packer,
                                  &(struct rw_cold_aborted){t->producer_id, t->first_offset,
                                                            t->last_offset, t->last_stable});
    }
    return rc;
}

static int add_batch(struct packing *p)
{
    struct rw_batches *reader = &p->reader;
    const size_t blocks = rw_cold_packer_blocks(p->packer);
    const int64_t end = rw_cold_packer_end(p->packer);
    int rc = rw_batches_is_in_doubt(reader) ? RW_E_CORRUPT : tell_aborted(p);
    if (rc || (rc = rw_cold_packer_add(p->packer, rw_batches_stored(reader))) != RW_OK ||
        !p->stripe)
        return rc;
    if (rw_cold_packer_blocks(p->packer) > blocks) {
        if (blocks > 0)
            rw_stripe_end_granule(p->stripe, reader, end);
        rw_stripe_begin_granule(p->stripe, reader);
    }
    if (rw_batches_is_committed(reader))
        do
            rc = rw_stripe_add_records(p->stripe, reader);
        while (!rc && rw_batches_has_more_parts(reader));
    return rc;
}

static int add_batches(struct packing *p, int64_t *ret_to)
{
    const struct rw_pack_log_args *args = p->args;
    int rc;
    p->reader.is_copying = true;
    rw_batches_seek(&p->reader, &p->source, args->object.name.from, args->below);
    while ((rc = rw_batches_next_stored(&p->reader)) == 1) {
        rc = args->stop && atomic_load(args->stop) ? RW_E_CANCELED : add_batch(p);
        if (rc || rw_cold_packer_is_full(p->packer) || (p->stripe && rw_stripe_is_full(p->stripe)))
            break;
    }
    *ret_to = rc ? rw_cold_packer_end(p->packer) : p->reader.at;
    if (!rw_cold_packer_blocks(p->packer))
        return rc ? rc : RW_E_INVAL;
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

static int finish_object(struct packing *p, int64_t to, struct rw_cold_object *ret_object,
                         struct rw_buf *ret_bytes)
{
    struct rw_buf front = {0}, terms = {0};
    int rc = rw_cold_packer_end_blocks(p->packer); /* before the terms are sorted */
    if (!rc && p->stripe) {
        rw_stripe_end_granule(p->stripe, &p->reader, to);
        rc = rw_stripe_finish(p->stripe, &front, &terms);
        rw_stripe_builder_free(p->stripe); /* before the object grows */
        rw_stripe_free_spare(&p->spare);
        p->stripe = NULL;
    }
    const struct rw_cold_index index = {rw_slice(front.p, front.n), rw_slice(terms.p, terms.n)};
    if (!rc)
        rc = rw_cold_packer_finish(p->packer, to, index, ret_object, ret_bytes);
    rw_buf_deinit(&front);
    rw_buf_deinit(&terms);
    return rc;
}

int rw_pack_log(struct rw_log *log, const struct rw_pack_log_args *args,
                struct rw_cold_object *ret_object, struct rw_buf *ret_bytes)
{
    const struct rw_cold_packer_args *object = &args->object;
    struct packing p = {
        .args = args,
        .source = {.log = log,
                   .topic = object->topic,
                   .topic_id = object->name.topic_id,
                   .partition = object->name.partition},
        .build = {.stripe_bytes = SIZE_MAX,
                  .memory_bytes = args->terms_bytes ? args->terms_bytes : RW_OBJECT_TERMS_BYTES,
                  .give_way = object->give_way,
                  .is_cold = true},
        .packer = rw_cold_packer_new(object),
        .told_at = -1};
    int64_t to = 0;
    /* No upload waits for the registry: an object that has missed a schema is scanned. */
    p.source.decoding = rw_decoding_begin(&p.decoding, args->schemas, object->topic, true);
    int rc = p.packer ? begin_index(&p) : RW_E_NOMEM;
    if (!rc && (rc = add_batches(&p, &to)) == RW_OK)
        rc = finish_object(&p, to, ret_object, ret_bytes);
    rw_stripe_builder_free(p.stripe);
    rw_stripe_free_spare(&p.spare);
    rw_cold_packer_free(p.packer);
    rw_batches_deinit(&p.reader);
    rw_decoding_deinit(&p.decoding);
    return rc;
}
