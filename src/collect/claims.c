/* See claims.h. */
#include "collect/claims.h"

#include "collect/names.h"
#include "line/text.h"

enum rw_collect_claim rw_collect_claim_of(struct rw_collect_listed file)
{
    if (!file.has_log || file.is_excluded)
        return RW_COLLECT_CLAIM_STRAY;
    if (!file.is_matched)
        return RW_COLLECT_CLAIM_IMPLIED;
    return file.is_rotated ? RW_COLLECT_CLAIM_MATCHED_ROTATED : RW_COLLECT_CLAIM_MATCHED_LIVE;
}

bool rw_collect_is_wanted(struct rw_collect_listed file, enum rw_collect_progress progress)
{
    if (file.is_excluded) /* a file that was begun is finished under any name */
        return progress == RW_COLLECT_BEGUN;
    /* A pattern that matches only rotated files does not select the live file of their log. */
    return progress != RW_COLLECT_UNTRACKED ||
           (file.has_log && (file.is_matched || file.is_rotated || file.is_behind_link));
}

void rw_collect_put_target_pattern(struct rw_buf *out, const char *before, const char *now)
{
    size_t common_directory = 0;
    for (size_t i = 0; now[i] && now[i] == before[i]; i++)
        if (now[i] == '/')
            common_directory = i;
    for (size_t i = 0; now[i]; i++) {
        if (i <= common_directory || !rw_text_is_digit(now[i]))
            rw_buf_printf(out, "%s%c", rw_text_is_among(now[i], "*?[\\") ? "\\" : "", now[i]);
        else if (!rw_text_is_digit(now[i - 1]))
            rw_buf_add_str(out, "[0-9]*");
    }
    rw_buf_add_u8(out, '*'); /* it may have been compressed */
}

enum rw_collect_target_verdict rw_collect_judge_target(const char *before, const char *now,
                                                       const char *path, bool is_newer)
{
    if (!is_newer || !rw_collect_differ_in_digits(rw_str(now), rw_str(path)))
        return RW_COLLECT_NO_TARGET;
    return strverscmp(before, path) < 0 && strverscmp(path, now) < 0 ? RW_COLLECT_MISSED_TARGET
                                                                     : RW_COLLECT_POSSIBLE_TARGET;
}
