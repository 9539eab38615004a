/* All that the collector reads: as a log's bytes, as a name, as Docker's config.v2.json, and as a
 * commit with a checksum that fits. A log gives the same records in two reads as in one. */
#include "fuzz.h"

#include "base/crc32c.h"
#include "collect/labels.h"
#include "collect/lines.h"
#include "collect/names.h"
#include "collect/positions.h"
#include "line/text.h"

static void count_record(void *count, const struct rw_record *record)
{
    (void)record;
    ++*(size_t *)count;
}

/* The first read ends at `cut`, and the second has all that it has left. */
static size_t count_records(struct rw_slice all, enum rw_collect_form form, size_t cut)
{
    size_t count = 0;
    const struct rw_ingest_options o = {
        .rules.batch_bytes_max = 1 << 24, .emit = count_record, .emit_arg = &count};
    struct rw_collect_lines lines;
    struct rw_collect_context context = {0};
    struct rw_collect_text text = {rw_slice(all.p, cut), form, .context = &context, .now_ms = 1};
    struct rw_collect_taken taken = {0};
    int rc = rw_collect_lines_init(&lines, &o);
    rc = rc ? rc : rw_collect_lines_take(&lines, &text, &taken);
    RW_ASSERT(!rc && taken.bytes <= cut && lines.reader.in.n_held == 0);
    text.bytes = rw_slice(all.p + taken.bytes, all.n - taken.bytes);
    text.ends_line = text.ends_pieces = true;
    rc = rw_collect_lines_take(&lines, &text, &taken);
    RW_ASSERT(!rc && taken.bytes == text.bytes.n);
    rw_collect_context_deinit(&context);
    rw_collect_lines_deinit(&lines);
    return count;
}

static void as_log(struct rw_slice all)
{
    const enum rw_collect_form form = rw_collect_judge(RW_COLLECT_UNJUDGED, all, true, false);
    RW_ASSERT(rw_collect_hole(form, all) <= all.n);
    RW_ASSERT(rw_collect_whole_characters(form, all) <= all.n);
    const size_t at_once = count_records(all, form, 0);
    const size_t in_two = count_records(all, form, all.n / 2);
    RW_ASSERT(at_once == in_two || rw_collect_is_utf16(form)); /* which holds no pieces */
}

static void as_name(struct rw_slice all)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    struct rw_buf path = {0}, labels = {0};
    rw_buf_add(&path, all.p, all.n);
    const struct rw_str name = rw_collect_name_of(rw_buf_cstr(&path));
    for (int i = rw_collect_origins(name, origins); i-- > 0;)
        RW_ASSERT(strlen(origins[i]) < (size_t)name.n);
    RW_ASSERT(rw_collect_compare_age(name, name) == 0 && rw_collect_is_related(name, name));
    (void)rw_collect_add_pod_labels(&labels, rw_buf_cstr(&path));
    (void)rw_collect_add_docker_labels(&labels, rw_text_of(all));
    rw_buf_deinit(&labels);
    rw_buf_deinit(&path);
}

static int check_place(void *arg, const struct rw_collect_place *place)
{
    (void)arg;
    RW_ASSERT(!place->path.p[place->path.n] && place->mark.first_n <= RW_COLLECT_MARK_BYTES);
    return RW_OK;
}

static void as_commit(struct rw_slice all)
{
    struct rw_buf file = {0};
    struct rw_collect_head head;
    rw_buf_add_be32(&file, (uint32_t)all.n);
    rw_buf_add_be32(&file, rw_crc32c(0, all.p, all.n));
    rw_buf_add(&file, all.p, all.n);
    uint8_t *exact = fuzz_copy(file.p, file.n);
    if (rw_collect_read_commits(rw_slice(exact, file.n), check_place, NULL, &head) == RW_OK)
        RW_ASSERT(!head.topic.p[head.topic.n]);
    free(exact);
    rw_buf_deinit(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    as_log(rw_slice(data, size));
    as_name(rw_slice(data, size));
    as_commit(rw_slice(data, size));
    return 0;
}
