/* rollway_logger_open(): starts the logger with one file and no other settings. */
#include <string.h>
#include "base/buf.h"
#include "base/properties.h"
#include "logger/engine.h"

/* Quoted, so that " #" is no comment; a % is doubled unless it begins %p or %%. */
static void add_as_value(struct rw_buf *value, const char *path)
{
    const char *quote = path[0] == '\'' || strchr(path, '"') ? "" : "\"";
    rw_buf_add_str(value, quote);
    for (const char *p = path; *p; p++) {
        rw_buf_add(value, p, 1);
        if (p[0] == '%' && p[1] != 'p') {
            rw_buf_add_u8(value, '%');
            p += p[1] == '%';
        }
    }
    rw_buf_add_str(value, quote);
}

int rollway_logger_open(const char *path)
{
    struct rw_buf value, settings;
    rw_buf_init(&value);
    add_as_value(&value, path ? path : "");
    rw_buf_init(&settings);
    rw_properties_write(&settings, RW_STR_LIT("appender.file.type"), RW_STR_LIT("file"));
    rw_properties_write(&settings, RW_STR_LIT("appender.file.path"), rw_str(rw_buf_cstr(&value)));
    struct rollway_logger_options options = {.size = sizeof(options),
                                             .settings = rw_buf_cstr(&settings)};
    int rc = rollway_logger_start(value.failed || settings.failed ? NULL : &options);
    rw_buf_deinit(&settings);
    rw_buf_deinit(&value);
    return rc;
}
