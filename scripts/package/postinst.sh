#!/usr/bin/env bash
# dpkg runs this after unpacking the files. It creates the system user, and restarts running
# brokers after an upgrade.
set -euo pipefail
previous_version=${2:-}
[ "${1:-}" = configure ] || exit 0

if ! getent passwd quokka > /dev/null; then
  adduser --system --group --quiet --home /var/lib/quokka --gecos "Quokka broker" quokka
  chmod 750 /var/lib/quokka
fi
if [ -z "$previous_version" ]; then
  # Passwords may be written into this file.
  chgrp quokka /etc/quokka/server.properties
  chmod 640 /etc/quokka/server.properties
  echo "Quokka is not started yet: set broker.id and zookeeper.connect in" \
    "/etc/quokka/server.properties, then: systemctl enable --now quokka"
fi

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# If a broker cannot be restarted now, broker-restart.sh reports that. It is no reason to leave the
# package half installed.
if [ -n "$previous_version" ]; then /usr/share/quokka/scripts/broker-restart.sh || true; fi
