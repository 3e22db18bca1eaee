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

# Files for other images often have a stray variable of Bitnami's. So only the cases that work in
# Bitnami's image follow its rule: listen at PLAINTEXT://:9092, whatever is advertised.
derive_listeners() {
  if ! is_set listeners && [ -n "${overridden[advertised.listeners]:-}" ] &&
    [[ $is_bitnami = 0 || ! ${config[advertised.listeners]} =~ ^PLAINTEXT://[^,]*$ ]]; then
    listen_at_advertised_ports
  fi
  if [[ " ${!variable[*]}" != *" KAFKA_CFG_"* ]]; then apply_host_and_port; fi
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
