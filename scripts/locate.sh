# Sourced by the scripts: where the tree, the programs and Java are.
# shellcheck shell=bash

PROGRAM=$(basename "$0")
# The tree, or <prefix>/share/quokka where it is installed.
base=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

fail() {
  echo "$PROGRAM: $*" >&2
  exit 1
}

# What the head of the script says, for --help.
print_help_if_asked() {  # an argument
  case $1 in
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
  esac
}

# Prints the settings of a properties file as key=value, one a line, whatever blanks, separators, line ends and byte order mark it has.
properties_in() {  # file
  { tr -d '\r' < "$1" && echo; } | LC_ALL=C sed -nE -e '1s/^\xef\xbb\xbf//' -e '/^[[:blank:]]*([#!]|$)/d' -e ':more' -e '/\\$/{N;s/\\\n[[:blank:]]*//;b more' -e '}' \
    -e 's/^[[:blank:]]*([^=:[:blank:]]+)[[:blank:]]*[=:]?[[:blank:]]*/\1=/;s/[[:blank:]]+$//;p'
}

property() {  # file, key
  properties_in "$1" | sed -n "s/^${2//./\\.}=//p" | tail -1
}

# Java, which runs ZooKeeper, takes a byte order mark for a part of the first key, and reads nothing in UTF-16.
need_encoding_of_java() {  # properties file
  case $(head -c 3 "$1" 2> /dev/null | od -An -tx1 | tr -d ' \n') in
    fffe* | feff*) fail "$1 is in UTF-16, which ZooKeeper cannot read: save it as UTF-8" ;;
    efbbbf)
      if head -n 1 "$1" | LC_ALL=C grep -qE '^...[[:blank:]]*[^#![:space:]]'; then
        fail "$1 begins with a byte order mark, which ZooKeeper takes for a part of the first key: save it as UTF-8 without one"
      fi
      ;;
  esac
}

# Prints the path of quokka-broker or quokka-tools.
program() {
  local candidate
  for candidate in "${QUOKKA_BIN:-}" "$base/build/${VARIANT:-release}" "$base/../../bin"; do
    if [ -n "$candidate" ] && [ -x "$candidate/$1" ]; then
      echo "$candidate/$1"
      return
    fi
  done
  fail "there is no $1: build it with 'make -j2' in $base, or set QUOKKA_BIN to the directory it is in"
}

# Prints the java to run ZooKeeper with.
java_program() {
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/java" ]; then
    echo "$JAVA_HOME/bin/java"
  else
    command -v java || fail "ZooKeeper runs on Java, and there is none: apt-get install default-jre-headless, or dnf install java-headless"
  fi
}

# Prints the class path of ZooKeeper: its jar names those it needs, but not the one that writes the log.
zookeeper_class_path() {
  local jar=${ZOOKEEPER_JAR:-/usr/share/java/zookeeper.jar} path more
  # The archive has its own ZooKeeper.
  if [ -z "${ZOOKEEPER_JAR:-}" ] && [ -e "$(printf '%s\n' "$base"/zookeeper/zookeeper-*.jar | sed -n 1p)" ]; then
    echo "$base/zookeeper/*"
    return
  fi
  [ -r "$jar" ] || fail "there is no $jar: apt-get install zookeeper, or set ZOOKEEPER_JAR"
  path=$jar
  # The manifest of Debian's jar names the other jars that it needs, except these: a logger, and two of Netty for TLS.
  for more in slf4j-log4j12 log4j-1.2 netty-codec netty-resolver; do
    if [ -r "$(dirname "$jar")/$more.jar" ]; then path+=:$(dirname "$jar")/$more.jar; fi
  done
  # Apache's jar has no such manifest. Its archive keeps the others in the same directory.
  [ "$(dirname "$jar")" -ef /usr/share/java ] || path+=":$(dirname "$jar")/*"
  echo "$path"
}

# Every user of the machine can read the arguments of a process. So the Java options with secrets move from the array `options` to an argument file
# (Java 9 and later), which Java inherits as descriptor 9.
hide_secret_java_options() {
  local option name visible=() hidden=""
  for option in "${options[@]}"; do
    name=${option%%=*}
    if [[ ${name,,} =~ ^-d.*(password|secret|superdigest|jaas\.config) ]]; then
      option=${option//\\/\\\\}
      hidden+=\"${option//\"/\\\"}\"$'\n'
    else
      visible+=("$option")
    fi
  done
  if [ -z "$hidden" ]; then return; fi
  exec 9<<< "$hidden"
  options=("${visible[@]}" @/dev/fd/9)
}

# Runs a command in the background, detached from the terminal. Sets `daemon_pid`, which is the command's own, as long as it execs.
start_daemon() {  # output file, command...
  local output=$1
  shift
  mkdir -p "$(dirname "$output")" 2> /dev/null || fail "cannot write logs to $(dirname "$output"): set LOG_DIR to another directory"
  remember_sizes_of_logs "$(dirname "$output")"
  # Minimal systems lack setsid.
  $(command -v setsid) nohup "$@" >> "$output" 2>&1 < /dev/null &
  # shellcheck disable=SC2034
  daemon_pid=$!
  # Until it has become setsid it looks like this script.
  while cmp -s "/proc/$$/cmdline" "/proc/$daemon_pid/cmdline" 2> /dev/null; do sleep 0.01; done
}

# Prints what the logs say since the last start_daemon: an earlier start may have failed for another cause.
print_ends_of_logs() {  # directory
  local log
  for log in "$1"/*.out "$1"/*.log; do
    if [ -s "$log" ]; then tail -c "+$((${size_before_start[$log]:-0} + 1))" "$log" | tail -n 8 >&2; fi
  done
}
declare -A size_before_start=()
remember_sizes_of_logs() {  # directory
  local log
  for log in "$1"/*.out "$1"/*.log; do
    if [ -e "$log" ]; then size_before_start[$log]=$(stat -c %s "$log"); fi
  done
}

# After start_daemon: a program that finds its settings wrong has ended by now, and nobody looks into its output.
fail_if_ended_at_once() {  # directory of its logs
  local i
  for i in 1 2 3 4 5; do
    sleep 0.1
    if ! kill -0 "$daemon_pid" 2> /dev/null; then
      print_ends_of_logs "$1"
      fail "it has ended; its logs are in $1"
    fi
  done
}

# Prints the ids of running processes whose command line, words separated by blanks, matches a pattern.
processes_matching() {  # name of the program, extended regular expression for its arguments
  local directory words
  for directory in /proc/[0-9]*; do
    mapfile -d '' -t words 2> /dev/null < "$directory/cmdline" || continue
    # The path of the program may have blanks.
    if [ "${#words[@]}" -gt 0 ] && [ "${words[0]##*/}" = "$1" ] && [[ "${words[*]:1}" =~ $2 ]]; then echo "${directory#/proc/}"; fi
  done
}
