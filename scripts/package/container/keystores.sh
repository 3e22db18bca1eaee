# Points the TLS configs at the files that the other images expect.
# shellcheck shell=bash disable=SC2154

# Confluent's image reads these variables only for a listener whose name ends in SSL, and those of
# the truststore only with client authentication. There they override the plain keys. Elsewhere
# they apply if the plain key is not set.
apply_confluent_keystores() {
  local pair name key file content overrides
  for pair in KEYSTORE_FILENAME:keystore.location KEYSTORE_CREDENTIALS:keystore.password \
    KEY_CREDENTIALS:key.password TRUSTSTORE_FILENAME:truststore.location \
    TRUSTSTORE_CREDENTIALS:truststore.password; do
    name=KAFKA_SSL_${pair%:*} key=ssl.${pair#*:} overrides=0
    if [ -z "${variable[$name]:-}" ] || ! has_listener SSL; then continue; fi
    if [[ ${config[advertised.listeners]:-} == *SSL://* ]] &&
      [[ $key != *truststore* || ${config[ssl.client.auth]:-} == *requ* ]]; then overrides=1; fi
    if [ "$overrides" = 0 ] && is_set "$key"; then continue; fi
    file=$root/etc/kafka/secrets/${variable[$name]}
    if [[ $key == *.location ]]; then
      need_file "$file" "$name"
      set_config "$key" "$file"
    else
      read_secret "$file" "What $name names in /etc/kafka/secrets"
      set_config "$key" "$content"
    fi
  done
}

need_file() {  # file, name of the variable that asks for it
  if [ ! -f "$1" ] || [ ! -r "$1" ]; then
    problem "$2 needs $1, which is not a file that user $EUID can read. Check its mount."
  fi
}

# Sets `type` to jks or pem.
read_store_type() {  # name of the variable, its value
  type=${2:-JKS}
  type=${type,,}
  [[ $type =~ ^(jks|pem)$ ]] || problem "$1=$2 is not possible. Write JKS or PEM."
}

apply_bitnami_keystores() {
  local type file
  if [[ ${variable[KAFKA_ZOOKEEPER_PROTOCOL]:-} == *SSL ]]; then apply_bitnami_zookeeper_tls; fi
  apply_client_auth_variables
  if ! has_listener SSL || file_replaces_variables; then return; fi

  read_store_type KAFKA_TLS_TYPE "${variable[KAFKA_TLS_TYPE]:-${variable[KAFKA_CFG_TLS_TYPE]:-}}"
  if find_bitnami_file "certs/kafka.keystore.$type"; then
    set_bitnami_stores "$type" "$file"
  elif [[ ! " ${!config[*]} " =~ ssl\.keystore\.(location|key)\  ]]; then
    problem "A TLS listener needs a keystore. Mount kafka.keystore.$type and" \
      "kafka.truststore.$type in /opt/bitnami/kafka/config/certs."
  elif [ -n "${variable[KAFKA_TLS_TRUSTSTORE_FILE]:-}" ]; then
    set_truststore "${variable[KAFKA_TLS_TRUSTSTORE_FILE]}"
  fi
}

set_bitnami_stores() {  # jks or pem, keystore
  local file content password=${variable[KAFKA_CERTIFICATE_PASSWORD]:-}
  apply_default_client_auth
  set_config ssl.keystore.type "${1^^}"
  set_config ssl.truststore.type "${1^^}"
  if [ -n "$password" ]; then set_config ssl.key.password "$password"; fi
  if [ "$1" = pem ]; then
    read_secret "$2" "$2"
    set_config ssl.keystore.certificate.chain "$content"
    read_secret "${2%.pem}.key" "${2%.pem}.key"
    set_config ssl.keystore.key "$content"
  else
    set_config ssl.keystore.location "$2"
    if [ -n "$password" ]; then
      set_config ssl.keystore.password "$password"
      set_config ssl.truststore.password "$password"
    fi
  fi
  file=${variable[KAFKA_TLS_TRUSTSTORE_FILE]:-}
  if [ -n "$file" ] || find_bitnami_file "certs/kafka.truststore.$1" ||
    ! is_set ssl.truststore.location; then
    need_file "$file" "A TLS listener"
    set_truststore "$file"
  fi
}

# Bitnami's releases do not agree on whether their truststore or the variable wins.
set_truststore() {  # file
  local name=${variable_of[ssl.truststore.location]:-} other=${config[ssl.truststore.location]:-}
  if [[ -n $name && -e $other ]] && ! cmp -s "$1" "$other"; then
    problem "$name names another truststore than $1. Remove $name, and name the truststore that" \
      "you want in KAFKA_TLS_TRUSTSTORE_FILE."
  fi
  set_config ssl.truststore.location "$1"
}

apply_bitnami_zookeeper_tls() {
  local type file store password verifies=${variable[KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME]:-true}
  read_store_type KAFKA_ZOOKEEPER_TLS_TYPE "${variable[KAFKA_ZOOKEEPER_TLS_TYPE]:-}"
  set_config zookeeper.ssl.client.enable true
  if [[ ${verifies,,} =~ ^(no|false|0)$ ]]; then
    set_config zookeeper.ssl.endpoint.identification.algorithm ""
  fi
  file=${variable[KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_FILE]:-}
  [ -n "$file" ] || find_bitnami_file "certs/zookeeper.truststore.$type" || true
  need_file "$file" KAFKA_ZOOKEEPER_PROTOCOL
  set_config zookeeper.ssl.truststore.location "$file"
  if find_bitnami_file "certs/zookeeper.keystore.$type"; then
    if [ "$type" = pem ]; then
      need_file "$file" KAFKA_ZOOKEEPER_TLS_TYPE=PEM
      need_file "${file%.pem}.key" KAFKA_ZOOKEEPER_TLS_TYPE=PEM
      write_secret_file "$(awk 1 "${file%.pem}.key" "$file" 2> /dev/null)"
    fi
    set_config zookeeper.ssl.keystore.location "$file"
  fi
  for store in keystore truststore; do
    password=${variable[KAFKA_ZOOKEEPER_TLS_${store^^}_PASSWORD]:-}
    if [ -n "$password" ]; then set_config "zookeeper.ssl.$store.password" "$password"; fi
  done
}

# Sets `file` to a new file that only this user can read. /dev/shm is in memory, and writable even
# if the container's file system is not.
write_secret_file() {  # content
  file=$(mktemp "$root/dev/shm/quokka.XXXXXXXX")
  printf '%s\n' "$1" > "$file"
}
