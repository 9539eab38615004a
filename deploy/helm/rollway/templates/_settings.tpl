{{- define "rollway.quorum" -}}
{{ range $i := until (int .Values.voters) }}{{ if $i }},{{ end }}{{ $i }}@{{ $.Release.Name }}-{{ $i }}.{{ include "rollway.domain" $ }}:9094{{ end }}
{{- end }}

{{- define "rollway.secrets" -}}
config.providers=dir
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- end }}

{{/* Above three nodes nothing here depends on their number, so that adding one restarts no other. */}}
{{- define "rollway.server" -}}
{{- $protocol := include "rollway.protocol" . }}
{{- $copies := min 3 (max 1 .Values.replicas) -}}
log.dirs=/var/lib/rollway
listener.security.protocol.map=CLIENTS:{{ $protocol }},BROKERS:{{ $protocol }},EXTERNAL:{{ $protocol }},CONTROLLER:{{ .Values.kafkaControllers.securityProtocol | default $protocol }}
inter.broker.listener.name=BROKERS
controller.listener.names=CONTROLLER
{{- if .Values.kafkaControllers.servers }}
controller.quorum.bootstrap.servers={{ join "," .Values.kafkaControllers.servers }}
{{- end }}
num.partitions=3
default.replication.factor={{ $copies }}
offsets.topic.replication.factor={{ $copies }}
transaction.state.log.replication.factor={{ $copies }}
share.coordinator.state.topic.replication.factor={{ $copies }}
{{- range list "min.insync.replicas" "transaction.state.log.min.isr" "share.coordinator.state.topic.min.isr" }}
{{ . }}={{ max 1 (sub $copies 1) }}
{{- end }}
rollway.http.listen=:9644
{{- if .Values.tls.secret }}
rollway.ssl.key.location=/etc/rollway-tls/tls.key
rollway.ssl.certificate.location=/etc/rollway-tls/tls.crt
ssl.truststore.location=/etc/rollway-tls/ca.crt
rollway.http.ssl=true
{{- end }}
{{- if include "rollway.usersSecret" . }}
{{ include "rollway.secrets" . }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:node
sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
# SCRAM's users are in the metadata log, which the nodes cannot read before they have logged in.
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
{{- range list "brokers" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms=PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
    username="node" password="${dir:/etc/rollway-users:node}" user_node="${dir:/etc/rollway-users:node}";
{{- end }}
rollway.http.search=on
rollway.http.rpc=on
rollway.http.metrics.open={{ .Values.serviceMonitor.enabled }}
{{- else }}
# kubectl port-forward arrives on loopback; other pods do not.
rollway.http.search=local
rollway.http.rpc=local
rollway.http.anonymous=rpc
{{- end }}
{{- if .Values.bucket.name }}
remote.log.storage.system.enable=true
rollway.cold.bucket={{ .Values.bucket.name }}
{{- end }}
{{- /* The backup's job reads this file too. */}}
{{- if or .Values.bucket.name .Values.backup.url }}
rollway.cold.endpoint={{ .Values.bucket.endpoint }}
rollway.cold.region={{ .Values.bucket.region }}
rollway.cold.prefix={{ .Values.bucket.prefix | default (printf "%s/%s/" .Release.Namespace .Release.Name) }}
{{- if .Values.bucket.secret }}
rollway.cold.credentials.file=/etc/rollway-bucket/credentials
{{- end }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- /* Helm reads numbers as floats, and would print 604800000 as 6.048e+08. */}}
{{ $key }}={{ if kindIs "string" $value }}{{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}
{{- end }}

{{/* For commands in the pods: the hook, the job and kubectl exec. */}}
{{- define "rollway.client" -}}
bootstrap.servers={{ range $i := until (int (min 3 (max 1 .Values.replicas))) }}{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}.{{ include "rollway.domain" $ }}:9093{{ end }}
security.protocol={{ include "rollway.protocol" . }}
{{- if .Values.tls.secret }}
ssl.truststore.location=/etc/rollway-tls/ca.crt
{{- end }}
{{- if include "rollway.usersSecret" . }}
{{ include "rollway.secrets" . }}
sasl.mechanism=PLAIN
sasl.username=node
sasl.password=${dir:/etc/rollway-users:node}
{{- end }}
{{- end }}

{{/* For the collectors, which are clients like any other. */}}
{{- define "rollway.collector" -}}
bootstrap.servers={{ range $i := until (int (min 3 (max 1 .Values.replicas))) }}{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}.{{ include "rollway.domain" $ }}:9092{{ end }}
security.protocol={{ include "rollway.protocol" . }}
{{- if .Values.tls.secret }}
ssl.truststore.location=/etc/rollway-tls/ca.crt
{{- end }}
{{- if include "rollway.usersSecret" . }}
{{ include "rollway.secrets" . }}
sasl.mechanism=SCRAM-SHA-512
sasl.username=collect
sasl.password=${dir:/etc/rollway-users:collect}
{{- end }}
{{- end }}
