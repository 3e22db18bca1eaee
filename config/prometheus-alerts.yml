# Alerts for clusters of Quokka, of Kafka with Prometheus' JMX exporter, or of both.
# docs/metrics.md explains how to respond to each alert.
groups:
  - name: kafka
    rules:
      - alert: KafkaOfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} partitions have no leader, so their producers and consumers are blocked
      - alert: KafkaNoController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of one"
      - alert: KafkaBrokerDown
        expr: up{job="kafka"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The broker at {{ $labels.instance }} is down or cannot be scraped"
      - alert: KafkaLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} log directories of {{ $labels.instance }} failed"
      - alert: KafkaUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} partitions led by {{ $labels.instance }} are below min.insync.replicas and
            reject produce requests with acks=all
      - alert: KafkaUncleanLeaderElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "An unclean leader election took place, so records may have been lost"
      - alert: KafkaUnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} partitions led by {{ $labels.instance }} have been under-replicated for
            more than ten minutes
      - alert: KafkaUncleanablePartitions
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} partitions of {{ $labels.instance }} cannot be compacted and keep growing
      - alert: KafkaBrokerBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is near its capacity: its request handlers are idle for
            {{ $value | humanizePercentage }} of the time
      - alert: KafkaTooManyOpenFiles
        expr: process_open_fds{job="kafka"} / process_max_fds{job="kafka"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open file limit
