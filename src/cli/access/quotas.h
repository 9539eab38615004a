/* The names in a described quota. */
#pragma once

#include "auth/typed.h"
#include "wire/messages.h"

/* Null: the entity has no such part. */
struct rw_str rw_cli_quota_name(const struct rw_describe_client_quotas_response_entry *e, int part);
