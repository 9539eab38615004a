apiVersion: 1
datasources:
  - {name: Prometheus, uid: prometheus, type: prometheus, access: proxy, url: 'http://prometheus:9090', isDefault: true}
  # Any node answers for the whole cluster.
  - {name: Rollway, uid: rollway, type: loki, access: proxy, url: 'http://rollway-0:9644'}
