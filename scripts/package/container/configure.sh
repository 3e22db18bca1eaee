#!/usr/bin/env bash
# This is /etc/confluent/docker/configure of the development image. Testcontainers appends a call
# of `kafka-storage format`. Nothing needs formatting, but the entry point creates its SCRAM users.
kafka-storage() {
  local argument previous=""
  [ "${1:-}" = format ] || { command kafka-storage "$@"; return; }
  for argument in "$@"; do
    if [[ $previous =~ ^(--add-scram|-S)$ || $argument == --add-scram=* ]]; then
      (umask 077 && echo "${argument#--add-scram=}" \
        >> "${QUOKKA_CONTAINER_ROOT:-}/dev/shm/quokka-scram-users") || exit
    fi
    previous=$argument
  done
}
