# The Prometheus of compose.yaml.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [rollway-alerts.yml]

scrape_configs:
  - job_name: rollway
    params: {detail: [partition]}
    static_configs:
      - targets: ['rollway-0:9644', 'rollway-1:9644', 'rollway-2:9644']
