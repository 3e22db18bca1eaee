#!/usr/bin/env bash
# usage: compare-simulations.sh FIRST-LAST SECONDS
#
# Simulates the seeds with the debug build (clang) and the shipped build (g++), and fails if the
# fingerprints of a seed differ. Faults occur for SECONDS. `make compare-simulations` calls it.
set -euo pipefail
cd "$(dirname "$0")/../.."
seeds=$1 seconds=$2

fingerprints() { # variant
  local output
  if ! output=$("build/$1/integration-tests/simulation/simulate" "$seeds" --each \
    --seconds "$seconds"); then
    printf 'The simulation failed in the %s build:\n%s\n' "$1" "$output" >&2
    return 1
  fi
  grep '^seed ' <<< "$output" | sort -k 2n
}

debug=$(fingerprints debug)
shipped=$(fingerprints shipped)
if ! diff <(echo "$debug") <(echo "$shipped"); then
  echo "These seeds run differently in the debug (<) and the shipped (>) build."
  echo "docs/internals/testing.md#simulation explains how to find the cause."
  exit 1
fi
echo "The seeds $seeds give the same runs in the debug and the shipped build."
