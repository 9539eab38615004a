/* Whether a regular expression matches, in one pass over the text: for one that backtracks too
 * much, as .*a.*b.*c does in a long line. Slower than usual matching, and without groups. */
#pragma once

#include "search/regex.h"

/* 1, 0, or RW_E_TOO_BIG: the pattern is not of that kind, or too large for so long a text. */
RW_MUST int rw_regex_test_in_one_pass(const char *pattern, size_t pattern_n, enum rw_regex_at at,
                                      const void *text, size_t n);
