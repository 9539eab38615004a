/* Quotas as people write them. */
#pragma once

#include "auth/quotas.h"
#include "wire/messages.h"

/* The name that stands for each user, client or address without a quota of its own. */
#define RW_QUOTA_DEFAULT "*"

/* A number above 0; a rate of bytes may have a unit. */
bool rw_cli_quota_rate(int key, const char *text, double *ret_value);
/* Null: the entity has no such part. */
struct rw_str rw_cli_quota_name(const struct rw_describe_client_quotas_response_entry *e, int part);
