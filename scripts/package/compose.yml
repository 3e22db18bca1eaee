# A cluster of three brokers and one ZooKeeper server, for development:
#
#   docker compose -f scripts/package/compose.yml up --build --wait
#
# Clients on this machine connect to localhost:9092, 9093 or 9094. Other services of this file
# connect to broker-1:19092. The listeners have no authentication, so only localhost is published.
# The dashboards are at http://localhost:9644, 9645 and 9646.
name: quokka

x-broker: &broker
  build:
    context: ../..
    dockerfile: scripts/package/Dockerfile
    # Profile-guided optimization would add five minutes to the build.
    args: {PGO: "0"}
  depends_on: [zookeeper]
  restart: unless-stopped
  # A controlled shutdown moves leaderships and flushes the logs.
  stop_grace_period: 10m

x-configs: &configs
  KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_QUOKKA_ADMIN_HOST: 0.0.0.0
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3

services:
  zookeeper:
    image: zookeeper:3.9
    restart: unless-stopped
    volumes: ["zookeeper-data:/data", "zookeeper-log:/datalog"]

  broker-1:
    <<: *broker
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9644:9644"]
    volumes: ["broker-1:/var/lib/quokka"]
    environment:
      <<: *configs
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-1:19092,HOST://localhost:9092

  broker-2:
    <<: *broker
    ports: ["127.0.0.1:9093:9093", "127.0.0.1:9645:9644"]
    volumes: ["broker-2:/var/lib/quokka"]
    environment:
      <<: *configs
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-2:19092,HOST://localhost:9093

  broker-3:
    <<: *broker
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:9646:9644"]
    volumes: ["broker-3:/var/lib/quokka"]
    environment:
      <<: *configs
      KAFKA_BROKER_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-3:19092,HOST://localhost:9094

volumes:
  zookeeper-data:
  zookeeper-log:
  broker-1:
  broker-2:
  broker-3:
