{{- if and .Values.apply .Values.replicas }}
# Not among the nodes' settings, so that a change of it restarts no node.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-apply
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
data:
  apply.yaml: {{ toJson .Values.apply }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-apply
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    # After the job that creates the users.
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata:
      # Not the labels of the nodes, or the services would send clients here.
      labels: {app.kubernetes.io/name: rollway-apply}
    spec:
      {{- include "rollway.pod" . | nindent 6 }}
        - {name: apply, configMap: {name: {{ .Release.Name }}-apply}}
      restartPolicy: Never
      containers:
        - name: apply
          {{- include "rollway.container" . | nindent 10 }}
            - {name: apply, mountPath: /etc/rollway-apply}
          env:
            - {name: ROLLWAY_COMMAND_CONFIG, value: /etc/rollway/client.properties}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          command: [rollway, apply, --connect-timeout, 2m, /etc/rollway-apply/apply.yaml]
{{- end }}
