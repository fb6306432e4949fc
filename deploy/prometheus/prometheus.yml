# Scrapes three Trefoil nodes and two gateways. See docs/operating/monitoring.md.
# Scrape each one directly, never through a load balancer.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: trefoil
    scheme: https
    tls_config:
      ca_file: /etc/trefoil/prometheus/ca.crt
    authorization:
      credentials_file: /etc/trefoil/prometheus/token # of a user with the right "metrics"
    static_configs:
      - targets: ["10.0.0.1:18180", "10.0.0.2:18180", "10.0.0.3:18180"]
        labels:
          cluster: trefoil # the alerts and the dashboard group nodes by it

  # Delete this job if you run no standalone gateways.
  - job_name: trefoil-gateway
    scheme: https
    tls_config:
      ca_file: /etc/trefoil/prometheus/ca.crt
    authorization:
      credentials_file: /etc/trefoil/prometheus/token
    static_configs:
      - targets: ["10.0.0.21:18181", "10.0.0.22:18181"]
        labels:
          cluster: trefoil
