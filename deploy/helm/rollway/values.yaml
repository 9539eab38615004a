# docs/start/kubernetes.md explains these values.

image:
  # Where you have pushed the image of the Dockerfile.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. Drain a node before you remove it.
replicas: 3
# How many of the first nodes are also voters of the metadata quorum. It cannot be changed after the installation.
voters: 3
# The default is derived from the namespace and the name of the release.
clusterId: ""

# Apache Kafka's controllers in place of the voters. They need clusterId.
kafkaControllers:
  # host:port of each.
  servers: []
  # The default is the inter-broker security protocol.
  securityProtocol: ""

tls:
  # A secret with tls.crt, tls.key and ca.crt. It turns TLS on for every port.
  secret: ""

auth:
  # Authentication and ACLs. With false and no secret, every pod that reaches the nodes may do everything.
  enabled: true
  # A secret with a password under each user's name. It must have the keys admin and node.
  # The default is RELEASE-credentials, which is created with random passwords.
  secret: ""
  # For each user, the arguments of `rollway acl allow USER`, one list for each call:
  #   billing: [[consumer, --topic, orders, --group, billing]]
  allow: {}

# The text of a file for `rollway apply`: topics, limits, ACLs, quotas and alert rules. It is applied after each install and upgrade.
# Give it with --set-file apply=teams.yaml. Nothing is ever deleted.
apply: ""

# A service for each node, for clients outside of Kubernetes. {node} stands for the node's number.
external:
  # NodePort or LoadBalancer.
  type: ""
  # The advertised host name, such as kafka-{node}.example.org. With NodePort the default is the machine's address.
  host: ""
  # With NodePort, node N has this port plus N.
  firstNodePort: 31090
  annotations: {}
  loadBalancerSourceRanges: []
  # Allows access from outside without TLS or without authentication.
  insecure: false

# An S3-compatible bucket for tiered storage.
bucket:
  name: ""
  # Such as https://s3.eu-west-1.amazonaws.com.
  endpoint: ""
  region: us-east-1
  # The default is NAMESPACE/RELEASE/.
  prefix: ""
  # A secret whose key `credentials` has the form of ~/.aws/credentials. The nodes reload it when it changes.
  secret: ""

# The pods' service account. With a role for it, the bucket needs no secret.
serviceAccount:
  create: false
  # The default is the release's name, if the account is created.
  name: ""
  # Such as eks.amazonaws.com/role-arn, for a web identity.
  annotations: {}

# Sets broker.rack to the zone of the pod's machine, and spreads the pods over the zones. It needs Kubernetes 1.35.
racksFromZones: false

serviceMonitor:
  enabled: false
  # The labels by which your Prometheus selects its monitors.
  labels: {}
  interval: 15s

# A CronJob that runs `rollway cluster backup`, into a volume or into a bucket.
backup:
  # Such as "17 3 * * *". Without it there is no backup.
  schedule: ""
  # An existing PersistentVolumeClaim.
  claim: ""
  # s3://BUCKET/PREFIX, at bucket.endpoint and with the credentials of the nodes.
  url: ""
  # A secret with the key `passphrase`. Without it, the backup of a cluster with users exits with 7.
  passphraseSecret: ""
  options: [--keep-daily=14, --keep-weekly=8]

# A DaemonSet that runs `rollway collect` on every machine. With auth.secret, that needs the key `collect`.
collect:
  enabled: false
  topic: logs
  # The host directories to read.
  folders: [/var/log/pods]
  # Such as [--exclude=kube-system_*, --label=cluster=prod].
  options: []
  # Choose another on machines that also run the unit rollway-collect.
  stateFolder: /var/lib/rollway-collect
  # Added to that of root. With SELinux: {seLinuxOptions: {type: spc_t}}.
  podSecurityContext: {}
  resources:
    requests: {cpu: 20m, memory: 32Mi}
  nodeSelector: {}
  tolerations: [{operator: Exists}]

# How long a terminating pod waits for `rollway cluster may-stop` to succeed.
mayStopWaitSeconds: 1800

# Further keys of server.properties. They override those of the chart.
config: {}

storage:
  size: 10Gi
  className: ""

resources:
  requests: {cpu: 250m, memory: 512Mi}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# The default prefers a machine of its own for each node.
affinity: {}
priorityClassName: ""
# On OpenShift, which assigns the ids itself, set fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
