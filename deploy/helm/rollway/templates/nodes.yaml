{{- $scheme := ternary "HTTPS" "HTTP" (ne .Values.tls.secret "") -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "rollway.selector" . | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "rollway.selector" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # The first node alone never gets ready: a new cluster needs all of its voters.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "rollway.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "rollway.selector" . | nindent 8 }}
      annotations:
        checksum/settings: {{ include "rollway.server" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "rollway.pod" . | nindent 6 }}
      # After the wait, the node hands over what it leads.
      terminationGracePeriodSeconds: {{ add .Values.mayStopWaitSeconds 160 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "rollway.selector" . | nindent 20 }}
      {{- end }}
      {{- if .Values.racksFromZones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "rollway.selector" . | nindent 14 }}
      {{- end }}
      containers:
        - name: rollway
          {{- include "rollway.container" . | nindent 10 }}
            - {name: data, mountPath: /var/lib/rollway}
            {{- if .Values.bucket.secret }}
            - {name: bucket, mountPath: /etc/rollway-bucket}
            {{- end }}
          command: [bash, /etc/rollway/start.sh]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODES_DOMAIN, value: {{ include "rollway.domain" . }}}
            - {name: VOTERS, value: {{ include "rollway.voters" . | quote }}}
            # These two are not in the ConfigMap, which an upgrade changes even if the StatefulSet is then refused.
            - {name: ROLLWAY_CLUSTER_ID, value: {{ include "rollway.clusterId" . | quote }}}
            {{- if not .Values.kafkaControllers.servers }}
            - {name: ROLLWAY_CONTROLLER_QUORUM_VOTERS, value: {{ include "rollway.quorum" . | quote }}}
            {{- end }}
            - {name: ROLLWAY_COMMAND_CONFIG, value: /etc/rollway/client.properties}
            {{- with .Values.external }}
            {{- if and .type .host }}
            - {name: EXTERNAL_HOST, value: {{ quote .host }}}
            {{- else if .type }}
            - {name: EXTERNAL_HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- end }}
            {{- if eq .type "NodePort" }}
            - {name: FIRST_NODE_PORT, value: {{ quote .firstNodePort }}}
            {{- end }}
            {{- end }}
            {{- if .Values.racksFromZones }}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- end }}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: brokers, containerPort: 9093}
            - {name: controller, containerPort: 9094}
            - {name: external, containerPort: 9095}
            - {name: http, containerPort: 9644}
          lifecycle:
            preStop:
              exec:
                command: [bash, /etc/rollway/before-stop.sh, {{ int .Values.mayStopWaitSeconds | quote }}]
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs is not worth the long wait.
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # The volumes remember both. Kubernetes refuses a change of this part, and so an upgrade after which no node could start.
        annotations:
          rollway/cluster-id: {{ include "rollway.clusterId" . | quote }}
          rollway/voters: {{ include "rollway.voters" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
