/* Rows of table.c: TLS and SASL. Those of EACH may be set for one listener, too. */
#define EACH(key, kind, more, ...)                                                                 \
    {(key), RW_SCOPE_BROKER, RW_CONFIG_##kind, RW_ABOUT_SECURITY,                                  \
     .flags = RW_CONFIG_PER_LISTENER | (more), __VA_ARGS__}

{"security.inter.broker.protocol", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .fallback = "PLAINTEXT", .one_of = "PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL",
 .doc = "Selects the inter-broker listener by name if inter.broker.listener.name is unset."},
{"rollway.http.ssl", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_SECURITY, .fallback = "false",
 BROKER(http_ssl),
 .doc = "Enables TLS on the HTTP port, with the ssl.* settings of a listener named http."},
{"rollway.syslog.ssl", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_LOGS, .fallback = "false",
 BROKER(syslog_ssl),
 .doc = "Enables TLS on the syslog port, with the ssl.* settings of a listener named syslog. UDP "
        "is then disabled."},
{"rollway.login.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_SECURITY, .unit = RW_UNIT_MS,
 .fallback = "30000", RANGE(1, INT32_MAX), BROKER(login_timeout_ms),
 .doc = "Time limit for a new connection's TLS handshake and authentication."},
{"config.providers", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
 .fallback = "",
 .doc = "Names for placeholders such as ${file:PATH:KEY}; config.providers.NAME.class is Kafka's "
        "FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider."},

EACH("ssl.keystore.location", STRING, 0,
     .doc = "File with this node's key and certificate chain: PEM, PKCS12 or JKS."),
EACH("ssl.keystore.password", PASSWORD, 0, .doc = "Password of the key store."),
EACH("ssl.key.password", PASSWORD, 0, .doc = "The password of the private key, if it differs "
                                             "from that of the key store."),
EACH("ssl.keystore.type", STRING, 0, .fallback = "JKS",
     .doc = "Not needed: the format is detected from the content."),
EACH("ssl.keystore.key", PASSWORD, 0, .doc = "The key as PEM text, in place of a file."),
EACH("ssl.keystore.certificate.chain", PASSWORD, 0, .doc = "The certificate chain of "
                                                           "ssl.keystore.key, as PEM text."),
EACH("rollway.ssl.key.location", STRING, 0,
     .doc = "PEM file with the key alone, in place of ssl.keystore.location."),
EACH("rollway.ssl.certificate.location", STRING, 0, .doc = "PEM file with the certificate chain "
                                                           "of rollway.ssl.key.location."),
EACH("ssl.truststore.location", STRING, 0,
     .doc = "File with the CA certificates that verify clients and other nodes."),
EACH("ssl.truststore.password", PASSWORD, 0, .doc = "Password of the trust store."),
EACH("ssl.truststore.type", STRING, 0, .fallback = "JKS",
     .doc = "Not needed: the format is detected from the content."),
EACH("ssl.truststore.certificates", PASSWORD, 0,
     .doc = "The CA certificates as PEM text, in place of a file."),
EACH("ssl.client.auth", STRING, RW_CONFIG_DYNAMIC, .fallback = "none",
     .one_of = "none|requested|required",
     .doc = "Whether clients are asked for a certificate. For a SASL_SSL listener, only "
            "listener.name.NAME.ssl.client.auth applies."),
EACH("ssl.principal.mapping.rules", STRING, 0, .fallback = "DEFAULT",
     .doc = "Comma-separated rules that map a certificate's subject to a user: "
            "RULE:PATTERN/REPLACEMENT/[LU] or DEFAULT."),
EACH("ssl.enabled.protocols", LIST, RW_CONFIG_DYNAMIC, .fallback = "TLSv1.2,TLSv1.3",
     .doc = "Enabled TLS versions. Versions before 1.2 are never used."),
EACH("ssl.cipher.suites", LIST, RW_CONFIG_DYNAMIC, .fallback = "",
     .doc = "Cipher suites by their standard names; default: AES-GCM and ChaCha20 with ECDHE."),
EACH("ssl.endpoint.identification.algorithm", STRING, RW_CONFIG_DYNAMIC, .fallback = "https",
     .doc = "With https, another node's certificate must name the host that this node connects "
            "to. An empty value turns that check off."),
EACH("ssl.allow.dn.changes", BOOLEAN, 0, .fallback = "false",
     .doc = "Whether a renewed certificate may have another subject."),
EACH("ssl.allow.san.changes", BOOLEAN, 0, .fallback = "false",
     .doc = "Whether a renewed certificate may lack alternative names that the old one had."),
EACH("rollway.ssl.kernel", BOOLEAN, 0, .fallback = "true",
     .doc = "Whether to use kernel TLS where it is available, so that fetches keep using "
            "sendfile."),
EACH("ssl.engine.factory.class", CLASS, RW_CONFIG_DYNAMIC,
     .doc = "Only Kafka's default is supported; a node with a TLS listener does not start with "
            "another class."),
EACH("principal.builder.class", CLASS, RW_CONFIG_DYNAMIC,
     .fallback = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
     .doc = "Only Kafka's default is supported; a node with a TLS or SASL listener does not "
            "start with another class."),

EACH("sasl.enabled.mechanisms", LIST, RW_CONFIG_DYNAMIC, .fallback = "GSSAPI",
     .doc = "SASL mechanisms that clients may use: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "
            "OAUTHBEARER."),
EACH("sasl.jaas.config", PASSWORD, RW_CONFIG_DYNAMIC,
     .doc = "Set as listener.name.NAME.MECHANISM.sasl.jaas.config. It defines the PLAIN users, "
            "and this node's credentials for other nodes."),
{"java.security.auth.login.config", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .flags = RW_CONFIG_UNLISTED,
 .doc = "A JAAS file with a section KafkaServer, in place of sasl.jaas.config; also taken from "
        "-D in KAFKA_OPTS."},
{"sasl.mechanism.inter.broker.protocol", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "GSSAPI",
 .doc = "SASL mechanism with which this node authenticates to brokers."},
{"sasl.mechanism.controller.protocol", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .fallback = "GSSAPI",
 .doc = "SASL mechanism with which this node authenticates to controllers."},
EACH("connections.max.reauth.ms", LONG, 0, .unit = RW_UNIT_MS, .fallback = "0",
     .doc = "Time within which a connection must reauthenticate; 0: only when its token expires."),
EACH("connection.failed.authentication.delay.ms", INT, 0, .unit = RW_UNIT_MS, .fallback = "100",
     RANGE(0, INT32_MAX), .doc = "Delay of the response to a failed authentication."),
EACH("sasl.server.max.receive.size", INT, 0, .unit = RW_UNIT_BYTES, .fallback = "524288",
     .doc = "Maximum request size before authentication."),
EACH("sasl.server.callback.handler.class", CLASS, 0,
     .doc = "Only Kafka's own classes are supported; a node with a SASL listener does not start "
            "with another."),
EACH("sasl.oauthbearer.jwks.endpoint.url", STRING, 0,
     .doc = "URL of the public keys with which tokens are verified: https://... or file:/PATH."),
EACH("sasl.oauthbearer.jwks.endpoint.refresh.ms", LONG, 0, .unit = RW_UNIT_MS, .fallback = "3600000",
     .doc = "How often the token verification keys are refreshed. A token with an unknown key id "
            "triggers an earlier refresh."),
EACH("sasl.oauthbearer.expected.issuer", STRING, 0,
.doc = "Required value of a token's iss claim."),
EACH("sasl.oauthbearer.expected.audience", LIST, 0, .fallback = "",
     .doc = "A token's aud claim must contain one of these values."),
EACH("sasl.oauthbearer.allow.unverified.issuer", BOOLEAN, 0, .fallback = "false",
     .doc = "Whether expected.issuer may be left out."),
EACH("sasl.oauthbearer.allow.unverified.audience", BOOLEAN, 0, .fallback = "false",
     .doc = "Whether expected.audience may be left out."),
EACH("sasl.oauthbearer.sub.claim.name", STRING, 0, .fallback = "sub",
     .doc = "The claim that names the user."),
EACH("rollway.sasl.oauthbearer.groups.claim.name", STRING, 0, .fallback = "groups",
     .doc = "The claim that lists the user's groups, for ACLs with Group:NAME. Dots select a "
            "nested claim. An empty value ignores groups."),
EACH("sasl.oauthbearer.clock.skew.seconds", INT, 0, .fallback = "30",
     .doc = "By how much the identity provider's clock may differ."),
EACH("sasl.oauthbearer.token.endpoint.url", STRING, 0,
     .doc = "Where this node gets its own token: https://... or file:/PATH."),
EACH("sasl.oauthbearer.client.credentials.client.id", STRING, 0, .doc = "This node's client id "
                                                                        "at the token endpoint."),
EACH("sasl.oauthbearer.client.credentials.client.secret", PASSWORD, 0, .doc = "This node's "
                                                                              "client secret at "
                                                                              "the token "
                                                                              "endpoint."),
EACH("sasl.oauthbearer.scope", STRING, 0, .doc = "The scope that this node asks the token "
                                                 "endpoint for."),
EACH("sasl.oauthbearer.header.urlencode", BOOLEAN, RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Whether the client id and secret are URL-encoded for the token endpoint, as RFC 6749 "
            "requires."),
EACH("sasl.login.retry.backoff.ms", LONG, 0, .unit = RW_UNIT_MS, .fallback = "100",
     .doc = "Pause after a failed request to the token endpoint. It doubles with each failure."),
EACH("sasl.login.retry.backoff.max.ms", LONG, 0, .unit = RW_UNIT_MS, .fallback = "10000",
     .doc = "Longest pause between failed requests to the token endpoint."),

{"rollway.console.session.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_SECURITY,
 .unit = RW_UNIT_MS, .fallback = "28800000", RANGE(1, INT32_MAX),
 .doc = "Time after which a user of the console must sign in again."},
{"rollway.console.oidc.issuer", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .doc = "Issuer URL of the OpenID Connect provider through which users sign in to the console."},
{"rollway.console.oidc.client.id", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .doc = "The console's client id at that provider."},
{"rollway.console.oidc.client.secret", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_SECURITY,
 .doc = "The console's client secret; unset for a public client."},
{"rollway.console.oidc.scope", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .doc = "Space-separated scopes to request besides openid; default: those of profile, email and "
        "groups that the provider supports."},
{"rollway.console.oidc.truststore.location", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SECURITY,
 .doc = "PEM file with the CA certificates that verify the provider; default: the system's."},
#undef EACH
