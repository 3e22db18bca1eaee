#!/usr/bin/env bash
# usage: unpack-for-image.sh ARCHIVE DIRECTORY
#
# Unpacks the archive into DIRECTORY/quokka, and adds the entry point. ZooKeeper goes into
# DIRECTORY/zookeeper, because only the development image has it.
set -euo pipefail
shared=$2/quokka/share/quokka
mkdir -p "$shared/scripts/package"
tar -xzf "$1" --strip-components=1 -C "$2/quokka"
cp -r "$(dirname "$0")"/{container,container-start.sh} "$shared/scripts/package"
chmod -R a+rX "$2/quokka"
mv "$shared/zookeeper" "$2/zookeeper"
