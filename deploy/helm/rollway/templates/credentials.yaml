{{- define "rollway.credentialsMetadata" -}}
name: {{ .Release.Name }}-credentials
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "rollway.selector" . | nindent 2 }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- /* A job makes the passwords, because a template would make new ones at each rendering. */}}
{{- if and .Values.auth.enabled (not .Values.auth.secret) }}
{{- $name := printf "%s-credentials" .Release.Name }}
{{- $ifRunning := printf "the nodes are running without the secret %s: set auth.enabled=false or auth.secret to keep them as they are. To turn authentication on, first upgrade with auth.enabled=false and replicas=0" $name }}
{{- /* The job checks this too, for tools that render without a cluster. Helm would not show its message. */}}
{{- if and (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name)) (not (lookup "v1" "Secret" .Release.Namespace $name)) }}
{{- fail $ifRunning }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "rollway.credentialsMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "rollway.credentialsMetadata" . | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [{{ $name }}]}
  # Kubernetes cannot restrict this verb to a name.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [apps], resources: [statefulsets/scale], verbs: [get], resourceNames: [{{ quote .Release.Name }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "rollway.credentialsMetadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "rollway.credentialsMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
spec:
  backoffLimit: 2
  template:
    metadata:
      # Not the labels of the nodes, or the services would send clients here.
      labels: {app.kubernetes.io/name: rollway-credentials}
    spec:
      {{- include "rollway.placement" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      containers:
        - name: credentials
          {{- include "rollway.program" . | nindent 10 }}
          env:
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
            - {name: RELEASE, value: {{ quote .Release.Name }}}
            - {name: SECRET, value: {{ $name }}}
            - {name: IF_RUNNING, value: {{ quote $ifRunning }}}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          {{- /* The ConfigMap does not exist yet. */}}
          command: [bash, -c, {{ .Files.Get "scripts/credentials.sh" | toJson }}]
{{- end }}
