/* See rotated.h. */
#include "logger/sink/rotated.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/datetime.h"
#include "base/mem.h"
#include "base/text.h"
#include "logger/sink/tag.h"

/* A 0 in the form stands for any digit. */
static bool begins_with_form(const char *text, const char *form)
{
    for (; *form; form++, text++)
        if (*form == '0' ? !rw_text_is_digit(*text) : *text != *form)
            return false;
    return true;
}

static bool parse_suffix(const char *p, struct rw_lg_rotated *r)
{
    r->suffix = p;
    r->is_temporary = strcmp(p, ".gz.tmp") == 0 || strcmp(p, ".zst.tmp") == 0;
    return r->is_temporary || !*p || strcmp(p, ".gz") == 0 || strcmp(p, ".zst") == 0;
}

static bool parse_stamped(const char *p, struct rw_lg_rotated *r)
{
    char iso[64];
    if (!begins_with_form(p, "00000000T000000.000Z"))
        return false;
    const int n = snprintf(iso, sizeof(iso), "%.4s-%.2s-%.2sT%.2s:%.2s:%.6sZ", p, p + 4, p + 6,
                           p + 9, p + 11, p + 13);
    return parse_suffix(p + RW_LG_STAMP, r) && rw_time_parse((struct rw_str){iso, n}, &r->ms);
}

static bool parse_dated(const struct rw_os_folder *folder, const char *p, struct rw_lg_rotated *r)
{
    if (!begins_with_form(p, "0000-00-00"))
        return false;
    p += RW_LG_DATE;
    if (begins_with_form(p, ".0"))
        p += 1 + strspn(p + 1, "0123456789");
    r->is_dated = true;
    return parse_suffix(p, r) && rw_lg_tag_read(folder, r->name, (size_t)(p - r->name), &r->ms) &&
           r->ms > 0;
}

bool rw_lg_is_rotated(const struct rw_os_folder *folder, const struct rw_os_listed *file,
                      struct rw_lg_rotated *ret_rotated)
{
    const char *name = file->name;
    for (const char *dot = strchr(name, '.'); dot; dot = strchr(dot + 1, '.')) {
        struct rw_lg_rotated r = {
            .name = name, .log = {name, (int32_t)(dot - name)}, .size = file->size};
        if (parse_stamped(dot + 1, &r) || parse_dated(folder, dot + 1, &r)) {
            *ret_rotated = r;
            return true;
        }
    }
    return false;
}

static int by_time(const void *a, const void *b)
{
    const struct rw_lg_rotated *x = a, *y = b;
    if (x->ms == y->ms)
        return strcmp(x->name, y->name);
    return x->ms < y->ms ? -1 : 1;
}

int rw_lg_rotations_list(const struct rw_lg_log *log, struct rw_lg_rotations *ret_list)
{
    struct rw_lg_rotations l = {0};
    char prefix[RW_OS_NAME + 1];
    snprintf(prefix, sizeof(prefix), "%s.", log->name);
    const int rc = rw_os_folder_list(&log->folder, prefix, false, &l.all);
    if (rc)
        return rc;
    l.files = rw_alloc((l.all.n + 1) * sizeof(*l.files));
    if (!l.files) {
        rw_lg_rotations_free(&l);
        return RW_E_NOMEM;
    }
    for (size_t i = 0; i < l.all.n; i++)
        if (rw_lg_is_rotated(&log->folder, &l.all.files[i], &l.files[l.n]) &&
            rw_str_is(l.files[l.n].log, log->name))
            l.n++;
    qsort(l.files, l.n, sizeof(*l.files), by_time);
    *ret_list = l;
    return RW_OK;
}

void rw_lg_rotations_free(struct rw_lg_rotations *list)
{
    rw_os_listing_free(&list->all);
    rw_free(list->files);
}

unsigned long rw_lg_rotations_next_number(const struct rw_lg_rotations *list, const char *log,
                                          const char *date)
{
    unsigned long next = 0;
    for (size_t i = 0; i < list->all.n; i++) {
        const char *p = list->all.files[i].name + strlen(log) + 1;
        if (strncmp(p, date, RW_LG_DATE) != 0)
            continue;
        p += RW_LG_DATE;
        const unsigned long number = begins_with_form(p, ".0") ? strtoul(p + 1, NULL, 10) : 0;
        if (number >= next && number < UINT32_MAX)
            next = number + 1;
    }
    return next;
}
