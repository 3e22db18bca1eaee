#!/usr/bin/env bash
# usage: check.sh [--all] [--with-asan] [--no-install]
#        check.sh --extras [PART...] [--no-install]
#        check.sh --long [PART...] [--no-install]
#
# Installs what the tests need, builds the debug variant, and runs the unit and integration tests.
#
#   --extras      runs instead the rest of CI, or some of its parts:
#                   linters      the structure rules, formatters and linters
#                   sanitizers   the unit tests under AddressSanitizer and UBSan, and the fuzzers
#                   clusters     short runs of the simulation, of `make install` and of a mixed
#                                cluster with Apache Kafka; with micromamba or conda, the S3 tests
#   --all         runs the tests and then the extras.
#   --with-asan   is another name for --all.
#   --long        runs instead what CI has no time for. All parts together take hours:
#                   packages     the shipped build with g++ and a profile, and its packages
#                   bare-systems the archive and both images on a bare Debian and on glibc 2.34;
#                                needs root, and micromamba or conda
#                   arm64        cross-compiles; the unit tests and the archive under qemu-user;
#                                needs micromamba or conda
#                   simulation   more seeds with the shipped build, compared with clang's runs
#                   quick-start  the default build from nothing, without ccache, for its duration
#                   batch        compiles each source alone (BATCH=1) in build/unbatched
#                   clang-tidy   checks all new code, also what has passed before
#                   tsan         the unit tests under ThreadSanitizer
#                   guards       switches off each guard, for the unit tests and the simulation
#                   queues       the clients and tools of Kafka 4; the Go client needs Go
#                   mixed        all tests of mixed clusters with Apache Kafka
#                   upgrade      a rolling upgrade from release 0.4.0, which it builds
#                   runbook      the restore of ZooKeeper, with a minute between its steps
#                   stores       the tiering tests on MinIO and Ceph; needs micromamba or conda
#                   faults       the fault table; needs root, and fails if a row cannot run
#   --continue    reports the results of the previous run together with those of this one.
#   --no-install  installs no packages.
#
# The last line is "N passed, N failed, N skipped", and counts each test once. The exit status is 0
# if nothing failed. build/check-logs/latest keeps the output of every step, and in report.txt the
# slowest steps and tests.
set -euo pipefail
cd "$(dirname "$0")/.."
PROGRAM=check.sh
. scripts/packages.sh

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' scripts/check.sh; }
is_among() { [[ " ${*:2} " == *" $1 "* ]]; }
all_extras=(linters sanitizers clusters)
all_long_parts=(packages simulation quick-start batch clang-tidy tsan guards queues mixed stores
  upgrade runbook faults bare-systems arm64)
install=1 all=0 has_extras=0 long=0 continues=0 extras=() long_parts=()
for argument in "$@"; do
  case $argument in
    --no-install) install=0 ;;
    --all | --with-asan) all=1 has_extras=1 ;;
    --extras) has_extras=1 ;;
    --long) long=1 ;;
    --continue) continues=1 ;;
    -h | --help) usage; exit 0 ;;
    *)
      if ((has_extras)) && is_among "$argument" "${all_extras[@]}"; then
        extras+=("$argument")
      elif ((long)) && is_among "$argument" "${all_long_parts[@]}"; then
        long_parts+=("$argument")
      else
        echo "check.sh: unknown option or part $argument" >&2; usage >&2; exit 2
      fi
      ;;
  esac
done
if ((has_extras && ${#extras[@]} == 0)); then extras=("${all_extras[@]}"); fi
if ((long && ${#long_parts[@]} == 0)); then long_parts=("${all_long_parts[@]}"); fi
has_tests=$((all || !(has_extras || long)))
has_extra() { is_among "$1" "${extras[@]}"; }

if ((install)); then
  provide python_needs
  provide compiler_needs quick_compiler_needs
  provide library_needs run_needs test_needs
  if ((has_tests)); then unpack_prometheus; fi
  for part in "${extras[@]}" "${long_parts[@]}"; do
    case $part in
      linters | clang-tidy) provide linter_needs; install_python_tools ;;
      sanitizers | tsan | guards) provide sanitizer_needs ;;
      clusters) provide kafka_needs; install_seaweedfs ;;
      queues | mixed) provide kafka_needs client_needs ;;
      packages) provide packaging_needs ;;
      bare-systems) provide packaging_needs bare_system_needs fault_needs ;;
      arm64) provide packaging_needs; scripts/package/arm64-root.sh ;;
      faults) provide fault_needs ;;
    esac
  done
fi

export WERROR=1 VARIANT=debug FUZZ_SECONDS=${FUZZ_SECONDS:-10}
logs=$PWD/build/check-logs
if ((continues)); then
  [ -e "$logs/latest/seconds" ] || fail "--continue needs a previous run that has ended"
  work=$(readlink -f "$logs/latest")
  SECONDS=$((SECONDS + $(cat "$work/seconds")))
else
  mkdir -p "$logs"
  work=$logs/$(date +%Y%m%d-%H%M%S)-$$
  mkdir "$work"
  ln -sfn "${work##*/}" "$logs/latest"
fi

# Runs make, and records its result and times for check_report.py. The timeout ends a step that
# hangs outside a test; each test has a shorter one.
step_timeout=45m
step() {  # name, arguments of make...
  local name=$1 id=${1//[^A-Za-z0-9]/-} status=0 TIMEFORMAT=$'%0R\t%0U\t%0S' times
  local -x QUOKKA_TEST_RESULTS=$work/$id.tests
  shift
  echo "== $name"
  : > "$QUOKKA_TEST_RESULTS"
  times=$({
    time timeout --foreground --verbose "$step_timeout" make -s -j"$(build_jobs)" "$@" \
      > "$work/$id.log" 2>&1
  } 2>&1) || status=$?
  grep -vE '^(c\+\+|link) |^[0-9]+ passed, ' "$work/$id.log" | tail -n 400 || true
  if ((status)); then echo "This step has failed. Its full output is in $work/$id.log"; fi
  printf '%s\t%s\t%s\t%s\n' "$id" "$status" "${times##*$'\n'}" "$name" >> "$work/steps"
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
  if ((all)); then export QUOKKA_REQUIRE_PROMETHEUS=1; fi
  step build integration-programs
  begin_in_background "build of unit tests" unit-programs
  step "integration tests" integration-test
  end_in_background "build of unit tests"
  step "unit tests" unit-test
}

run_extras() {
  if has_extra sanitizers; then
    begin_in_background "sanitizer build" VARIANT=asan unit-programs fuzz-programs
  fi
  if has_extra clusters; then
    step "build of cluster tests" mixed-program simulation-program
    step "mixed cluster" short-mixed-test
    step installation short-install-test
    # The integration tests have included these if SeaweedFS was installed before them.
    if ((!has_tests)); then step S3 s3-test; fi
    step "short simulation" simulation SEEDS=7-22
    step "short simulation of links" simulation LINKS=1 SEEDS=4-7
    step "short simulation of restores" simulation RESTORES=1 SEEDS=7-26
  fi
  # The last steps often leave a CPU idle.
  if has_extra linters; then begin_in_background linters tidy LINTERS=required; fi
  if has_extra sanitizers; then
    end_in_background "sanitizer build"
    step "unit tests, ASan and UBSan" asan
    step fuzzers fuzz
  fi
  if has_extra linters; then end_in_background linters; fi
}

run_long_part() {
  local step_timeout=8h
  case $1 in
    packages) step packages install-test ;;
    bare-systems) step "bare systems" bare-install-test ;;
    arm64) step arm64 arm64-test ;;
    simulation)
      step simulation VARIANT=shipped simulation SEEDS=1-1000
      step "simulation of links" VARIANT=shipped simulation LINKS=1 SEEDS=1-40
      step "simulation of restores" VARIANT=shipped simulation RESTORES=1 SEEDS=1-1000
      step "simulation of network cuts" VARIANT=shipped simulation CUTS=1 SEEDS=1-5000
      step "simulation, both compilers" compare-simulations SEEDS=1-12
      ;;
    quick-start)
      step "quick start's build" --always-make VARIANT=release WERROR=0 CCACHE= all
      step "quick start's build, g++" VARIANT=release WERROR=0 CXX=g++ OUT=build/release-gcc all
      ;;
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
    upgrade) step "rolling upgrade" upgrade-test ;;
    runbook) step "slow restore of ZooKeeper" runbook-test ;;
    stores)
      step MinIO real-stores-test STORES=minio
      step Ceph real-stores-test STORES=ceph
      ;;
    # The load needs an optimized harness, which is kept free of warnings only for clang.
    faults) step "fault table" VARIANT=shipped WERROR=0 faults MAY_SKIP=0 ;;
  esac
}

if ((has_tests)); then run_tests; fi
run_extras
for part in "${long_parts[@]}"; do run_long_part "$part"; done

echo "$SECONDS" > "$work/seconds"
python3 -B scripts/dev/check_report.py "$work" "$SECONDS" | tee "$work/report.txt"
