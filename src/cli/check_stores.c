/*
 * See check_stores.h. Other nodes are called only where the data directory shows that this is a
 * member of their cluster: a file that is checked on some other machine makes no connection.
 */
#include "cli/check_stores.h"

#include "base/text.h"
#include "broker/authentication/trial.h"
#include "metalog/stored_topics.h"
#include "log/format/checkpoint.h"
#include "os/dial.h"

int rw_check_stores(struct rw_cli *cli, const struct rw_env *env, const struct rw_config *config,
                    const struct rw_gates *gates, struct rw_err *ret_err)
{
    struct rw_stored_topics *stored = NULL;
    struct rw_dialer dialer;
    struct rw_arena arena;
    struct rw_buf notes = {0};
    const char *data_dir = rw_config_broker(config)->log_dirs;
    const bool calls = rw_file_is_in(env, data_dir, "meta.properties");
    if (calls && gates->ways[RW_TO_BROKERS].tls && rw_stored_topics_read(env, data_dir, &stored))
        rw_cli_note(cli,
                    "listener %s was not tested against other brokers: only a controller's data "
                    "directory has their addresses",
                    gates->ways[RW_TO_BROKERS].name);
    rw_os_dialer_init(&dialer);
    rw_arena_init(&arena, 0);
    const struct rw_trials *trials =
        rw_trials_new(gates, config, stored ? rw_stored_topics_image(stored) : NULL, env->clock,
                      calls ? &dialer : NULL, &arena);
    const int rc = trials ? rw_trials_judge_used(trials, &notes, ret_err)
                          : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    for (struct rw_str rest = rw_str(rw_buf_cstr(&notes)); rest.n > 0;) {
        const struct rw_str line = rw_text_cut(&rest, '\n');
        rw_cli_note(cli, "%.*s", line.n, line.p);
    }
    rw_buf_deinit(&notes);
    rw_arena_deinit(&arena);
    rw_stored_topics_free(stored);
    return rc;
}
