#!/usr/bin/env bash
# usage: arm64-first-record.sh ARCHIVE
#
# Starts a broker of the arm64 archive under qemu-user. librdkafka writes a record with each
# compression codec, and the archive's console consumer reads them.
set -euo pipefail
work=$(mktemp -d)
trap '"$work/bin/cluster-stop.sh" --dir "$work/cluster" --kill; rm -rf "$work"' EXIT
tar -xzf "$1" --strip-components=1 -C "$work"
root=$(realpath "$(dirname "$0")/../../build/arm64-root")

export QUOKKA_BIN=$work/emulated
mkdir "$QUOKKA_BIN"
for program in quokka-broker quokka-tools; do
  printf '#!/bin/bash\nexec qemu-aarch64 -cpu neoverse-n1 -L %q %q "$@"\n' "$root" \
    "$work/bin/$program" > "$QUOKKA_BIN/$program"
  chmod +x "$QUOKKA_BIN/$program"
done

port=$((12000 + $$ % 6000)) codecs="none gzip snappy lz4 zstd"
"$work/bin/cluster-start.sh" --dir "$work/cluster" --brokers 1 --zookeepers 1 \
  --broker-port $port --zookeeper-port $((port + 1000))
for codec in $codecs; do
  # librdkafka does not compress a record that would not shrink.
  printf '%-500s\n' "$codec" | kcat -P -b "127.0.0.1:$port" -t first -z "$codec"
done
records=$("$work/bin/kafka-console-consumer.sh" --bootstrap-server "127.0.0.1:$port" \
  --topic first --from-beginning --max-messages 5 --timeout-ms 60000 | xargs)
[ "$records" = "$codecs" ] || { echo "Wrote $codecs, but read: $records" >&2; exit 1; }
