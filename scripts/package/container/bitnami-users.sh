# Creates the SASL users and the ZooKeeper login that Bitnami's variables describe.
# shellcheck shell=bash disable=SC2154

declare -A scram_password=()

# Sets `jaas_text` to the content of the JAAS file that the broker will read, if there is one.
read_jaas_file() {
  local file=""
  jaas_text=""
  if [[ ${KAFKA_OPTS:-} =~ .*-Djava\.security\.auth\.login\.config==?(file:)?([^[:space:]]+) ]]
  then
    file=${BASH_REMATCH[2]}
  fi
  if [ -f "$file" ] && [ -r "$file" ]; then jaas_text=$(< "$file"); fi
}

use_jaas_file() {  # file
  export KAFKA_OPTS="${KAFKA_OPTS:-} -Djava.security.auth.login.config=$1"
}

jaas_option() {  # name, value
  local value=${2//\\/\\\\}
  printf ' %s="%s"' "$1" "${value//\"/\\\"}"
}

apply_bitnami_users() {
  local file jaas_text
  if [[ ${KAFKA_OPTS:-} != *java.security.auth.login.config* ]] && find_bitnami_file kafka_jaas.conf
  then
    use_jaas_file "$file"
  fi
  read_jaas_file
  add_zookeeper_login
  if has_listener SASL && ! file_replaces_variables; then add_listener_logins; fi
}

add_zookeeper_login() {
  local protocol=${variable[KAFKA_ZOOKEEPER_PROTOCOL]:-} file
  local user=${variable[KAFKA_ZOOKEEPER_USER]:-} password=${variable[KAFKA_ZOOKEEPER_PASSWORD]:-}
  [[ $protocol =~ ^(PLAINTEXT|SASL|SSL|SASL_SSL)?$ ]] || problem \
    "KAFKA_ZOOKEEPER_PROTOCOL=$protocol is not possible. Write PLAINTEXT, SASL, SSL or SASL_SSL."
  # Early images had no variable for the protocol.
  if [[ $protocol != SASL* ]] && [[ -n $protocol || -z $user$password ]]; then return; fi
  if [[ $jaas_text =~ (^|[[:space:];])Client[[:space:]]*\{ ]]; then return; fi
  if [ -z "$user" ] || [ -z "$password" ]; then
    problem "SASL for ZooKeeper needs both KAFKA_ZOOKEEPER_USER and KAFKA_ZOOKEEPER_PASSWORD."
  elif [[ -z $jaas_text && ${KAFKA_OPTS:-} == *java.security.auth.login.config* ]]; then
    problem "The JAAS file that KAFKA_OPTS names is empty, or user $EUID cannot read it."
  else
    write_secret_file "$jaas_text
Client { org.apache.zookeeper.server.auth.DigestLoginModule required
  $(jaas_option username "$user")$(jaas_option password "$password"); };"
    use_jaas_file "$file"
  fi
}

# Sets `entries` to the client users or their passwords. The singular variable has one entry.
read_client_list() {  # USER or PASSWORD
  local list=${variable[KAFKA_BROKER_$1]:-${variable[KAFKA_CLIENT_$1S]:-}}
  local single=${variable[KAFKA_CLIENT_$1]:-}
  read -r -a entries <<< "${list//[,;$'\r\n']/ }"
  if [ -z "$list" ] && [ -n "$single" ]; then
    entries=("$single")
  elif [[ -n $single && " ${entries[*]} " != *" $single "* ]]; then
    problem "KAFKA_CLIENT_$1 is not in KAFKA_CLIENT_$1S. Add it to that list, or remove it."
  fi
}

# Whether the client with this index has the name of the brokers' user, but not its password.
clashes_with_brokers() {  # index in `users`
  [[ ${users[$1]} = "$broker_user" && ${passwords[$1]} != "$broker_password" ]]
}

# Bitnami's default password is public, so it is not a default here.
add_listener_logins() {
  local users passwords listener mechanism mechanisms inter_broker entry entries
  local broker_user=${variable[KAFKA_INTER_BROKER_USER]:-user}
  local broker_password=${variable[KAFKA_INTER_BROKER_PASSWORD]:-}
  local clash="The client user '$broker_user' is also the brokers' user, with another password."
  clash+=" Set KAFKA_INTER_BROKER_USER to another name."
  read_client_list USER
  users=("${entries[@]}")
  read_client_list PASSWORD
  passwords=("${entries[@]}")
  if [ "${#users[@]}" -eq 0 ] && [ "${#passwords[@]}" -gt 0 ]; then users=(user); fi
  if [ "${#users[@]}" -ne "${#passwords[@]}" ]; then
    problem "KAFKA_CLIENT_PASSWORDS needs one password for each user in KAFKA_CLIENT_USERS."
    return
  fi
  set_default sasl.enabled.mechanisms PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
  find_inter_broker_listener
  if [[ ${protocol_of[$inter_broker]:-} == SASL* ]]; then
    set_default sasl.mechanism.inter.broker.protocol "${config[sasl.enabled.mechanisms]%%,*}"
  fi
  for listener in "${listeners[@]}"; do
    [[ ${protocol_of[$listener]:-} == SASL* ]] || continue
    entry=listener.name.${listener,,}.sasl.enabled.mechanisms
    IFS=', ' read -r -a mechanisms <<< "${config[$entry]:-${config[sasl.enabled.mechanisms]}}"
    for mechanism in "${mechanisms[@]}"; do
      case $mechanism in PLAIN | SCRAM-*) add_login ;; esac
    done
  done
}

has_sasl_listener_for_clients() {
  local each
  for each in "${listeners[@]}"; do
    if [[ $each != "$inter_broker" && ${protocol_of[$each]:-} == SASL* ]]; then return 0; fi
  done
  return 1
}

# Configures `mechanism` of `listener`, with the users that add_listener_logins has read.
add_login() {
  local key=listener.name.${listener,,}.${mechanism,,}.sasl.jaas.config options="" i
  local module=plain.Plain is_for_brokers=0
  if [[ $listener = "$inter_broker" ]]; then is_for_brokers=1; fi
  if [[ $mechanism == SCRAM-* ]]; then
    module=scram.Scram
    for i in "${!users[@]}"; do scram_password[${users[i]}]=${passwords[i]}; done
    if [[ -n $broker_password && ${config[sasl.mechanism.inter.broker.protocol]:-} == SCRAM-* ]]
    then
      for i in "${!users[@]}"; do
        if clashes_with_brokers "$i"; then problem "$clash"; fi
      done
      scram_password[$broker_user]=$broker_password
    fi
  fi
  # The operator's own JAAS configuration takes precedence.
  if is_set "$key" || [[ $jaas_text =~ (^|[[:space:];]|${listener,,}\.)KafkaServer ]]; then
    return
  fi
  if [ "$mechanism" = PLAIN ]; then
    for i in "${!users[@]}"; do
      if [[ $is_for_brokers = 1 && -n $broker_password && ${users[i]} = "$broker_user" ]]; then
        if ! clashes_with_brokers "$i"; then continue; fi
        if has_sasl_listener_for_clients; then
          note "$clash Until then, the listener $listener does not admit that client."
        else
          problem "$clash"
        fi
        continue
      fi
      options+=$(jaas_option "\"user_${users[i]}\"" "${passwords[i]}")
    done
    if [[ $is_for_brokers = 0 && -z $options ]]; then
      problem "The listener $listener has no users. Set KAFKA_CLIENT_USERS and" \
        "KAFKA_CLIENT_PASSWORDS: this image has no default password."
    fi
  fi
  if [[ $is_for_brokers = 1 && -n $broker_password ]]; then
    options+=$(jaas_option username "$broker_user")$(jaas_option password "$broker_password")
    if [ "$mechanism" = PLAIN ]; then
      options+=$(jaas_option "\"user_$broker_user\"" "$broker_password")
    fi
  elif [[ $is_for_brokers = 1 && $mechanism = "${config[sasl.mechanism.inter.broker.protocol]}" ]]
  then
    problem "The inter-broker listener $listener uses SASL. Set KAFKA_INTER_BROKER_PASSWORD:" \
      "this image has no default password. It is for the user '$broker_user'. If a client has" \
      "that name and another password, also set KAFKA_INTER_BROKER_USER."
  fi
  set_config "$key" "org.apache.kafka.common.security.${module}LoginModule required$options;"
}

# Prints configs as a properties file.
print_properties() {  # key, value, key, value...
  local value
  while [ $# -gt 0 ]; do
    value=${2//\\/\\\\}
    printf '%s=%s\n' "$1" "${value//$'\n'/\\n}"
    shift 2
  done
}

# The brokers may need these users to reach each other, so they are written before the start.
create_scram_users() {
  local user key output attempt credential tls=()
  for key in "${!config[@]}"; do
    if [[ $key == zookeeper.ssl.* ]]; then tls+=("$key" "${config[$key]}"); fi
  done
  for user in "${!scram_password[@]}"; do
    credential=iterations=8192,password=${scram_password[$user]}
    # An attempt waits up to 15 seconds for ZooKeeper, which may be starting too.
    for attempt in 1 2 3 4; do
      if output=$(quokka-tools kafka-configs --zookeeper "${config[zookeeper.connect]:-}" \
        --zk-tls-config-file <(print_properties "${tls[@]}") --alter --user "$user" \
        --add-config-file <(print_properties SCRAM-SHA-256 "$credential" \
          SCRAM-SHA-512 "$credential") 2>&1); then break; fi
      [ "$attempt" != 4 ] || problem "Cannot create the SCRAM user $user: ${output##*$'\n'}"
    done
    stop_if_problems
  done
}
