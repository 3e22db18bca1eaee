#!/usr/bin/env bash
# dpkg runs this after removing the files. It never deletes the brokers' data.
set -euo pipefail
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
[ "${1:-}" = purge ] || exit 0
rm -f /etc/systemd/system/multi-user.target.wants/quokka{,@*}.service
rm -rf /var/log/quokka
echo "The data of the brokers is left in /var/lib/quokka and in other directories that" \
  "log.dirs named, and so is the user quokka."
echo "To delete them: rm -r /var/lib/quokka; deluser --system quokka"
