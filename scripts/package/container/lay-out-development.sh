#!/usr/bin/env bash
# usage: lay-out-development.sh [ROOT]
#
# Turns the result of lay-out-image.sh into the development image.
set -euo pipefail
root=${1:-}
parts=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

# The scripts of Testcontainers write to these directories, as any user.
install -d -m 777 "$root"/{home/quokka,var/lib/zookeeper/{data,log},etc/confluent/docker} \
  "$root/tmp/kraft-combined-logs"
install -m 777 "$parts/configure.sh" "$root/etc/confluent/docker/configure"
: > "$root/etc/quokka-development"
