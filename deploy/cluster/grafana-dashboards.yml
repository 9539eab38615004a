apiVersion: 1
providers:
  - {name: Rollway, type: file, options: {path: /etc/grafana/dashboards}}
