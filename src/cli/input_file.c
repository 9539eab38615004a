/* See input_file.h. */
#include "cli/input_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

int rw_cli_read_file(const char *path, size_t max_bytes, struct rw_buf *out)
{
    char piece[BUFSIZ];
    FILE *f = strcmp(path, "-") == 0 ? stdin : fopen(path, "rbe");
    if (!f)
        return errno;
    while (out->n <= max_bytes && !feof(f) && !ferror(f))
        rw_buf_add(out, piece, fread(piece, 1, sizeof(piece), f));
    const int error = ferror(f) ? errno : out->n > max_bytes ? EFBIG : 0;
    if (f != stdin)
        (void)fclose(f);
    return error;
}
