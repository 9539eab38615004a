{{- if and (include "rollway.usersSecret" .) .Values.replicas }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-users
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata:
      # Not the labels of the nodes, or the services would send clients here.
      labels: {app.kubernetes.io/name: rollway-users}
    spec:
      {{- include "rollway.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: users
          {{- include "rollway.container" . | nindent 10 }}
          env:
            - {name: ROLLWAY_COMMAND_CONFIG, value: /etc/rollway/client.properties}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          command:
            - bash
            - -ec
            - |
              for file in /etc/rollway-users/*; do
                  [[ $file == */node ]] || rollway user set --timeout 2m -- "${file##*/}" <"$file"
              done
              {{- if .Values.collect.enabled }}
              rollway acl allow collect write create describe-configs --topic {{ .Values.collect.topic | squote }}
              {{- end }}
              {{- range $user, $calls := .Values.auth.allow }}
              {{- range $calls }}
              rollway acl allow {{- range prepend . $user }} '{{ replace "'" "'\\''" . }}'{{ end }}
              {{- end }}
              {{- end }}
{{- end }}
