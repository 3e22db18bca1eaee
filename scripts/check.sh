#!/usr/bin/env bash
# usage: check.sh [--all] [--with-asan] [--no-install]
#        check.sh --long [PART...] [--no-install]
#
# Installs what the tests need, builds the debug variant, and runs the unit and integration tests.
#
#   --all         then adds the unit tests under AddressSanitizer and UBSan, the fuzzers and the
#                 linters, and with the shipped build the simulation, the packages, and a short run
#                 of a mixed cluster with Apache Kafka. It also installs SeaweedFS for the S3 tests,
#                 if there is a micromamba, mamba or conda.
#   --with-asan   is another name for --all.
#   --long        runs instead what CI has no time for. All parts together take hours:
#                   quick-start  the default build from nothing, without ccache, for its duration
#                   batch        compiles each source alone (BATCH=1) in build/unbatched
#                   clang-tidy   checks all new code, also what has passed before
#                   tsan         the unit tests under ThreadSanitizer
#                   guards       switches off each guard, for the unit tests and the simulation
#                   queues       the clients and tools of Kafka 4; the Go client needs Go
#                   mixed        all tests of mixed clusters with Apache Kafka
#                   stores       the tiering tests on MinIO and Ceph; needs micromamba or conda
#                   faults       the fault table; some rows need root
#   --no-install  installs no packages.
#
# The last line is "N passed, N failed, N skipped". The exit status is 0 if nothing failed.
# Otherwise the full output of every step stays in a directory below build/check-logs.
set -euo pipefail
cd "$(dirname "$0")/.."
PROGRAM=check.sh
. scripts/packages.sh

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' scripts/check.sh; }
long_parts=(quick-start batch clang-tidy tsan guards queues mixed stores faults)
install=1 all=0 long=0 parts=()
for argument in "$@"; do
  case $argument in
    --no-install) install=0 ;;
    --all | --with-asan) all=1 ;;
    --long) long=1 ;;
    -h | --help) usage; exit 0 ;;
    *)
      if [ "$long" = 1 ] && printf '%s\n' "${long_parts[@]}" | grep -xF -- "$argument" > /dev/null; then
        parts+=("$argument")
      else
        echo "check.sh: unknown option or part $argument" >&2; usage >&2; exit 2
      fi
      ;;
  esac
done
if [ "$long" = 1 ] && [ "${#parts[@]}" = 0 ]; then parts=("${long_parts[@]}"); fi

if [ "$install" = 1 ]; then
  release=$(debian_release)
  packages="$(build_packages "$release") $(run_packages) $(test_packages "$release")"
  if ((all || long)); then packages+=" $(full_check_packages "$release")"; fi
  if ((long)); then packages+=" $(long_check_packages)"; fi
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
step_timeout=45m
step() {  # name, arguments of make...
  local name=$1 begin=$SECONDS status=0 log passed failed skipped
  local summary='^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$'
  shift
  log=$work/${name//[^A-Za-z]/-}.log
  echo "== $name"
  timeout --foreground --verbose "$step_timeout" make -s -j"$(nproc)" "$@" > "$log" 2>&1 || status=$?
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
  local step_timeout=80m
  (renice -n 19 -p "$BASHPID" > /dev/null && step "$@") > "$work/$1.background" 2>&1 &
  background[$1]=$!
}
end_in_background() {  # name
  wait "${background[$1]}"
  cat "$work/$1.background"
  rm "$work/$1.background"
}

run_tests() {
  if [ "$all" = 1 ]; then export QUOKKA_REQUIRE_PROMETHEUS=1; fi
  step build integration-programs
  begin_in_background "build of unit tests" unit-programs
  if [ "$all" = 1 ]; then
    begin_in_background "shipped build" VARIANT=shipped training-programs simulation-program
  fi
  step "integration tests" integration-test
  end_in_background "build of unit tests"
  step "unit tests" unit-test
}

run_rest_of_ci() {
  step "build of mixed tests" mixed-program
  end_in_background "shipped build"
  # The training runs a cluster, which must not have the lowest priority.
  step "profile-guided build" shipped
  begin_in_background "sanitizer build" VARIANT=asan all unit-programs fuzz-programs
  step "mixed cluster" short-mixed-test
  step packages install-test
  step simulation VARIANT=shipped simulation SEEDS=1-250
  step "simulation of links" VARIANT=shipped simulation LINKS=1 SEEDS=1-40
  step "simulation, both compilers" compare-simulations SEEDS=1-12
  end_in_background "sanitizer build"
  # The next steps often leave a CPU idle.
  begin_in_background linters tidy LINTERS=required
  step "unit tests, ASan and UBSan" asan
  step fuzzers fuzz
  end_in_background linters
}

run_long_part() {
  local step_timeout=8h
  case $1 in
    quick-start) step "quick start's build" --always-make VARIANT=release WERROR=0 CCACHE= all ;;
    batch)
      step "each source alone" BATCH=1 OUT=build/unbatched \
        unit-programs integration-programs mixed-program simulation-program
      ;;
    clang-tidy) step "clang-tidy, all new code" clang-tidy-all ;;
    tsan) step "unit tests, TSan" tsan ;;
    guards)
      step "broken guards" broken-guards
      step "broken guards, simulation" broken-guards GUARDS=--simulation
      ;;
    queues) step "clients of Kafka 4" VARIANT=shipped queue-test ;;
    mixed) step "mixed clusters" mixed-test ;;
    stores)
      step MinIO real-stores-test STORES=minio
      step Ceph real-stores-test STORES=ceph
      ;;
    # The load needs an optimized harness, which is kept free of warnings only for clang.
    faults) step "fault table" VARIANT=shipped WERROR=0 faults ;;
  esac
}

export VARIANT=debug
if ((all || !long)); then run_tests; fi
if ((all)); then run_rest_of_ci; fi
for part in "${parts[@]}"; do run_long_part "$part"; done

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
