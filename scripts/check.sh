#!/usr/bin/env bash
# usage: check.sh [--all] [--with-asan] [--no-install]
#
# Installs what the tests need, builds the debug variant, and runs the unit and integration tests.
#
#   --all         then adds the unit tests under AddressSanitizer and UBSan, the fuzzers and the
#                 linters, and with the release build the simulation, the packages, and a short run
#                 of a mixed cluster with Apache Kafka. It also installs SeaweedFS for the S3 tests,
#                 if there is a micromamba, mamba or conda.
#   --with-asan   is another name for --all.
#   --no-install  installs no packages.
#
# The last line is "N passed, N failed, N skipped". The exit status is 0 if nothing failed.
# Otherwise the full output of every step stays in a directory below build/check-logs.
set -euo pipefail
cd "$(dirname "$0")/.."
PROGRAM=check.sh
. scripts/packages.sh

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' scripts/check.sh; }
install=1 all=0
for argument in "$@"; do
  case $argument in
    --no-install) install=0 ;;
    --all | --with-asan) all=1 ;;
    -h | --help) usage; exit 0 ;;
    *) echo "check.sh: unknown option $argument" >&2; usage >&2; exit 2 ;;
  esac
done

if [ "$install" = 1 ]; then
  release=$(debian_release)
  packages="$(build_packages "$release") $(run_packages) $(test_packages "$release")"
  if [ "$all" = 1 ]; then packages+=" $(full_check_packages "$release")"; fi
  # shellcheck disable=SC2086
  install_packages $packages
  unpack_prometheus
  if [ "$all" = 1 ]; then
    install_python_tools
    install_seaweedfs
  fi
fi

export WERROR=1 FUZZ_SECONDS=${FUZZ_SECONDS:-20}
mkdir -p build/check-logs
work=$(mktemp -d "$PWD/build/check-logs/$(date +%Y%m%d-%H%M%S)-XXX")

# Runs make and records the counts of its summary line. A step without such a line counts as one
# test. The timeout ends a step that hangs outside a test; each test has a shorter one.
step() {  # name, arguments of make...
  local name=$1 begin=$SECONDS status=0 log passed failed skipped
  local summary='^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$'
  shift
  log=$work/${name//[^A-Za-z]/-}.log
  echo "== $name"
  timeout --foreground --verbose 45m make -s -j"$(nproc)" "$@" > "$log" 2>&1 || status=$?
  grep -vE "^(c\+\+|link) |$summary" "$log" | tail -n 400 || true
  read -r passed failed skipped <<< "$(sed -nE "s/$summary/\1 \2 \4/p" "$log" | tail -n 1)"
  if [ "$status" -ne 0 ] && [ "${failed:-0}" -eq 0 ]; then failed=1; fi
  if [ "${failed:-0}" -ne 0 ]; then echo "The full output of this step is in $log"; fi
  echo "${passed:-$((status == 0))} ${failed:-0} ${skipped:-0} $((SECONDS - begin)) $name" \
    >> "$work/results"
}

# Tests with real clusters mostly wait, so compilers use the idle CPU at the lowest priority.
declare -A background
begin_in_background() {  # arguments of step...
  (renice -n 19 -p "$BASHPID" > /dev/null && step "$@") > "$work/$1.background" 2>&1 &
  background[$1]=$!
}
end_in_background() {  # name
  wait "${background[$1]}"
  cat "$work/$1.background"
  rm "$work/$1.background"
}

# Both forms of the command begin with these steps.
export VARIANT=debug
if [ "$all" = 1 ]; then export QUOKKA_REQUIRE_PROMETHEUS=1; fi
step build integration-programs
begin_in_background "build of unit tests" unit-programs
if [ "$all" = 1 ]; then
  begin_in_background "release build" VARIANT=release all simulation-program
fi
step "integration tests" integration-test
end_in_background "build of unit tests"
step "unit tests" unit-test

if [ "$all" = 1 ]; then
  step "build of mixed tests" mixed-program
  end_in_background "release build"
  begin_in_background "sanitizer build" VARIANT=asan all unit-programs fuzz-programs
  # The test program of the debug build starts the brokers of the release build.
  step "mixed cluster" short-mixed-test QUOKKA_BIN="$PWD/build/release"
  export VARIANT=release
  step packages install-test
  step simulation simulation SEEDS=1-250
  step "simulation, both compilers" compare-simulations SEEDS=1-12
  end_in_background "sanitizer build"
  # The next steps often leave a CPU idle.
  begin_in_background linters tidy LINTERS=required
  step "unit tests, ASan and UBSan" asan
  step fuzzers fuzz
  end_in_background linters
fi

echo
awk -v seconds="$SECONDS" -v logs="$work" '
  {
    name = $0
    sub(/^([0-9]+ )+/, "", name)
    printf "%-28s %5d passed %3d failed %3d skipped %5d s\n", name, $1, $2, $3, $4
    passed += $1; failed += $2; skipped += $3
  }
  END {
    printf "The check took %d min %d s.\n", seconds / 60, seconds % 60
    if (failed > 0) printf "The full output of every step is in %s\n", logs
    printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
    exit failed > 0
  }' "$work/results"
rm -r "$work"
