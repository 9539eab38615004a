/* A query, and after it the lines of a log. The index and the plan must not change the answer. */
#include "../test/unit/search/rig.h"
#include "fuzz.h"
#include "search/pack.h"
#include "line/text.h"
#include "sim/env.h"

static struct rw_str take_line(const char **at, const char *end)
{
    const char *from = *at, *found = memchr(from, '\n', (size_t)(end - from));
    *at = found ? found + 1 : end;
    return rw_text_between(from, found ? found : end);
}

static void compare_answers(struct search_rig *rig, struct rw_str text, const struct rw_query *q)
{
    if (search_rig_search(rig, text) != RW_OK)
        return;
    if (q->limit < 0)
        RW_ASSERT((int64_t)rig->progress.matches == search_rig_count_plainly(rig, text));
    struct rw_buf indexed = rig->answer;
    rw_buf_init(&rig->answer);
    rig->run.no_index = true;
    if (search_rig_search(rig, text) == RW_OK)
        RW_ASSERT(rw_slice_eq(rw_packed(&indexed), rw_packed(&rig->answer)));
    rw_buf_deinit(&indexed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *at = (const char *)data, *end = at + size;
    const struct rw_str text = take_line(&at, end);
    struct rw_query *q;
    struct rw_sim_env sim;
    struct search_rig rig;
    struct rw_index_state state;
    if (rw_query_parse(text, 0, &q, NULL) != RW_OK)
        return 0;
    rw_sim_env_init(&sim, 1, NULL);
    search_rig_open(&rig, &sim.env, "/logs-0");
    for (int i = 0; at < end && i < 40; i++) {
        search_rig_add(&rig, i * 7 % 10 * 1000, take_line(&at, end));
        search_rig_end_batch(&rig);
    }
    RW_ASSERT(search_rig_index(&rig, &state) == RW_OK);
    compare_answers(&rig, text, q);
    search_rig_close(&rig);
    rw_sim_env_deinit(&sim);
    rw_query_free(q);
    return 0;
}
