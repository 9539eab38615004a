/* Finds the HTTP address of the broker that a command was given, by asking on its Kafka port. */
#pragma once

#include "cli/command.h"
#include "tls/web.h"

enum { RW_DEFAULT_HTTP_PORT = 9644 };

/* On entry `call` has the first broker's host and the default port. It keeps them where no broker
 * can tell better. An error means that they would lead to another broker. */
RW_MUST int rw_cli_find_http(struct rw_cli *cli, struct rw_web_call *call, struct rw_err *ret_err);
