#!/usr/bin/env bash
# USAGE: resolve-crash.sh [--symbols PATH] [LOG]
#
# Prints the crash reports in LOG, or in the standard input, with the function, file and line of
# each frame. The log may be compressed with gzip. The script needs binutils, and the symbols with
# the build id that the report names.
#
#   --symbols  An unpacked symbols archive or quokka-dbgsym package, or a program that is not
#              stripped. Without it, the script searches this installation and /usr/lib/debug.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

print_help_if_asked "${1:-}"
places=("$base/../../lib/debug" /usr/lib/debug "$base"/../../bin/quokka-{broker,tools}
  "$base"/build/*/quokka-{broker,tools})
log=""
while [ $# -gt 0 ]; do
  case $1 in
    --symbols=*) set -- --symbols "${1#*=}" "${@:2}" ;;
    --symbols)
      [ -e "${2:-}" ] || fail "--symbols needs a file or directory that exists"
      places=("$2")
      if [ -d "$2" ]; then places+=("$2"/quokka-{broker,tools}); fi
      shift 2
      ;;
    -?*) fail "unknown option $1: see --help" ;;
    *)
      [ -z "$log" ] || fail "give only one log: see --help"
      log=$1
      shift
      ;;
  esac
done
log=${log:--}
[[ $log = - || (-r $log && ! -d $log) ]] ||
  fail "cannot read $log: check the path, or run this with sudo"
if [[ $log = - && -t 0 ]]; then echo "Paste the crash report, then press Ctrl-D." >&2; fi
command -v addr2line > /dev/null || fail "addr2line is missing: apt-get install binutils"

find_symbols() {  # build id
  local place
  for place in "${places[@]}"; do
    if [ -d "$place" ]; then
      place=$(find -H "$place" -path "*/.build-id/${1:0:2}/${1:2}.debug" -print -quit)
    fi
    if [[ $(LC_ALL=C readelf -SnW "$place" 2> /dev/null) == *.debug_line*"Build ID: $1"* ]]; then
      echo "$place"
      return
    fi
  done
  return 1
}

# The patterns are not anchored, because journalctl and container runtimes add a prefix.
# Without cat, gzip would need a second Ctrl-D on a terminal.
# shellcheck disable=SC2002
lines=$(cat -- "$log" | gzip -cdf |
  grep -aE 'FATAL |, build id |(^|[[:space:]])#[0-9]+ [^ ]*0x') || true
[[ $lines =~ ,\ build\ id\ [0-9a-f]+.*\#[0-9]+\ quokka-[a-z]+\+0x ]] ||
  fail "there is no complete crash report in ${log/#-/the standard input}. A report begins with" \
    "FATAL, and has a line with the build id and numbered frames"

# Reading the symbols takes seconds, so one addr2line resolves all frames of a build.
declare -A sources
resolve_frames() {  # build id, symbols
  local line address
  while IFS= read -r line; do
    if [[ $line =~ ^0x0*([0-9a-f]+):\ (.*) ]]; then
      address=${BASH_REMATCH[1]}
      sources[$1 $address]="       ${BASH_REMATCH[2]}"
    else
      sources[$1 $address]+=$'\n'"      $line"
    fi
  done < <(
    # The caller of __libc_start_main has no line, which addr2line would search very long for.
    sed -nE "/build id $1/,/FATAL /{/__libc_start_main/{n;d}; s/.*#[0-9]+ [a-z-]+\+0x/0x/p}" \
      <<< "$lines" | addr2line -e "$2" --addresses --functions --demangle --inlines --pretty-print
  )
  wait $! || unreadable=$2
}

id="" missing="" unreadable=""
while IFS= read -r line; do
  echo "$line"
  if [[ $line =~ ,\ build\ id\ ([0-9a-z]+) && ${BASH_REMATCH[1]} != "$id" ]]; then
    id=${BASH_REMATCH[1]}
    if symbols=$(find_symbols "$id"); then resolve_frames "$id" "$symbols"; else missing=$id; fi
  elif [[ $line =~ \#[0-9]+\ [a-z-]+\+0x([0-9a-f]+) && -v sources["$id ${BASH_REMATCH[1]}"] ]]; then
    echo "${sources[$id ${BASH_REMATCH[1]}]// at .\// at }"
  fi
done <<< "$lines"
[ -z "$unreadable" ] || fail "addr2line could not read the symbols in $unreadable"
[ -z "$missing" ] || fail "there are no symbols for build id $missing: install the quokka-dbgsym" \
  "package of that build, or unpack its symbols archive and pass --symbols. The files of another" \
  "build and stripped programs do not fit"
