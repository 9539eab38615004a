apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
data:
  server.properties: |
    {{- include "rollway.server" . | nindent 4 }}
  client.properties: |
    {{- include "rollway.client" . | nindent 4 }}
  {{- if .Values.collect.enabled }}
  collect.properties: |
    {{- include "rollway.collector" . | nindent 4 }}
  {{- end }}
  {{- (.Files.Glob "scripts/{start,before-stop}.sh").AsConfig | nindent 2 }}
