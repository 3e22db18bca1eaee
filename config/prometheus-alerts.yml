# Alerts for clusters of Quokka, of Kafka with Prometheus' JMX exporter, or of both.
# Each cluster is one scrape job. If yours is not named "kafka", replace job="kafka" below.
# docs/guides/monitoring.md explains how to respond to each alert.
groups:
  - name: kafka
    rules:
      # Only the controller counts offline partitions, and all other brokers report 0. This series
      # keeps the last count while there is no controller, so that the alert does not resolve then.
      - record: job:offline_partitions:last_known
        expr: >-
          max by (job) (
            kafka_controller_kafkacontroller_offlinepartitionscount
            and on (job, instance) kafka_controller_kafkacontroller_activecontrollercount == 1
          )
          or (job:offline_partitions:last_known and on (job) up)
      - alert: KafkaOfflinePartitions
        expr: job:offline_partitions:last_known > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            Partitions without a leader: {{ $value }}. Their producers and consumers are blocked
      # A sum of no series is empty, not 0. The second line applies if no broker can be scraped, and
      # the third if service discovery finds none.
      - alert: KafkaNoController
        expr: >-
          (sum by (job) (kafka_controller_kafkacontroller_activecontrollercount)
          or 0 * max by (job) (up{job="kafka"})
          or on () vector(0)) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Prometheus sees {{ $value }} active controllers instead of one, so partitions may lose
            their leader unnoticed and not get a new one
      - alert: KafkaBrokerDown
        expr: up{job="kafka"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The broker at {{ $labels.instance }} is down or cannot be scraped"
      # Compares the brokers that respond to scrapes with those that the controller knows.
      - alert: KafkaBrokerNotRegistered
        expr: >-
          count by (job) (kafka_server_replicamanager_partitioncount)
          - max by (job) (
            kafka_controller_kafkacontroller_activebrokercount
            and on (job, instance) kafka_controller_kafkacontroller_activecontrollercount == 1
          ) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            Brokers that run but are not registered in ZooKeeper: {{ $value }}. They cannot lead
            partitions or stay in sync
      # Only Quokka has this metric. The reports about a broker that has crashed end with its
      # ZooKeeper session, so this fires for network faults and for disks that hang.
      - alert: KafkaBrokerSuspected
        expr: sum by (job, suspect, evidence) (kafka_server_failover_reported) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Broker {{ $labels.suspect }} is registered, but reported as failed. Evidence:
            {{ $labels.evidence }}. Witnesses: {{ $value }}. `quokka explain` shows the effects
      - alert: KafkaLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "Failed log directories of {{ $labels.instance }}: {{ $value }}"
      # Only Quokka has the metrics of these two alerts.
      - alert: KafkaLogDirectoryFull
        expr: kafka_log_logmanager_logdirectoryfull > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.logDirectory }} of {{ $labels.instance }} is full and rejects records.
            `quokka explain` shows the largest topics
      - alert: KafkaLogDirectoryFilling
        expr: >-
          (kafka_log_logmanager_logdirectorysecondsuntilfull < 6 * 3600
          or (kafka_log_logmanager_logdirectorysecondsuntilfull
          and kafka_log_logmanager_logdirectorynearlyfull > 0))
          unless kafka_log_logmanager_logdirectoryfull > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.logDirectory }} of {{ $labels.instance }}
            {{ if lt $value 2592000.0 }}will be full in {{ $value | humanizeDuration }}
            {{- else }}is nearly full{{ end }}.
            {{- $growth := "kafka_log_logmanager_logdirectorygrowthrate" }}
            {{- $selector := "instance=%q,logDirectory=%q" }}
            {{- $own := printf $selector $labels.instance $labels.logDirectory }}
            {{- range printf "sort_desc(%s{%s})" $growth $own | query }}
            {{ .Labels.topic }} grows by {{ .Value | humanize1024 }}B/s.
            {{- end }}
      - alert: KafkaUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Partitions below min.insync.replicas with their leader on {{ $labels.instance }}:
            {{ $value }}. They reject produce requests with acks=all
      # A broker that becomes the controller as it starts may elect leaders before its first scrape.
      # increase() misses those, so any count above 0 fires during a broker's first hour.
      - alert: KafkaUncleanLeaderElection
        expr: >-
          increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
          or (kafka_controller_controllerstats_uncleanleaderelections_total > 0
          and on (job, instance) time() - process_start_time_seconds < 3600)
        labels: {severity: critical}
        annotations:
          summary: >-
            The controller at {{ $labels.instance }} elected a leader that was not in sync, so
            records may have been lost
      # Only Quokka has this metric.
      - alert: KafkaRestoreUnconfirmed
        expr: max by (job) (kafka_server_kafkaserver_unconfirmedrestore) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            ZooKeeper was restored, so nothing is deleted and the disks fill up until you run
            `quokka confirm-restore`
      - alert: KafkaUnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Under-replicated partitions with their leader on {{ $labels.instance }}: {{ $value }}.
            A follower is down or lagging
      # Only Quokka has the balancer's metrics. They are 0 on all brokers but the controller.
      - alert: KafkaBalancerMoveStalled
        expr: max by (job) (kafka_controller_balancer_movesstalled) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Moves of the balancer that make no progress: {{ $value }}. `quokka balance --status`
            shows the causes
      - alert: KafkaBalancerBlocked
        expr: >-
          max by (job) (
            kafka_controller_balancer_partitionsblocked
            + kafka_controller_balancer_automaticrepairstopped
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The balancer cannot move partitions that must move, or has stopped automatic repair.
            `quokka balance --status` shows the causes
      # Only Quokka has the metrics of these two alerts. An age of 0 means that the backlog consists
      # of transaction markers.
      - alert: KafkaShareGroupStalled
        expr: >-
          max by (job, group, topic) (kafka_sharegroup_backlog) > 0
          unless max by (job, group, topic) (changes(kafka_sharegroup_start_offsets[5m])) > 0
          unless max by (job, group, topic) (kafka_sharegroup_backlog_seconds) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The share group {{ $labels.group }} makes no progress in {{ $labels.topic }}. Its
            backlog is {{ $value }}. `quokka explain` with --group shows the cause
      - alert: KafkaDeadLettersFail
        expr: sum by (job, group) (kafka_server_sharepartitionmetrics_faileddeadletters) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Dead letters of the share group {{ $labels.group }} that cannot be written:
            {{ $value }}. `quokka explain` shows the cause
      # Only Quokka has the metrics of the following alerts about tiered storage.
      - alert: KafkaRemoteBacklogFillsDisk
        expr: kafka_log_remote_remotelogmanager_secondsuntildiskfull < 6 * 3600
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Uploads are behind, and {{ $labels.logDirectory }} of {{ $labels.instance }} will be
            full in {{ $value | humanizeDuration }}
      - alert: KafkaRemoteStoreUnavailable
        expr: kafka_log_remote_remotelogmanager_storeavailable == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} cannot use remote storage. `quokka explain` shows the cause
      - alert: KafkaRemoteStoreFull
        expr: kafka_log_remote_remotelogmanager_storefull == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            Remote storage has no room for the uploads of {{ $labels.instance }}
      - alert: KafkaRemoteUploadsBehind
        expr: >-
          max by (job, topic) (kafka_server_brokertopicmetrics_remotecopylagseconds{topic!=""})
          > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The uploads of {{ $labels.topic }} are {{ $value | humanizeDuration }} behind
      - alert: KafkaRemotePartitionsFail
        expr: >-
          kafka_log_remote_remotelogmanager_failingpartitions > 0
          and kafka_log_remote_remotelogmanager_storeavailable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Partitions on {{ $labels.instance }} whose tiered storage fails: {{ $value }}
      - alert: KafkaRemoteConflict
        expr: kafka_log_remote_remotelogmanager_conflictingpartitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Partitions on {{ $labels.instance }} whose tiering waits for an operator: {{ $value }}
      - alert: KafkaRemoteRecordsSetAside
        expr: >-
          sum by (job) (kafka_log_remote_remotelogmanager_partitionswithsetasiderecords) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            Partitions whose remote records have left the log without a request: {{ $value }}
      - alert: KafkaRemoteTopicDeletionFails
        expr: kafka_log_remote_remotelogmanager_topicdeletionfails > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} cannot delete the objects of a deleted topic
      # Only Quokka has the metrics of these three alerts. They fire once for each link, because a
      # lost source affects all its topics.
      - alert: KafkaMirrorStopped
        expr: sum by (job, link) (kafka_server_link_stoppedpartitions) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Partitions of link {{ $labels.link }} that have stopped mirroring: {{ $value }}.
            `quokka explain` shows the cause
      - alert: KafkaLinkSplit
        expr: max by (job, link) (kafka_server_link_splittopics) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Promoted topics of link {{ $labels.link }} whose source still takes writes:
            {{ $value }}. `quokka explain` shows how to stop them
      - alert: KafkaLinkUnprotected
        expr: max by (job, link) (kafka_server_link_protected) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Link {{ $labels.link }} is not protected, so a failover may be incomplete.
            `quokka link status` shows the cause
      # The lag also grows while the source cannot be reached.
      - alert: KafkaMirrorBehind
        expr: >-
          max by (job, link) (
            kafka_server_link_lagseconds
            unless kafka_server_link_paused == 1
            unless kafka_server_link_stoppedpartitions > 0
          ) > 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Link {{ $labels.link }} is {{ $value | humanizeDuration }} behind its source.
            `quokka link status` shows the topics
      # The threshold must be above the --sync-interval-ms of every link.
      - alert: KafkaLinkSyncFails
        expr: max by (job, link, sync) (kafka_server_link_syncageseconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Link {{ $labels.link }} has not copied {{ $labels.sync }} for
            {{ $value | humanizeDuration }}. `quokka link status` shows the cause
      - alert: KafkaUncleanablePartitions
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Partitions in {{ $labels.logDirectory }} of {{ $labels.instance }} that cannot be
            compacted and keep growing: {{ $value }}
      - alert: KafkaBrokerBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is near its capacity: its request handlers are idle for
            {{ $value | humanizePercentage }} of the time
      # Only Quokka has this metric. The threshold is two weeks.
      - alert: KafkaCertificateExpiring
        expr: kafka_server_certificates_seconds_to_expiry < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: >-
            The certificate for {{ $labels.of }} on {{ $labels.instance }} has
            {{ $value | humanizeDuration }} of validity left
      # Quokka reserves up to a quarter of the limit for logs, and rejects connections instead of
      # using it. The threshold must therefore stay below 0.75.
      - alert: KafkaTooManyOpenFiles
        expr: process_open_fds{job="kafka"} / process_max_fds{job="kafka"} > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open file limit
