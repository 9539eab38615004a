/* Opens and closes a log of the library, in the way that its options ask for. */
#include "lib/lib.h"

#include "lib/share_client.h"

int rollway_log_open(const char *dir, const struct rollway_log_options *options,
                     struct rollway_log **ret_log)
{
    struct rollway_log *log;
    if (!dir || !*dir || !ret_log)
        return rollway_fail(NULL, RW_E_INVAL, "no directory given");
    int rc = rollway_handle_new(dir, options, &log);
    if (!rc)
        rc = log->options.shared ? rollway_shared_open(log) : rollway_unshared_open(log);
    if (!rc)
        *ret_log = log;
    return rc;
}

int rollway_log_close(struct rollway_log *log)
{
    if (!log)
        return RW_OK;
    return log->share ? rollway_shared_close(log) : rollway_unshared_close(log);
}
