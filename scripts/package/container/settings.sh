# Collects the broker's configs and the problems with them, and starts the broker.
# shellcheck shell=bash disable=SC2034,SC2154

# `config` has the value that the broker will see for each key. `overridden` has the keys that the
# entry point sets, and `on_command_line` those of the container's arguments, which win.
# `variable_of` has the name of the variable that a key was read from.
declare -A config=() overridden=() on_command_line=() variable_of=()
problems=()

note() { echo "container-start.sh: $*" >&2; }

# A message may name variables and files, but never the value of a secret.
problem() {
  local each
  for each in "${problems[@]}"; do
    if [ "$each" = "$*" ]; then return; fi
  done
  problems+=("$*")
}

stop_if_problems() {
  local each
  for each in "${problems[@]}"; do note "$each"; done
  if [ "${#problems[@]}" -gt 0 ]; then exit 1; fi
}

is_yes() { [[ ${1,,} =~ ^(yes|true|1)$ ]]; }

is_set() { [ -n "${config[$1]+set}" ]; }

set_config() {  # key, value
  if [ -n "${on_command_line[$1]:-}" ]; then return; fi
  config[$1]=$2
  overridden[$1]=1
}

set_default() { is_set "$1" || set_config "$1" "$2"; }

# Sets `properties_file` to the first file that differs from the image's defaults, and reads it.
read_properties_file() {
  local directory file key value defaults=$parts/server.properties
  properties_file=$defaults
  for directory in "$root/opt/quokka/config" "${bitnami_directories[@]}" \
    "$root"/{mnt/shared,opt/kafka}/config; do
    file=$directory/server.properties
    if [ -d "$directory" ] && [ ! -x "$directory" ]; then
      [ "$properties_file" != "$defaults" ] ||
        problem "User $EUID cannot look into $directory. Change its owner or its permissions."
    elif [[ ! -e $file && ! -L $file ]] || cmp -s "$file" "$defaults"; then
      continue
    elif [ "$properties_file" = "$defaults" ]; then
      properties_file=$file
    elif ! cmp -s "$file" "$properties_file"; then
      note "Ignoring $file: $properties_file takes precedence."
    fi
  done
  for file in "$root"/bitnami/kafka/{conf,config}/server.properties; do
    if [[ $properties_file = "$defaults" && -e $file ]] && ! cmp -s "$file" "$defaults"; then
      problem "$file would be ignored. Remove it, or name its directory in KAFKA_MOUNTED_CONF_DIR."
    fi
  done
  if file_replaces_variables || [[ $properties_file == "$root"/opt/bitnami/* ]]; then
    is_bitnami=1
  fi
  if [ ! -f "$properties_file" ] || [ ! -r "$properties_file" ]; then
    problem "$properties_file is not a file that user $EUID can read. Check its mount."
    stop_if_problems
  fi
  while IFS='=' read -r key value; do
    value=${value//\\:/:}
    if [ -n "$key" ]; then config[$key]=${value//\\=/=}; fi
  done < <(properties_in "$properties_file")
}

read_command_line() {  # arguments of the broker...
  local option pair value
  while [ $# -gt 0 ]; do
    option=${1%%=*} pair=${2:-}
    if [[ $1 == *=* ]]; then pair=${1#*=}; fi
    shift
    [[ $option =~ ^--?override(-from-env)?$ && $pair == [!=]*=* ]] || continue
    value=${pair#*=}
    if [[ $option == *-env ]]; then value=$(printenv -- "$value" || true); fi
    config[${pair%%=*}]=$value
    on_command_line[${pair%%=*}]=1
  done
}

reject_kraft() {
  local found=""
  if is_yes "${variable[KAFKA_ENABLE_KRAFT]:-}"; then found+=" KAFKA_ENABLE_KRAFT"; fi
  if [ -n "${config[process.roles]:-}" ]; then found+=" process.roles"; fi
  if [ -n "${config[controller.listener.names]:-}" ]; then found+=" controller.listener.names"; fi
  if is_yes "${config[zookeeper.metadata.migration.enable]:-}"; then
    found+=" zookeeper.metadata.migration.enable"
  fi
  if [ -z "$found" ]; then return; fi
  problem "This container is configured for KRaft (${found# }), but Quokka is coordinated by" \
    "ZooKeeper and cannot take over a KRaft cluster. For a new cluster, remove these settings" \
    "and the controller's listener, add a ZooKeeper service, and set KAFKA_ZOOKEEPER_CONNECT." \
    "The development image accepts them only for one node that is both broker and controller."
  stop_if_problems
}

start_broker() {  # further arguments...
  local key name overrides=() number=0
  while IFS= read -r key; do
    # Every user of the machine can read the arguments, so they name variables instead of values.
    # The exceptions are what kafka-server-stop.sh and health-check.sh look for there.
    case $key in
      "") ;;
      broker.id | node.id | quokka.health.*) overrides+=(--override "$key=${config[$key]}") ;;
      *)
        name=${variable_of[$key]:-}
        if [[ ! $name =~ ^[A-Z0-9_]+$ || ! -v $name || ${!name} != "${config[$key]}" ]]; then
          name=QUOKKA_CONFIG_$((++number))
          export "$name=${config[$key]}"
        fi
        overrides+=(--override-from-env "$key=$name")
        ;;
    esac
  done < <(printf '%s\n' "${!overridden[@]}" | LC_ALL=C sort)
  exec quokka-broker "$properties_file" "${overrides[@]}" "$@"
}
