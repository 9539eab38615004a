/* The templates of an alert's labels and annotations. As in Prometheus, they have $labels, $value,
 * $externalLabels and $externalURL, and functions such as humanize besides those of line_format. */
#pragma once

#include "logql/pipeline.h"

struct rw_alert_template {
    struct rw_logql_pipeline *pipeline; /* used for nothing else */
    struct rw_str labels;               /* see logql/labels.h */
    double value;
    const char *external_url;
};

/* The source has a NUL behind it. Valid until the next call. A template that fails gives words that
 * say so, since the alert has to go out all the same. */
struct rw_str rw_template_expand_for_alert(const struct rw_alert_template *t, struct rw_str source);
/* Of its syntax. NULL: it is fine. */
const char *rw_template_problem_for_alert(struct rw_str source);
/* As $value shows it. */
void rw_template_put_value(struct rw_buf *out, double value);
