/* The lists of URLs in rollway.alerts.alertmanager.urls and rollway.alerts.webhook.urls. */
#pragma once

#include "config/config.h"
#include "tls/web.h"

enum { RW_RECEIVERS_OF_A_KIND = 4 };

#define RW_RECEIVERS_EXPECTED                                                                      \
    "up to 4 URLs that begin with http:// or https://, separated by commas"

struct rw_receiver_url {
    struct rw_str login; /* "user:password" with its %XX; empty: none */
    struct rw_str path;  /* with its query; may be empty */
};

/* Takes the first off the list, and sets the call's address. False: it is no URL. */
bool rw_config_take_receiver(struct rw_str *list, struct rw_web_call *call,
                             struct rw_receiver_url *ret_url);
bool rw_config_are_receivers(struct rw_str list);
bool rw_config_has_receivers(const struct rw_config *c);
