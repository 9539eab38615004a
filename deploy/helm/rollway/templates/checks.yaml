{{- $v := .Values }}
{{- $hasUsers := include "rollway.usersSecret" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" .Release.Name) }}
{{- fail "the release name is used as the name of services: it must begin with a letter, and have no dot and at most 45 characters" }}
{{- end }}
{{- if and (gt (int $v.replicas) 0) (lt (int $v.replicas) (int (include "rollway.voters" .))) }}
{{- fail "replicas is less than voters: a new cluster of one or two nodes needs voters=1" }}
{{- end }}
{{- if and $v.kafkaControllers.servers (not $v.clusterId) }}
{{- fail "kafkaControllers: set clusterId to the id with which the controllers were formatted" }}
{{- end }}
{{- if and $v.kafkaControllers.servers $hasUsers (not $v.auth.secret) }}
{{- fail "kafkaControllers: the controllers cannot know a generated password: set auth.secret, or auth.enabled=false" }}
{{- end }}
{{- if and $v.kafkaControllers.securityProtocol (not $v.kafkaControllers.servers) }}
{{- fail "kafkaControllers.securityProtocol needs kafkaControllers.servers" }}
{{- end }}
{{- if and $v.auth.allow (not $hasUsers) }}
{{- fail "auth.allow needs auth.enabled: without authentication everybody may do everything" }}
{{- end }}
{{- if and $v.external.type (not (or $v.external.insecure (and $v.tls.secret $hasUsers))) }}
{{- fail "external: set tls.secret and auth.enabled, or external.insecure=true if the network is trusted" }}
{{- end }}
{{- if and (eq $v.external.type "LoadBalancer") (not (contains "{node}" $v.external.host)) }}
{{- fail "external.host must give each node's load balancer a name, such as kafka-{node}.example.org" }}
{{- end }}
{{- if and $v.backup.schedule (eq (empty $v.backup.claim) (empty $v.backup.url)) }}
{{- fail "backup: set either claim or url" }}
{{- end }}
{{- if and $v.backup.url (not $v.bucket.endpoint) }}
{{- fail "backup.url needs bucket.endpoint" }}
{{- end }}
{{- if and $v.backup.schedule $hasUsers (not $v.backup.passphraseSecret) (not (has "--no-users" $v.backup.options)) }}
{{- fail "backup: the users need a passphrase: set backup.passphraseSecret, or add --no-users to backup.options" }}
{{- end }}
{{- if and (or $v.bucket.name (and (not $v.backup.url) (or $v.bucket.endpoint $v.bucket.secret))) (not (and $v.bucket.name $v.bucket.endpoint)) }}
{{- fail "bucket: set both name and endpoint" }}
{{- end }}
{{- range list "node.id" "cluster.id" "process.roles" "controller.quorum.voters" "listeners" "advertised.listeners" "log.dirs" }}
{{- if hasKey $v.config . }}
{{- fail (printf "config: %s is set by the chart" .) }}
{{- end }}
{{- end }}
