# Chooses the port of the health pages.
# shellcheck shell=bash disable=SC2154

# Containers on the host's network share their ports, and may start at the same moment. Each one
# announces its choice with a UDP socket that is connected to the port and sends nothing. The
# broker inherits the socket, and the other containers see it in /proc/net/udp.
claim_port() {  # port
  local hex claim
  printf -v hex %04X "$1"
  if [[ "${config[listeners]:-},:${config[quokka.admin.port]:-}," =~ :$1[,[:space:]] ]] ||
    grep -qsE "^ *[0-9]+: [0-9A-F]+:$hex [0-9A-F:]+ 0A " /proc/net/tcp /proc/net/tcp6; then
    return 1
  fi
  { exec {claim}<> "/dev/udp/127.0.0.1/$1"; } 2> /dev/null || return 0
  if [[ $(grep -csE "^ *[0-9]+: [0-9A-F:]+ 0100007F:$hex " /proc/net/udp) -le 1 ]]; then
    return 0
  fi
  exec {claim}>&-
  return 1
}

choose_health_port() {
  local port
  if ! is_set quokka.health.port; then
    # The ports after 9645 stay free for the HTTP ports of further brokers.
    for port in 9645 {19645..19744} -1; do
      if [ "$port" = -1 ] || claim_port "$port"; then break; fi
    done
    [ "$port" = 9645 ] || note "Port 9645 is taken, so quokka.health.port is $port."
    config[quokka.health.port]=$port
  fi
  # health-check.sh finds these keys among the broker's arguments.
  set_config quokka.health.port "${config[quokka.health.port]}"
  if is_set quokka.health.host; then
    set_config quokka.health.host "${config[quokka.health.host]}"
  fi
}
