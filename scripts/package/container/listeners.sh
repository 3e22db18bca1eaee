# Derives the listeners that the other images derive.
# shellcheck shell=bash disable=SC2034,SC2154

# `protocol_of` has the security protocol of each listener name, and `listeners` the names in use.
declare -A protocol_of=()
listeners=()

read_listeners() {
  local entry entries
  protocol_of=([PLAINTEXT]=PLAINTEXT [SSL]=SSL [SASL_PLAINTEXT]=SASL_PLAINTEXT [SASL_SSL]=SASL_SSL)
  entry=${config[listener.security.protocol.map]:-}
  IFS=, read -r -a entries <<< "${entry//[[:space:]]/}"
  for entry in "${entries[@]^^}"; do
    if [[ $entry == [!:]*:* ]]; then protocol_of[${entry%:*}]=${entry##*:}; fi
  done
  entry=${config[listeners]:-PLAINTEXT://:9092}
  IFS=, read -r -a entries <<< "${entry//[[:space:]]/}"
  listeners=()
  for entry in "${entries[@]^^}"; do
    if [[ $entry == [!:]*://* ]]; then listeners+=("${entry%%://*}"); fi
  done
}

has_listener() {  # pattern of a security protocol
  local listener
  for listener in "${listeners[@]}"; do
    if [[ ${protocol_of[$listener]:-} =~ $1 ]]; then return 0; fi
  done
  return 1
}

# Sets `inter_broker` to the name of the inter-broker listener.
find_inter_broker_listener() {
  inter_broker=${config[inter.broker.listener.name]:-${config[security.inter.broker.protocol]:-}}
  inter_broker=${inter_broker//[[:space:]]/}
  inter_broker=${inter_broker^^}
  : "${inter_broker:=PLAINTEXT}"
}

# The images of Confluent and Apache listen on all interfaces, at the advertised ports.
listen_at_advertised_ports() {
  local advertised=${config[advertised.listeners]//[[:space:]]/}
  if [[ $advertised =~ ^PLAINTEXT://[^,]*$ ]] && is_volume_of_release_0_2; then
    [[ $advertised == *:9092 ]] || note "Listening at port 9092, as the release that created" \
      "$own_directory did. To listen at the advertised port, set KAFKA_LISTENERS."
    return
  fi
  set_config listeners "$(sed -E 's|://[^],[]*:|://0.0.0.0:|g; s|://\[[^,]*\]:|://:|g' \
    <<< "$advertised")"
}

# wurstmeister's image passes the keys of Kafka 2 for a host and a port.
apply_host_and_port() {
  local host=${variable[KAFKA_HOST_NAME]:-} port=${variable[KAFKA_PORT]:-}
  local advertised_host=${variable[KAFKA_ADVERTISED_HOST_NAME]:-}
  local advertised_port=${variable[KAFKA_ADVERTISED_PORT]:-}
  if [ -n "$host$port" ]; then set_default listeners "PLAINTEXT://$host:${port:-9092}"; fi
  if [ -z "$advertised_host$advertised_port" ] || is_set advertised.listeners; then return; fi
  if [ -z "$advertised_port" ] && [ -S "$root/var/run/docker.sock" ]; then
    note "Advertising port ${port:-9092}: this image does not ask Docker for the published port." \
      "If that is another one, set KAFKA_ADVERTISED_PORT."
  fi
  set_default listeners "PLAINTEXT://:9092"
  set_config advertised.listeners \
    "PLAINTEXT://${advertised_host:-$host}:${advertised_port:-${port:-9092}}"
}

# Files for other images often have a stray variable of Bitnami's. These signs are more reliable.
is_written_for_bitnami() {
  [[ " ${!variable[*]} " =~ \ KAFKA_CFG_(ZOOKEEPER_CONNECT|(ADVERTISED_)?LISTENERS)\  ]] ||
    [[ ${config[log.dirs]:-} == "$root"/bitnami/* ]] || file_replaces_variables
}

# Bitnami's image listens at PLAINTEXT://:9092, whatever is advertised. That cannot work if the
# broker advertises another port of its own container, because it must reach itself there.
follow_advertised_listeners() {
  local advertised=${config[advertised.listeners]//[[:space:]]/}
  if [[ $is_bitnami = 0 || ! $advertised =~ ^PLAINTEXT://([^,]*)$ ]]; then
    listen_at_advertised_ports
  elif [[ $advertised == *:9092 ]]; then
    return
  elif [[ ${BASH_REMATCH[1]%:*} =~ ^(localhost|127\.[0-9.]+|\[::1\]|"$HOSTNAME"|)$ ]]; then
    listen_at_advertised_ports
    if is_set listeners; then
      note "Listening at the advertised port ${advertised##*:}, not at 9092 as in Bitnami's" \
        "image. Publish that port, or set KAFKA_LISTENERS."
    fi
  else
    note "Listening at port 9092 as in Bitnami's image, because one of its variables is set. The" \
      "broker becomes ready only if $advertised leads there. To listen at the advertised port," \
      "set KAFKA_LISTENERS=PLAINTEXT://:${advertised##*:}."
  fi
}

note_ignored() {  # reason and advice, names of variables...
  local name reason=$1
  shift
  for name in "$@"; do
    if [[ -n ${variable[$name]:-} && -v $name ]]; then note "Ignoring $name: $reason"; fi
  done
}

derive_listeners() {
  if ! is_set listeners && [ -n "${overridden[advertised.listeners]:-}" ]; then
    follow_advertised_listeners
  fi
  if is_written_for_bitnami; then
    note_ignored "Bitnami's image does not read it. Set KAFKA_CFG_LISTENERS and \
KAFKA_CFG_ADVERTISED_LISTENERS." KAFKA_{ADVERTISED_,}{HOST_NAME,PORT}
  else
    # The advertised host and port default to these two.
    if is_set listeners && { is_set advertised.listeners ||
      [ -z "${variable[KAFKA_ADVERTISED_HOST_NAME]:-}${variable[KAFKA_ADVERTISED_PORT]:-}" ]; }
    then
      note_ignored "the listeners are set. Write it into KAFKA_LISTENERS." KAFKA_{HOST_NAME,PORT}
    fi
    if is_set advertised.listeners; then
      note_ignored "the advertised listeners are set. Write it into KAFKA_ADVERTISED_LISTENERS." \
        KAFKA_ADVERTISED_{HOST_NAME,PORT}
    fi
    apply_host_and_port
  fi
  note_ignored "write the port into KAFKA_CFG_LISTENERS." KAFKA_PORT_NUMBER
  read_listeners
}

apply_bitnami_listener_rules() {
  if [ -n "${ALLOW_PLAINTEXT_LISTENER:-}" ] && ! is_yes "$ALLOW_PLAINTEXT_LISTENER" &&
    ! has_listener 'SSL|SASL'; then
    problem "ALLOW_PLAINTEXT_LISTENER does not allow plaintext, but no listener uses TLS or SASL." \
      "Configure KAFKA_CFG_LISTENERS, or set the variable to yes."
  fi
  if is_set inter.broker.listener.name || is_set security.inter.broker.protocol ||
    [[ " ${listeners[*]} " == *" PLAINTEXT "* ]]; then return; fi
  if [[ " ${listeners[*]} " == *" INTERNAL "* ]]; then
    set_config inter.broker.listener.name INTERNAL
  elif [ "${#listeners[@]}" -eq 1 ]; then
    set_config inter.broker.listener.name "${listeners[0]}"
  fi
}
