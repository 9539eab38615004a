{{- $c := .Values.collect }}
{{- if $c.enabled }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-collect
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
spec:
  # Not the labels of the nodes, or the services would send clients here.
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: rollway-collect
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
  template:
    metadata:
      labels: *labels
      annotations:
        rollway/settings: {{ include "rollway.collector" . | sha256sum }}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      # The kubelet's files are root's.
      {{- $root := dict "runAsUser" 0 "runAsGroup" 0 "seccompProfile" (dict "type" "RuntimeDefault") }}
      securityContext: {{ mergeOverwrite $root ($c.podSecurityContext | default dict) | toJson }}
      nodeSelector: {{ toJson $c.nodeSelector }}
      tolerations: {{ toJson $c.tolerations }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      volumes:
        - {name: settings, configMap: {name: {{ .Release.Name }}}}
        - {name: state, hostPath: {path: {{ $c.stateFolder | default "/var/lib/rollway-collect" | quote }}, type: DirectoryOrCreate}}
        {{- range $i, $folder := $c.folders }}
        - {name: logs-{{ $i }}, hostPath: {path: {{ quote $folder }}}}
        {{- end }}
        # These pods run on every machine, so they get neither the nodes' key nor others' passwords.
        {{- with .Values.tls.secret }}
        - {name: tls, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- with include "rollway.usersSecret" . }}
        - {name: users, secret: {secretName: {{ quote . }}, items: [{key: collect, path: collect}]}}
        {{- end }}
      containers:
        - name: collect
          {{- include "rollway.container" . | nindent 10 }}
            - {name: state, mountPath: /var/lib/rollway-collect}
            {{- range $i, $folder := $c.folders }}
            - {name: logs-{{ $i }}, mountPath: {{ quote $folder }}, readOnly: true}
            {{- end }}
          env:
            - {name: ROLLWAY_COMMAND_CONFIG, value: /etc/rollway/collect.properties}
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports:
            - {name: metrics, containerPort: 9645}
          resources: {{ toJson $c.resources }}
          command:
            - bash
            - -c
            # The job that makes its user runs only when `helm --wait` has seen this pod run.
            - |
              trap 'exit 0' TERM
              while rollway topic list >/dev/null; [ $? = 4 ]; do sleep 3; done
              exec rollway collect --label "host=$MACHINE" "$@"
            - "-"
            - --state=/var/lib/rollway-collect/{{ .Release.Namespace }}_{{ .Release.Name }}
            - --metrics=0.0.0.0:9645
            - {{ printf "--topic=%s" $c.topic | quote }}
            {{- range concat $c.options $c.folders }}
            - {{ quote . }}
            {{- end }}
{{- end }}
