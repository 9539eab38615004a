/* The answers of the ruler's routes that read, in the forms that Loki gives them. */
#pragma once

#include "alert/book.h"

struct rw_book_reader {
    const struct rw_alert_rules_request *request;
    const struct rw_principal *who;
    bool sees_all;       /* otherwise only the groups that they wrote */
    const char *problem; /* why alerts reach nobody, or not all; NULL: they do */
};

bool rw_book_is_author(const struct rw_book_group *g, const struct rw_principal *who);
/* For RW_BOOK_STATUS, RW_BOOK_ALERTS and RW_BOOK_LIST. Appends JSON, YAML, or the words of an
 * error, and returns the status of HTTP. */
int rw_book_report(const struct rw_book *b, const struct rw_book_reader *reader,
                   struct rw_buf *out);
