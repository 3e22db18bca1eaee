# Configures Prometheus for a local cluster from scripts/cluster-start.sh:
#   prometheus --config.file=config/prometheus.yml
# For brokers on other machines set quokka.admin.host and a password, as
# docs/guides/monitoring.md describes.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - prometheus-alerts.yml
scrape_configs:
  - job_name: kafka
    # Names of metrics as Prometheus' JMX exporter gives them to Kafka's.
    params:
      names: [jmx]
    static_configs:
      - targets: ["localhost:9644", "localhost:9645", "localhost:9646"]
