/* The keys of permissions and quotas: rows of the table in table.c. */
{"authorizer.class.name", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY, .fallback = "",
 BROKER(access.authorizer),
 .doc = "With " RW_STANDARD_AUTHORIZER
        ", every operation must be allowed by an ACL. If empty, every client that can connect and "
        "authenticate has full access."},
{"super.users", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY, BROKER(access.super_users),
 .doc = "Users who bypass ACLs, as in User:admin;User:CN=node,O=shop. Include the nodes' own "
        "users."},
{"allow.everyone.if.no.acl.found", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_SECURITY,
 .fallback = "false", BROKER(access.is_open_without_acl),
 .doc = "Gives all users full access to any resource that has no ACL for any user."},
{"rollway.initial.users", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_SECURITY,
 BROKER(access.initial_users),
 .doc = "SCRAM users that a new cluster begins with, as in "
        "SCRAM-SHA-512=[name=admin,password=secret], separated by semicolons."},
{"rollway.http.search.user", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
 BROKER(access.search_user),
 .doc = "The user whose permissions and quotas apply to callers that send "
        "rollway.http.search.token. Unset: ANONYMOUS."},
{"rollway.http.ingest.user", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
 BROKER(access.ingest_user),
 .doc = "The user whose permissions and quotas apply to callers that send "
        "rollway.http.ingest.token. Unset: ANONYMOUS."},
{"rollway.http.rpc.user", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
 BROKER(access.rpc_user),
 .doc = "The user whose permissions and quotas apply to callers that send "
        "rollway.http.rpc.token. Unset: ANONYMOUS."},
{"rollway.http.schemas.user", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
 BROKER(access.schemas_user),
 .doc = "The user whose permissions apply to callers that send rollway.http.schemas.token. "
        "Unset: ANONYMOUS."},
{"rollway.http.anonymous", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_SECURITY, .fallback = "",
 .one_of = "search|ingest|rpc|schemas",
 .doc = "On a node with authentication, the HTTP routes that also accept unauthenticated callers, "
        "as ANONYMOUS. On any node, rpc also lets such callers make changes and read records."},
{"rollway.syslog.user", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
 BROKER(access.syslog_user),
 .doc = "The user whose permissions apply to syslog messages. If unset, the user is ANONYMOUS, "
        "and a node with authentication accepts only senders with a client certificate."},
{"rollway.http.metrics.open", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_MONITORING,
 .fallback = "false", BROKER(access.are_metrics_open),
 .doc = "With authentication or an authorizer, serve /metrics to everyone instead of requiring "
        "Describe on the cluster. The metrics reveal all topic and group names."},
{"rollway.audit.topic", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .doc = "Topic that receives a copy of the audit log, which records changes and denied requests."},
{"quota.window.num", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_SECURITY, .fallback = "11",
 RANGE(1, INT32_MAX), BROKER(access.quota_windows),
 .doc = "A client that was idle may use the quota of this many windows, minus one, in a burst."},
{"quota.window.size.seconds", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_SECURITY, .fallback = "1",
 RANGE(1, INT32_MAX),
 BROKER(access.quota_window_s), .doc = "Length of one of the windows of quota.window.num."},
