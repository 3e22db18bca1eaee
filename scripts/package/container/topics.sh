# Creates the topics of KAFKA_CREATE_TOPICS, as wurstmeister's image does.
# shellcheck shell=bash disable=SC2154

# topic := name ":" partitions ":" replication_factor [":" cleanup_policy]
#          {" --config" ("=" | " ") key "=" value}
parse_topics() {
  local entry topic options entries list=${variable[KAFKA_CREATE_TOPICS]:-}
  local separator=${variable[KAFKA_CREATE_TOPICS_SEPARATOR]:-,}
  # Compose files write a line break as $'\n'.
  if [[ $separator == *'\n'* ]]; then separator=$'\n'; fi
  IFS=$separator read -r -d '' -a entries <<< "$list" || true
  topics=()
  for entry in "${entries[@]//[\\[:space:]]/ }"; do
    topic=${entry%% --*}
    options=${entry#"$topic"}
    topic=${topic// /}
    if [[ $topic =~ ^[A-Za-z0-9._-]+:[0-9]+:[0-9]+(:[a-z,]*)?$ ]] &&
      [[ $options =~ ^(\ +--config(=|\ +)[a-z][^\ =]*=[^\ ]*)*\ *$ ]]; then
      topics+=("$topic$options")
    elif [ -n "$topic$options" ]; then
      note "Ignoring '$topic$options' in KAFKA_CREATE_TOPICS. Write" \
        "name:partitions:replicas[:compact][ --config=key=value]."
    fi
  done
}

# Prints the client configs with which this broker reaches the inter-broker listener.
print_inter_broker_client() {
  local key prefix=listener.name.${inter_broker,,}. jaas_text login
  local mechanism=${config[sasl.mechanism.inter.broker.protocol]:-GSSAPI}
  print_properties security.protocol "${protocol_of[$inter_broker]:-PLAINTEXT}"
  # Later lines win, so the listener's own keys come last.
  for key in "${!config[@]}"; do
    if [[ $key == ssl.* || $key == sasl.kerberos.service.name ]]; then
      print_properties "$key" "${config[$key]}"
    fi
  done
  for key in "${!config[@]}"; do
    if [[ $key == "$prefix"ssl.* ]]; then print_properties "${key#"$prefix"}" "${config[$key]}"; fi
  done
  [[ ${protocol_of[$inter_broker]:-} == SASL* ]] || return 0
  login=${config[$prefix${mechanism,,}.sasl.jaas.config]:-}
  read_jaas_file
  if [[ -z $login && $jaas_text =~ KafkaServer[[:space:]]*\{([^\;]*\;) ]]; then
    login=${BASH_REMATCH[1]}
  fi
  print_properties sasl.mechanism "$mechanism" sasl.jaas.config "$login"
}

# Repeats each creation, because the broker and those for the other replicas are still starting.
create_topics() {
  local inter_broker address topic name partitions replicas policy options output timeout=600
  if [[ ${START_TIMEOUT:-} =~ ^[1-9][0-9]{0,5}$ ]]; then timeout=$START_TIMEOUT; fi
  find_inter_broker_listener
  address=,${config[advertised.listeners]:-${config[listeners]:-PLAINTEXT://:9092}}
  address=${address//[[:space:]]/}
  address=${address,,}
  address=${address#*,"${inter_broker,,}"://}
  address=${address%%,*}
  if [[ $address == :* ]]; then address=$HOSTNAME$address; fi
  while [ "${#topics[@]}" -gt 0 ]; do
    # $$ is the broker by now.
    kill -0 $$ 2> /dev/null || return 0
    topic=${topics[0]}
    topics=("${topics[@]:1}")
    read -r -a options <<< "$topic"
    IFS=: read -r name partitions replicas policy <<< "${options[0]}"
    if output=$(quokka-tools kafka-topics --bootstrap-server "$address" --create --if-not-exists \
      --command-config <(print_inter_broker_client) --topic "$name" --partitions "$partitions" \
      --replication-factor "$replicas" ${policy:+--config "cleanup.policy=$policy"} \
      "${options[@]:1}" 2>&1); then
      note "The topic $name of KAFKA_CREATE_TOPICS exists now."
    elif [ "$SECONDS" -lt "$timeout" ]; then
      topics+=("$topic")
      sleep 1
    else
      note "Cannot create the topic $name of KAFKA_CREATE_TOPICS: ${output##*$'\n'}"
    fi
  done
}

create_topics_in_background() {
  if [ "${#topics[@]}" -gt 0 ]; then create_topics & fi
}
