#!/usr/bin/env bash
# dpkg runs this before removing the files. During an upgrade the brokers keep running, and
# postinst restarts them.
set -euo pipefail
if [ "${1:-}" = remove ] && [ -d /run/systemd/system ]; then
  systemctl stop quokka.service 'quokka@*.service'
fi
