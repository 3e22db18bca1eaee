# Turns the KAFKA_ and KAFKA_CFG_ variables into config keys.
# shellcheck shell=bash disable=SC2034,SC2154

# `variable` has the KAFKA_ variables by name, and `known_key` the keys that the broker has.
declare -A variable=() known_key=()
is_bitnami=0

# The variables of Bitnami's image that are not config keys.
bitnami_variables='^KAFKA_((CLIENT_(USERS?|PASSWORDS?|LISTENER|LISTENER_NAME|SASL_MECHANISM))'
bitnami_variables+='|(INTER_BROKER|BROKER|CONTROLLER|ZOOKEEPER)_(USER|PASSWORD)'
bitnami_variables+='|CERTIFICATE_PASSWORD|(CFG_)?TLS_(TYPE|CLIENT_AUTH)|TLS_.+_CLIENT_AUTH'
bitnami_variables+='|TLS_TRUSTSTORE_FILE|ZOOKEEPER_PROTOCOL|ENABLE_KRAFT|PORT_NUMBER'
bitnami_variables+='|MOUNTED_CONF_DIR'
bitnami_variables+='|ZOOKEEPER_TLS_(TYPE|VERIFY_HOSTNAME|TRUSTSTORE_FILE|(KEY|TRUST)STORE_PASSWORD)'
bitnami_variables+='|CFG_MAX_(REQUEST_SIZE|PARTITION_FETCH_BYTES))$'

# The other variables that are for Java, for scripts or for other parts of the entry point.
script_variables='^KAFKA_(LOG4J|TOOLS_LOG4J|JMX|CUB|KRAFT|CREATE_TOPICS)(_|$)'
script_variables+='|^KAFKA_((HEAP|JVM_PERFORMANCE|GC_LOG)_)?OPTS$'
script_variables+='|^KAFKA_(HOME|VERSION|DEBUG|EXTRA_FLAGS|(BROKER|NODE)_ID_COMMAND'
script_variables+='|SKIP_KRAFT_STORAGE_INIT|ZOOKEEPER_SASL_ENABLED|(ADVERTISED_)?(PORT|HOST_NAME)'
script_variables+='|SSL_(KEY|TRUST)STORE_(FILENAME|CREDENTIALS)|SSL_KEY_CREDENTIALS)$'

security_words='ssl|tls|sasl|jaas|scram|kerberos|auth|acl|security|principal|super|user|listener'
security_words+='|passw|secret|credential|keystore|truststore|keytab|cert|encrypt|token|allow'
security_words+='|krb5|gssapi|jwt|jwks|cipher|login|pwd|\.keys?$|\.pass$'
# These keys have such a word, but only describe topics.
topic_words='auto\.create\.topics(\.enable)?$|\.(replicas|replication\.factor|partitions|min\.isr)$'
security_values='(^|[^A-Za-z])(M?TLS|SSL|SASL|SCRAM|PLAIN|GSSAPI|OAUTHBEARER)([^A-Za-z]|$)'
security_values+='|^(m?tls|ssl|sasl_[a-z]+|scram-.*)$|LoginModule|Authorizer|jaas|krb5|-----BEGIN'
security_values+='|java\.security\.(auth|prop)|javax\.(net\.ssl|security)|jdk\.tls'
security_values+='|zookeeper\.(ssl|sasl|client\.secure)|\.(jks|jceks|p12|pfx|pem|crt|keytab)$'

# Kubernetes adds variables for every service of the namespace, and Docker for every link. Those of
# a service named kafka or kafka-ssl look like configs.
is_injected() {  # name, value
  [[ $1 =~ _SERVICE_(HOST$|PORT$|PORT_)|_PORT_[0-9]+_(TCP|UDP|SCTP)|^KAFKA_(ENV_|NAME$) ]] ||
    [[ $1 == *_PORT && $2 =~ ^(tcp|udp|sctp):// ]]
}

# Sets `content` to the text of a file without its last line end. The messages do not have the path,
# because people write the secret itself where its file belongs.
read_secret() {  # file, description of the file
  content=""
  if [ ! -f "$1" ] || [ ! -r "$1" ]; then
    problem "$2 is not a file that user $EUID can read. Check its name and its mount."
  elif [ "$(stat -L -c %s "$1")" -gt 65536 ]; then
    problem "$2 has more than 65536 bytes. Name the file with the secret."
  else
    content=$(< "$1")
    content=${content%$'\r'}
  fi
}

read_variables() {
  local entry name content
  # The shell has no variable for a name with a hyphen, as in ..._SCRAM-SHA-512_SASL_JAAS_CONFIG.
  while IFS= read -r -d '' entry; do
    name=${entry%%=*}
    if [[ $name != KAFKA_?* || ,${QUOKKA_IGNORED_VARIABLES:-}, == *[,\ ]"$name"[,\ ]* ]] ||
      is_injected "$name" "${entry#*=}"; then continue; fi
    variable[$name]=${entry#*=}
  done < <(env -0)
  for name in "${!variable[@]}"; do
    if [[ $name == *_FILE && -n ${variable[$name]} ]] &&
      [[ $name == KAFKA_CFG_* || $name == *_OPTS_FILE || ${name%_FILE} =~ $bitnami_variables ]]
    then
      read_secret "${variable[$name]}" "What $name names"
      variable[${name%_FILE}]=$content
      if [[ $name =~ ^[A-Z0-9_]+_OPTS_FILE$ ]]; then export "${name%_FILE}=$content"; fi
      unset 'variable[$name]'
      is_bitnami=1
    elif [[ $name == KAFKA_CFG_* || $name =~ $bitnami_variables ]]; then
      is_bitnami=1
    fi
  done
  if [ -n "${JAVA_TOOL_OPTIONS_FILE:-}" ]; then
    read_secret "$JAVA_TOOL_OPTIONS_FILE" "What JAVA_TOOL_OPTIONS_FILE names"
    export JAVA_TOOL_OPTIONS=$content
  fi
  if [ -n "${ALLOW_PLAINTEXT_LISTENER:-}" ]; then is_bitnami=1; fi
  # shellcheck disable=SC2016
  while IFS= read -r name; do known_key[$name]=1; done < <(quokka-broker --config-reference |
    sed -nE 's/^\| `([a-z][a-zA-Z0-9.]*)`.*/\1/p')
  # Without the list, the broker has to reject the keys that it does not know.
  if [ "${#known_key[@]}" -eq 0 ]; then set_config quokka.strict.config true; fi
  if [[ -z ${QUOKKA_LOG_LEVEL:-} && ${KAFKA_LOG4J_ROOT_LOGLEVEL:-} =~ ^(DEBUG|WARN|ERROR)$ ]]; then
    export QUOKKA_LOG_LEVEL=$KAFKA_LOG4J_ROOT_LOGLEVEL
  fi
}

# Sets `key`. In a name, "_" stands for ".", "__" for "_" and "___" for "-".
key_of_variable() {  # name
  key=${1#KAFKA_}
  key=${key#CFG_}
  key=${key,,}
  key=${key//___/-}
  key=${key//__/$'\n'}
  key=${key//_/.}
  key=${key//$'\n'/_}
  case $key in
    zookeeper.clientcnxnsocket | zookeeper.client.cnxn.socket) key=zookeeper.clientCnxnSocket ;;
    # Early images of Bitnami had these names.
    logs.dirs) key=log.dirs ;;
    segment.bytes) [ "$is_bitnami" = 0 ] || key=log.segment.bytes ;;
    max.message.bytes) [ "$is_bitnami" = 0 ] || key=message.max.bytes ;;
    zookeeper.connect.timeout.ms) key=zookeeper.connection.timeout.ms ;;
  esac
}

# A variable's name does not show where a listener such as SASL_SSL or a mechanism such as
# SCRAM-SHA-512 ends. This corrects `key` with the actual names, and fails if none fits.
resolve_listener_key() {
  local rest=${key#listener.name.} listener mechanism start own
  rest=${rest//[_-]/.}
  for listener in "${!protocol_of[@]}"; do
    for mechanism in "" plain. scram-sha-256. scram-sha-512. gssapi. oauthbearer.; do
      start=${listener,,}.$mechanism
      own=${rest#"${start//[_-]/.}"}
      if [[ -n $own && $own != "$rest" && -n ${known_key[$own]:-} ]]; then
        key=listener.name.$start$own
        return 0
      fi
    done
  done
  return 1
}

is_understood() {  # name of the variable; reads and may correct `key`
  case $key in
    listener.name.*) resolve_listener_key && return 0 ;;
    config.providers.* | authorizer.zookeeper.*) return 0 ;;
    # These configure the clients of Java plugins, and admit nobody to the broker.
    confluent.metrics.* | confluent.support.* | confluent.license*) return 0 ;;
    # This misspelling of ALLOW_PLAINTEXT_LISTENER is widespread, and asks for no protection.
    allow.plaintext.listener) is_yes "${variable[$1]}" && return 0 ;;
  esac
  if [ "${#known_key[@]}" -eq 0 ]; then return 0; fi
  # A config provider may refer to the variable, as in ${env:KAFKA_STORE_PASSWORD}.
  [[ -n ${known_key[$key]:-} || "${variable[*]} ${config[*]}" == *":$1}"* ]]
}

looks_like_security() {  # key, value
  [[ $1 =~ $security_words && ! $1 =~ $topic_words ]] || [[ $2 =~ $security_values ]]
}

apply_variable() {  # name
  local key value=${variable[$1]}
  key_of_variable "$1"
  if [ -z "$key" ]; then return; fi
  if ! is_understood "$1" && looks_like_security "$key" "$value"; then
    local advice="Correct or remove it"
    if [[ $1 == *_OPTS ]]; then advice="Move its options to KAFKA_OPTS"; fi
    [ -z "$value" ] || problem "$1 looks like a security setting, but the broker has no config" \
      "or listener for $key. $advice, or name it in QUOKKA_IGNORED_VARIABLES."
    return
  fi
  if [[ $1 == *_OPTS ]]; then return; fi
  # The other images write values into a properties file, where backslashes are escapes.
  case $key in
    *sasl.jaas.config) value=${value//\\[$'\n' ]/ } ;;
    *ssl.keystore.key | *ssl.keystore.certificate.chain | *ssl.truststore.certificates)
      value=${value//\\n/$'\n'}
      value=${value//\\/}
      ;;
    broker.id | node.id | listeners | advertised.listeners | log.dirs | process.roles)
      if [ -z "$value" ]; then return; fi
      ;;
    *) [[ $value != *\\* ]] || note "The backslashes in $1 are part of its value, not escapes." ;;
  esac
  set_from_variable "$1" "$key" "$value"
}

set_from_variable() {  # name, key, value
  if ! file_replaces_variables || [[ $2 == quokka.* ]]; then
    set_config "$2" "$3"
    variable_of[$2]=$1
  elif [ "${config[$2]:-}" = "$3" ]; then
    return
  elif [[ $2 =~ $security_words ]]; then
    problem "$1 differs from $properties_file, which replaces the variables as in Bitnami's" \
      "image. Remove the variable, or write $2 into the file."
  else
    note "Ignoring $1: as in Bitnami's image, $properties_file replaces the variables."
  fi
}

# If two variables set one key, the one of the later pass wins. Bitnami's image prefers KAFKA_X for
# the keys in this pattern, and reads only KAFKA_CFG_X for the others.
bitnami_aliases='^KAFKA_((ADVERTISED_)?LISTENERS|BROKER_ID|INTER_BROKER_LISTENER_NAME|LOGS?_DIRS'
bitnami_aliases+='|LISTENER_SECURITY_PROTOCOL_MAP|ZOOKEEPER_CONNECT.*|.*_REPLICATION_FACTOR|NUM_.*'
bitnami_aliases+='|LOG_(FLUSH_INTERVAL|RETENTION)_.*|(SOCKET_.*|LOG_SEGMENT|MESSAGE_MAX)_BYTES'
bitnami_aliases+='|(DELETE_TOPIC|AUTO_CREATE_TOPICS)_ENABLE|TRANSACTION_STATE_LOG_MIN_ISR'
bitnami_aliases+='|SSL_ENDPOINT_IDENTIFICATION_ALGORITHM)$'

apply_variables() {
  local name pass own_pass
  for pass in 1 2 3 4 5; do
    # The keys of single listeners come last, because they need the names of the listeners.
    if [ "$pass" = 4 ]; then read_listeners; fi
    for name in "${!variable[@]}"; do
      case $name in
        KAFKA_CFG_LISTENER_NAME_*) own_pass=5 ;;
        KAFKA_LISTENER_NAME_*) own_pass=4 ;;
        KAFKA_CFG_*) own_pass=2 ;;
        *) if [[ $name =~ $bitnami_aliases ]]; then own_pass=3; else own_pass=1; fi ;;
      esac
      if [[ $own_pass = "$pass" && ! $name =~ $script_variables|$bitnami_variables ]]; then
        apply_variable "$name"
      fi
    done
  done
  if [[ ${KAFKA_CUB_ZK_TIMEOUT:-} =~ ^[1-9][0-9]{0,5}$ ]]; then
    set_default zookeeper.connection.timeout.ms "${KAFKA_CUB_ZK_TIMEOUT}000"
  fi
}
