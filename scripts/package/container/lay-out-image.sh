#!/usr/bin/env bash
# usage: lay-out-image.sh [ROOT]
#
# Creates the paths that Compose files for other Kafka images use: start commands, tools, configs
# and data directories. The Dockerfile runs it after it has unpacked the archive in /opt/quokka.
set -euo pipefail
root=${1:-}
parts=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

link() {  # target, paths in the image...
  local path target=$1
  shift
  for path in "$@"; do
    mkdir -p "$root${path%/*}/"
    ln -sfn "$target" "$root$path"
  done
}

# A new volume gets the permissions of its mount point, and the container may run as any user.
for directory in /var/lib/quokka /var/lib/kafka{,/data} /bitnami{,/kafka,/kafka/data} /kafka \
  /tmp/kafka-logs /opt/quokka/logs /opt/kafka/config /opt/bitnami/kafka/config; do
  mkdir -p "$root$directory"
  chmod 777 "$root$directory"
done
mkdir -p "$root"/{etc/kafka/secrets,mnt/shared/config,opt/quokka/config}
for directory in /opt/quokka/config /opt/kafka/config /opt/bitnami/kafka/config /etc/kafka; do
  install -m 644 "$parts/server.properties" "$root$directory"
done
# Init scripts append to these files.
chmod 666 "$root"/opt/{,bitnami/}kafka/config/server.properties

link "${parts%/*}/container-start.sh" /usr/local/bin/container-start.sh /usr/bin/start-kafka.sh \
  /etc/confluent/docker/{run,launch} /etc/kafka/docker/{run,launch} \
  /opt/bitnami/scripts/kafka/{entrypoint,run}.sh /entrypoint.sh /run.sh
# The entry point does the work of these steps. The scripts of Testcontainers overwrite them.
for step in configure ensure; do
  install -m 777 <(echo '#!/bin/sh') "$root/etc/confluent/docker/$step"
done
: > "$root/etc/confluent/docker/bash-config"

link "$parts/health-check.sh" /usr/local/bin/health-check.sh
link "$parts/cub.sh" /usr/local/bin/cub
link "$root/opt/quokka/bin" /opt/kafka/bin /opt/bitnami/kafka/bin
for tool in "$root"/opt/quokka/bin/{kafka,zookeeper}-*; do
  if [ -e "$tool" ]; then link "$tool" "/usr/bin/${tool##*/}"; fi
done
