#!/usr/bin/env bash
# usage: install-image.sh runtime | development
#
# Installs the packages and the user of a stage of the Dockerfile.
set -euo pipefail

install_packages() {
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
  rm -rf /var/lib/apt/lists/*
}

case ${1:-} in
  runtime)
    # The broker loads libcurl for S3 and OIDC, and libgssapi for Kerberos. Health checks and
    # *_COMMAND variables in existing Compose files use curl, nc, route and pgrep.
    install_packages ca-certificates libcurl4 libgssapi-krb5-2 curl netcat-openbsd net-tools procps
    # 999 owns the volumes of earlier releases.
    groupadd --system --gid 999 quokka
    useradd --system --uid 999 --gid 999 --home-dir /var/lib/quokka quokka
    ;;
  development)
    # Java's package needs this directory, which Debian's slim image may lack.
    mkdir -p /usr/share/man/man1
    install_packages default-jre-headless
    # Testcontainers starts sh, and dash drops variables with a hyphen, as in SCRAM-SHA-512.
    ln -sf bash /bin/sh
    ;;
  *) sed -n '2s/^# //p' "$0" >&2; exit 2 ;;
esac
