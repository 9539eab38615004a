# Three nodes for clients inside of the Kubernetes cluster, who connect to rollway:9092. See docs/containers.md.
apiVersion: v1
kind: Service
metadata:
  name: rollway-nodes
spec:
  clusterIP: None
  # Nodes must find each other before any is ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: rollway}
  ports:
    - {name: clients, port: 9092}
    - {name: brokers, port: 9093}
    - {name: controller, port: 9094}
---
apiVersion: v1
kind: Service
metadata:
  name: rollway
spec:
  selector: {app.kubernetes.io/name: rollway}
  ports:
    - {name: clients, port: 9092}
    - {name: http, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rollway
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: rollway}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rollway
spec:
  serviceName: rollway-nodes
  replicas: 3
  # The first node alone never gets ready: it is no majority.
  podManagementPolicy: Parallel
  # Time to catch up before an update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels: {app.kubernetes.io/name: rollway}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rollway}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9644"}
    spec:
      # Else the service would set ROLLWAY_PORT and the like, which are taken for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # At SIGTERM a node hands over what it leads.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: rollway}
      containers:
        - name: rollway
          image: rollway
          env:
            # This label needs Kubernetes 1.28.
            - name: ROLLWAY_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NODES
              value: rollway-nodes.$(NAMESPACE).svc
            - name: ROLLWAY_ADVERTISED_LISTENERS
              value: CLIENTS://rollway-$(ROLLWAY_NODE_ID).$(NODES):9092,BROKERS://rollway-$(ROLLWAY_NODE_ID).$(NODES):9093
            - name: ROLLWAY_CONTROLLER_QUORUM_VOTERS
              value: 0@rollway-0.$(NODES):9094,1@rollway-1.$(NODES):9094,2@rollway-2.$(NODES):9094
          ports:
            - {name: clients, containerPort: 9092}
            - {name: brokers, containerPort: 9093}
            - {name: controller, containerPort: 9094}
            - {name: http, containerPort: 9644}
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/rollway}
            - {name: data, mountPath: /var/lib/rollway}
      volumes:
        - name: settings
          configMap: {name: rollway}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
