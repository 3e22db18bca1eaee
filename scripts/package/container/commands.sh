# Runs the shell commands that a Compose file passes to the images of wurstmeister and Bitnami.
# shellcheck shell=bash disable=SC2004,SC2154

# These run before the variables and files are read, because they may change both.
run_init_scripts() {
  local script scripts=("$root"/docker-entrypoint-initdb.d/*.sh)
  local done_file=$root/bitnami/kafka/.user_scripts_initialized
  set +u
  if [ -n "$CUSTOM_INIT_SCRIPT" ]; then
    eval "$CUSTOM_INIT_SCRIPT" || problem "CUSTOM_INIT_SCRIPT failed with status $?."
  fi
  if [ -e "${scripts[0]}" ] && [ ! -e "$done_file" ]; then
    for script in "${scripts[@]}"; do
      # shellcheck disable=SC1090
      if [ -x "$script" ]; then "$script"; else . "$script"; fi ||
        problem "$script failed with status $?."
      stop_if_problems
    done
    touch "$done_file" || note "The init scripts will run again at the next start."
  fi
  set -u
  stop_if_problems
}

# Sets `output` to what the command in a variable prints. Fails if there is no such output.
output_of() {  # name of the variable
  [ -n "${!1:-}" ] || return 1
  if output=$(timeout 60 bash -c "${!1}" < /dev/null) && [ -n "$output" ]; then return 0; fi
  problem "The command in $1 failed, printed nothing or took more than 60 seconds. Correct it," \
    "or set the value itself. The image has no docker program."
  return 1
}

run_value_commands() {
  local output command name
  if [ -z "${variable[KAFKA_BROKER_ID]:-}${variable[KAFKA_CFG_BROKER_ID]:-}" ]; then
    if output_of KAFKA_BROKER_ID_COMMAND || output_of BROKER_ID_COMMAND; then
      variable[KAFKA_BROKER_ID]=$output
    fi
  fi
  if [ -z "${variable[KAFKA_BROKER_RACK]:-}" ] && output_of RACK_COMMAND; then
    variable[KAFKA_BROKER_RACK]=$output
  fi
  for command in HOSTNAME_COMMAND PORT_COMMAND; do
    output_of "$command" || continue
    for name in "${!variable[@]}"; do
      variable[$name]=${variable[$name]//"_{$command}"/"$output"}
    done
    if [[ $command = HOSTNAME_COMMAND && -z ${variable[KAFKA_LISTENERS]:-} ]]; then
      : "${variable[KAFKA_ADVERTISED_HOST_NAME]:=$output}"
    fi
  done
}
