#!/usr/bin/env bash
# usage: copy-libstdcxx.sh COMPILER DIRECTORY
#
# Called by `make install`. Copies COMPILER's libstdc++ to DIRECTORY, without its search path.
set -euo pipefail
PROGRAM="make install"
# shellcheck source=scripts/packages.sh
. "$(dirname "$0")/../packages.sh"
# With the name libstdc++.so.6, g++ can find the older library of the system first.
library=$($1 -print-file-name=libstdc++.so) copy=$2/libstdc++.so.6
dynamic_section=$(LC_ALL=C readelf --dynamic "$library")
install -d "$2"
trap 'rm -f "$copy.new"' EXIT
install -m 644 --strip --strip-program="${BINUTILS_PREFIX:-}strip" "$library" "$copy.new"
# The search path of conda-forge's build can lead out of the installation, to a directory such as
# /tmp where other users could put a library.
if grep -qE '\((RPATH|RUNPATH)\)' <<< "$dynamic_section"; then
  has_program patchelf ||
    fail "patchelf must remove the search path from libstdc++: apt-get install patchelf"
  patchelf --remove-rpath "$copy.new"
fi
mv "$copy.new" "$copy"
