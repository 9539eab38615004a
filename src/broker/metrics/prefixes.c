/* See prefixes.h. */
#include "broker/metrics/prefixes.h"

#include <inttypes.h>
#include "broker/metrics/metrics_private.h"

void rw_metrics_render_prefixes(struct rw_metrics_text *t, const struct rw_metrics *sum)
{
    for (int i = 0;
         sum->n_prefixes > 0 && i <= RW_SCRAPED_PREFIX_BYTES_MAX - RW_SCRAPED_PREFIX_PARTITIONS;
         i++) {
        const struct rw_metric_row *metric = &rw_metric_rows[RW_SCRAPED_PREFIX_PARTITIONS + i];
        rw_metrics_head(t, metric->name, metric->help, RW_GAUGE);
        for (const struct rw_prefix_row *r = sum->prefixes; r < sum->prefixes + sum->n_prefixes;
             r++) {
            const int64_t values[] = {r->partitions, r->partitions_max, r->bytes, r->bytes_max};
            if (values[i] < 0)
                continue;
            rw_buf_printf(t->out, "%s{rollway_prefix=\"", metric->name);
            rw_metrics_escaped(t->out, r->pattern);
            rw_buf_printf(t->out, "\"} %" PRId64 "\n", values[i]);
        }
    }
}
