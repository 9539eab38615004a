/* Rows of table.c: alerts on log lines. */
{"rollway.alerts.alertmanager.urls", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
 .check = rw_config_are_receivers,
 .expected = RW_RECEIVERS_EXPECTED,
 .doc = "The Alertmanagers that get every alert, separated by commas, such as "
        "http://alertmanager:9093. A URL may have user:password@."},
{"rollway.alerts.webhook.urls", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
 .check = rw_config_are_receivers,
 .expected = RW_RECEIVERS_EXPECTED,
 .doc = "Webhooks that are notified, in Alertmanager's format, when an alert fires or resolves."},
{"rollway.alerts.ssl.ca.location", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
 .doc = "PEM file with the CA certificates for Alertmanagers and webhooks. The default is the "
        "system's trust store."},
{"rollway.alerts.open", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_LOGS, .fallback = "false",
 .doc = "Lets remote callers who may search also change alert rules, without credentials or a "
        "token."},
