/* `consume --decode`: keys and values that name a schema become JSON. */
#pragma once

#include "cli/record/record_json.h"
#include "cli/schema/registry.h"

struct rw_cli_decoder;

/* By the option --decode; *ret_decoder stays NULL without it. Only lines of JSON show messages and
 * branches. Returns an exit code. */
int rw_cli_decoder_new(struct rw_cli *cli, bool is_for_json, struct rw_cli_decoder **ret_decoder);
/* Says how many records have not decoded. d may be NULL. */
void rw_cli_decoder_finish(struct rw_cli_decoder *d);

/*
 * Points `shown` at a record with JSON in place of what decodes; all that lasts until the next
 * call. An error means that the registry could not be asked, so that nothing is known about this
 * record.
 */
RW_MUST int rw_cli_decode(struct rw_cli_decoder *d, struct rw_format_record *shown,
                          struct rw_client_err *ret_err);
