#!/usr/bin/env bash
# usage: check-symbol-versions.sh FILE...
#
# Fails if a program or library needs newer system libraries than RHEL 9 and Amazon Linux 2023
# have: glibc 2.34, and the libgcc_s of GCC 11.
set -euo pipefail
declare -A newest=([GLIBC]=2.34 [GCC]=11.0)
status=0
for file in "$@"; do
  needs=$(LC_ALL=C readelf --wide --version-info "$file" |
    sed -nE 's/.* Name: ((GLIBC|GCC)_[^ ]+) +Flags.*/\1/p')
  for need in $needs; do
    # A name without a number, such as GLIBC_ABI_DT_RELR, sorts after all versions.
    if printf '%s\n' "${need#*_}" "${newest[${need%%_*}]}" | sort -C -V; then continue; fi
    symbols=$(readelf --wide --dyn-syms "$file" | sed -nE "s/.* ([^ ]+)@$need .*/\1/p" | xargs)
    echo "${file##*/} needs $need, which RHEL 9 lacks${symbols:+: $symbols}" >&2
    status=1
  done
done
exit $status
