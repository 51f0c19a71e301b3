# Scrapes a cluster with TLS and tokens: docs/monitoring.md. Paths are relative to this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  # One job for each cluster. The rules expect its name to begin with raftkv.
  - job_name: raftkv
    scheme: https
    tls_config:
      ca_file: ca.crt
      # With --tls-mode mutual, from `raftkv certs own --client prometheus`:
      # cert_file: prometheus.crt
      # key_file: prometheus.key
    authorization:
      # A token with the right "metrics".
      credentials_file: prometheus.token
    static_configs:
      - targets: ["10.0.0.1:8001", "10.0.0.2:8001", "10.0.0.3:8001"]
