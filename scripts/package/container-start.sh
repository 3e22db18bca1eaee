#!/usr/bin/env bash
# usage: container-start.sh [OPTION]... | COMMAND [ARGUMENT]...
#
# The entry point of the container. It runs the broker, or a command such as kafka-topics.sh.
# Environment variables set configs as in other Kafka images: KAFKA_ZOOKEEPER_CONNECT=zk:2181 sets
# zookeeper.connect. In their names "_" stands for ".", "__" for "_" and "___" for "-".
set -euo pipefail
case ${1:-} in
  "" | -*) ;;
  *) exec "$@" ;;
esac

overrides=()
while IFS= read -r name; do
  case $name in
    # These variables are for Java or for scripts, and are not broker configs.
    *_OPTS | KAFKA_HOME | KAFKA_VERSION | KAFKA_DEBUG | KAFKA_LOG4J_* | KAFKA_JMX_*) continue ;;
  esac
  key=${name#KAFKA_}
  key=${key,,}
  key=${key//___/-}
  key=${key//__/$'\n'}
  key=${key//_/.}
  key=${key//$'\n'/_}
  # Every user of the machine can read the arguments, so they name the variables instead of their
  # values. The broker id is the exception, because kafka-server-stop.sh looks for it there.
  case $key in
    broker.id | node.id) overrides+=(--override "$key=${!name}") ;;
    *) overrides+=(--override-from-env "$key=$name") ;;
  esac
done < <(compgen -e KAFKA_ | sort)
exec quokka-broker /opt/quokka/config/server.properties "${overrides[@]}" "$@"
