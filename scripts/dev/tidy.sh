#!/usr/bin/env bash
# usage: tidy.sh [--fix | --require-linters]
#
# Checks the structure of the whole tree (tidy.py), and files that are not in older-files.txt also with the tools of their languages: clang-format,
# clang-tidy, ruff, mypy and shellcheck. With --fix they are formatted first. The last line is "tidy: ok", or the exit status is not 0.
# A linter that is not installed is named on the last line, and with --require-linters it is a failure.
set -euo pipefail
cd "$(dirname "$0")/../.."
command -v python3 > /dev/null || { echo "tidy: python3 is needed: apt-get install python3-minimal" >&2; exit 1; }
PATH=$PWD/build/python-tools/bin:$PATH
failed=0 missing=""
# Each version of clang-format formats differently, so only this one is accepted.
llvm=22

newer_files() {  # patterns...
  git ls-files --cached --others --exclude-standard -- "$@" | sort -u | grep -vxFf scripts/older-files.txt | while read -r file; do
    if [ -f "$file" ]; then echo "$file"; fi
  done || true
}

# Runs a tool on files, if there are any and the tool is installed.
check() {  # files, one a line; how many at a time; tool, arguments...
  local files=$1 at_a_time=$2
  shift 2
  [ -n "$files" ] || return 0
  if ! command -v "$1" > /dev/null; then
    [[ $missing == *" $1"* ]] || missing+=" $1"
    return 0
  fi
  xargs -d '\n' -P "$(nproc)" -n "$at_a_time" "$@" <<< "$files" || failed=1
}

sources=$(newer_files '*.cc' '*.h')
python=$(newer_files '*.py')
python_without_tests=$(grep -vE '^integration-tests/|_test\.py$' <<< "$python" || true)
scripts=$(newer_files '*.sh' .ci/run)

if [ "${1:-}" = --fix ]; then
  check "$sources" 100 "clang-format-$llvm" -i
  check "$python" 100 ruff check --quiet --fix-only --config .ruff.toml
  check "$python" 100 ruff format --quiet --config .ruff.toml
fi
python3 scripts/dev/tidy.py || failed=1
python3 scripts/dev/check_classes.py || failed=1
python3 -B integration-tests/break-guards.py --names || failed=1
for tests in scripts/dev/*_test.py scripts/bench_test.py; do
  python3 -B "$tests" 2>&1 | sed "/^OK$/d;/^Ran /d;/^[-.]*$/d" || failed=1
done
python3 scripts/dev/check_links.py || failed=1
check "$sources" 100 "clang-format-$llvm" --dry-run --Werror
if command -v "clang-tidy-$llvm" > /dev/null; then
  python3 scripts/dev/run_clang_tidy.py "clang-tidy-$llvm" || failed=1
else
  missing+=" clang-tidy-$llvm"
fi
check "$python" 100 ruff check --quiet --config .ruff.toml
check "$python" 100 ruff format --quiet --check --config .ruff.toml
check "$python_without_tests" 1000 mypy --strict --no-error-summary --cache-dir build/mypy
check "$scripts" 100 shellcheck -x
# No formatter limits the line length of these languages.
# shellcheck disable=SC2016
check "$(newer_files '*.sh' '*.js' '*.css' '*.yml')" 1000 awk '
  length > 100 { print FILENAME ":" FNR ": the line is longer than 100 columns"; long = 1 }
  END { exit long }'

if [ -n "$missing" ]; then
  echo "tidy: incomplete, because these linters are not installed:$missing. scripts/check.sh --all installs them."
  if [ "${1:-}" = --require-linters ]; then failed=1; fi
elif [ "$failed" = 0 ]; then
  echo "tidy: ok"
fi
exit "$failed"
