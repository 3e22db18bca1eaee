#!/usr/bin/env bash
# USAGE: broker-restart.sh [--wait SECONDS] [UNIT]...
#
# Restarts the named systemd units one at a time, or all running brokers on this machine. It waits
# until /health/safe-to-stop reports that no partition would lose its leader or fall below
# min.insync.replicas, restarts the broker, and waits until it is ready.
#
#   --wait SECONDS  Timeout of each wait (default: 600). A broker that is not safe to stop by then
#                   keeps running, and the exit status is 1.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

print_help_if_asked "${1:-}"
wait_seconds=600
if [ "${1:-}" = --wait ]; then
  wait_seconds=${2:-}
  [[ $wait_seconds =~ ^[0-9]{1,6}$ ]] || fail "--wait takes a number of seconds"
  shift 2
fi

# Prints one line for each listening socket of a process: the address, a space and the port.
listening_sockets() {  # process id
  local own local_address state inode host word
  own=" $(find "/proc/$1/fd" -lname 'socket:*' -printf '%l ' 2> /dev/null | tr -d 'a-z:[]')"
  while read -r _ local_address _ state _ _ _ _ _ inode _; do
    if [ "$state" != 0A ] || [[ $own != *" $inode "* ]]; then continue; fi
    word=${local_address%:*}
    if [[ $word =~ ^0+$ ]]; then
      host=127.0.0.1
    elif [ ${#word} = 8 ]; then
      host=$((16#${word:6:2})).$((16#${word:4:2})).$((16#${word:2:2})).$((16#${word:0:2}))
    else
      host=$(sed -E 's/(..)(..)(..)(..)/\4\3:\2\1:/g; s/:$//' <<< "$word")
    fi
    echo "$host $((16#${local_address#*:}))"
  done < <(cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2> /dev/null)
}

# Sets `address` and `scheme` to the HTTP port of a running broker. `address` is empty if it has
# none. The config file may have changed since the broker started, so it only decides which socket
# is probed first.
find_http_port() {  # process id
  local words port sockets host
  mapfile -d '' -t words < "/proc/$1/cmdline"
  port=$({ properties_in "${words[1]}"; printf '%s\n' "${words[@]:2}" | sed 's/^--override=//'; } |
    sed -n 's/^quokka\.admin\.port=//p' | tail -n 1)
  # The health port lacks /health/safe-to-stop.
  sockets=$(listening_sockets "$1" |
    grep -v " $(property "${words[1]}" quokka.health.port)$" || true)
  while read -r host port; do
    for scheme in http https; do
      address=$host/$port
      if [ -n "$(status_of /health/live)" ]; then return 0; fi
    done
  done < <(grep " ${port:-9644}$" <<< "$sockets"; grep -v " ${port:-9644}$" <<< "$sockets")
  address=""
}

# Prints the HTTP status of a page, or nothing if the broker does not respond. Status 400 is not
# printed, because that is how a Kafka listener responds to HTTP.
status_of() {  # page, timeout in seconds
  local request="GET $1 HTTP/1.0"$'\r\n\r\n' answer="" host=${address%/*}
  if [ "$scheme" = https ]; then
    if [[ $host == *:* ]]; then host=[$host]; fi
    answer=$(timeout "${2:-5}" openssl s_client -quiet -connect "$host:${address#*/}" \
      <<< "$request" 2> /dev/null) || true
  else
    # shellcheck disable=SC2016
    answer=$(timeout "${2:-5}" bash -c 'exec 3<> "/dev/tcp/$0"; echo "$1" >&3; cat <&3' \
      "$address" "$request" 2> /dev/null) || true
  fi
  sed -nE '1s/^HTTP[^ ]* (200|401|404|503).*/\1/p' <<< "$answer"
}

# Repeats a command until it succeeds or the timeout expires.
wait_until() {  # command...
  local until=$((SECONDS + wait_seconds))
  until "$@"; do
    [ "$SECONDS" -lt "$until" ] || return 1
    sleep 0.5
  done
}
# A broker that lacks the page, or does not respond, counts as safe to stop. The check ignores
# partitions that have too few replicas to ever be available without this broker.
may_stop() { [ "$(status_of "/health/safe-to-stop?unavoidable=ignore" 15)" != 503 ]; }
# Also succeeds if the broker has exited, because systemd would keep restarting it and the wait
# would be in vain. The new process may listen on another port than the old one.
is_ready_or_ended() {  # unit
  systemctl is-active --quiet "$1" || return 0
  find_http_port "$(systemctl show --property MainPID --value "$1")"
  [ -n "$address" ] && [ "$(status_of /health/ready)" = 200 ]
}

restart() {  # unit
  local pid scheme address
  pid=$(systemctl show --property MainPID --value "$1") || return 1
  if [ "$pid" = 0 ]; then
    echo "$1 does not run"
    return 1
  fi
  find_http_port "$pid"
  if [ -n "$address" ] && ! may_stop; then
    echo "$1: waiting, since partitions would be unavailable without this broker," \
      "or it has no connection to ZooKeeper"
    if ! wait_until may_stop; then
      echo "$1 was not restarted and goes on running:" \
        "partitions would still be unavailable without it. Try again later: $0 $1"
      return 1
    fi
  fi
  echo "$1: restarting"
  systemctl restart "$1" || return 1
  if [ -z "$address" ]; then return 0; fi
  if ! wait_until is_ready_or_ended "$1" || ! systemctl is-active --quiet "$1"; then
    echo "$1 is not ready after its restart; its log says why: journalctl -u $1"
    return 1
  fi
  echo "$1: ready"
}

if [ $# -eq 0 ]; then
  running=$(systemctl list-units --plain --no-legend --state=running 'quokka.service' \
    'quokka@*.service') || fail "it restarts systemd units, and cannot reach systemd"
  mapfile -t units < <(printf '%s' "$running" | cut -d ' ' -f 1)
  set -- "${units[@]}"
  if [ $# -eq 0 ]; then
    echo "No broker runs as a service here. To start one: systemctl enable --now quokka"
  fi
fi
for unit in "$@"; do
  # Stop at the first failure: while this broker may be down, the others must keep running.
  restart "$unit" || exit 1
done
