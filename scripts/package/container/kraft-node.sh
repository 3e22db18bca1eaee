# Lets the development image run with the configs of a single KRaft node.
# shellcheck shell=bash disable=SC2004,SC2034,SC2154

replaces_kraft=0

is_single_kraft_node() {
  local roles=${config[process.roles]:-}
  [[ ${roles//[[:space:]]/} =~ ^(broker,controller|controller,broker)$ ]] &&
    [[ ${config[controller.quorum.voters]:-} != *,*[0-9]* ]] &&
    [[ ${config[controller.quorum.bootstrap.servers]:-} != *,*[0-9]* ]]
}

remove_controller_listeners() {  # key
  local entry entries kept="" names=,${config[controller.listener.names]:-},
  is_set "$1" || return 0
  names=${names//[[:space:]]/}
  IFS=, read -r -a entries <<< "${config[$1]//[[:space:]]/}"
  for entry in "${entries[@]}"; do
    local name=${entry%%:*}
    if [[ -n $entry && ${names^^} != *,"${name^^}",* ]]; then kept+=,$entry; fi
  done
  set_config "$1" "${kept#,}"
}

# Reads the users that configure.sh has found in `kafka-storage format --add-scram`.
read_formatted_users() {
  local user file=$root/dev/shm/quokka-scram-users
  local pattern='^SCRAM-SHA-(256|512)=\[name="?([^,"]+)"?,password="?([^,"]+)"?\]$'
  # A script that calls `launch` has run this step itself.
  if [ "${0##*/}" != launch ] && ! "$root/etc/confluent/docker/configure"; then
    problem "/etc/confluent/docker/configure has failed."
  fi
  [ -e "$file" ] || return 0
  while IFS= read -r user; do
    if [[ $user =~ $pattern ]]; then
      scram_password[${BASH_REMATCH[2]}]=${BASH_REMATCH[3]}
    else
      problem "--add-scram supports only the form SCRAM-SHA-512=[name=NAME,password=PASSWORD]."
    fi
  done < "$file"
  rm "$file"
}

replace_single_kraft_node() {
  is_single_kraft_node || return 0
  replaces_kraft=1
  note "The configs describe a single KRaft node. Quokka has no KRaft, so one broker runs with" \
    "ZooKeeper instead, and the controller's listener is not opened."
  remove_controller_listeners listeners
  remove_controller_listeners advertised.listeners
  set_config process.roles ""
  set_config controller.listener.names ""
  unset 'variable[KAFKA_ENABLE_KRAFT]'
  if [[ ${config[authorizer.class.name]:-} == org.apache.kafka.metadata.*.StandardAuthorizer ]]
  then
    set_config authorizer.class.name kafka.security.authorizer.AclAuthorizer
  fi
  read_formatted_users
}

# Copies the broker's output, and adds the lines for which Testcontainers waits in KRaft mode.
announce_start_as_kraft() {
  trap '' HUP INT TERM
  local prefix="container-start.sh: Quokka is ready. A KRaft node would log:"
  exec sed -u -e '/\[KafkaServer id=[0-9]*\] started$/!b' \
    -e "a $prefix Transitioning from RECOVERY to RUNNING" -e "a $prefix Kafka Server started"
}
