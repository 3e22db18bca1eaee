#!/usr/bin/env bash
# usage: split-symbols.sh DIRECTORY PROGRAM...
#
# Strips the programs, and keeps their symbols and line tables in DIRECTORY/.build-id, where gdb and
# resolve-crash.sh find them by the build id.
set -euo pipefail
directory=$1
shift
for program in "$@"; do
  id=$(LC_ALL=C readelf --notes "$program" | sed -n 's/.*Build ID: //p')
  if [ -z "$id" ]; then
    echo "split-symbols.sh: $program has no build id: link it with --build-id" >&2
    exit 1
  fi
  symbols=$directory/.build-id/${id:0:2}/${id:2}.debug
  mkdir -p "${symbols%/*}"
  "${BINUTILS_PREFIX:-}objcopy" --only-keep-debug "$program" "$symbols"
  chmod 644 "$symbols"
  "${BINUTILS_PREFIX:-}strip" --strip-unneeded "$program"
done
