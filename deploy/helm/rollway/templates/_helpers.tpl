{{- define "rollway.selector" -}}
app.kubernetes.io/name: rollway
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "rollway.image" -}}
{{ required "image.repository: push the image of the Dockerfile, and name it here" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "rollway.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "rollway.voters" -}}
{{ if .Values.kafkaControllers.servers }}0{{ else }}{{ .Values.voters }}{{ end }}
{{- end }}

{{/* Nothing is random or looked up, so every rendering gives the same id. The last letter of 16 bytes in Base64 has only two bits. */}}
{{- define "rollway.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21 | printf "%sA") }}
{{- end }}

{{- define "rollway.serviceAccountName" -}}
{{ .Values.serviceAccount.name | default (ternary .Release.Name "default" .Values.serviceAccount.create) }}
{{- end }}

{{/* Empty: there is no authentication. */}}
{{- define "rollway.usersSecret" -}}
{{ if .Values.auth.secret }}{{ .Values.auth.secret }}{{ else if .Values.auth.enabled }}{{ .Release.Name }}-credentials{{ end }}
{{- end }}

{{- define "rollway.protocol" -}}
{{ if include "rollway.usersSecret" . }}SASL_{{ end }}{{ if .Values.tls.secret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "rollway.placement" -}}
# Else a service would set ROLLWAY_PORT and the like, which are taken for settings.
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What the nodes and the job that makes the users have in common: of the pod, and of its container. */}}
{{- define "rollway.pod" -}}
{{ include "rollway.placement" . }}
{{- if or .Values.serviceAccount.create .Values.serviceAccount.name }}
serviceAccountName: {{ include "rollway.serviceAccountName" . | quote }}
{{- end }}
# The pods never ask Kubernetes. EKS mounts a token of its own for a role.
automountServiceAccountToken: false
volumes:
  - {name: settings, configMap: {name: {{ .Release.Name }}}}
  {{- with .Values.tls.secret }}
  - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
  {{- end }}
  {{- with include "rollway.usersSecret" . }}
  - {name: users, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
  {{- end }}
  {{- with .Values.bucket.secret }}
  - {name: bucket, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
  {{- end }}
{{- end }}

{{- define "rollway.program" -}}
image: {{ include "rollway.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "rollway.container" -}}
{{ include "rollway.program" . }}
volumeMounts:
  - {name: settings, mountPath: /etc/rollway}
  {{- if .Values.tls.secret }}
  - {name: tls, mountPath: /etc/rollway-tls}
  {{- end }}
  {{- if include "rollway.usersSecret" . }}
  - {name: users, mountPath: /etc/rollway-users}
  {{- end }}
{{- end }}
