# Runs the shell commands that a Compose file passes to the images of wurstmeister and Bitnami.
# shellcheck shell=bash disable=SC2004,SC2154

# Runs shell code in a subshell, so that an `exit` ends only that code, and takes over the
# environment that it leaves.
run_and_take_environment() {  # description, command...
  local description=$1 file entry name status=0
  shift
  write_secret_file ""
  (
    readonly QUOKKA_ENVIRONMENT_FILE=$file
    save_environment() { /usr/bin/env -0 > "$QUOKKA_ENVIRONMENT_FILE"; }
    trap save_environment EXIT
    set +u
    "$@" || exit
    # The code may have replaced the trap.
    save_environment
  ) || status=$?
  if [ "$status" != 0 ]; then
    problem "$description failed with status $status."
  elif [ "$(stat -c %s "$file")" -le 1 ]; then
    problem "$description ended with exec, or with exit after a trap of its own, so its" \
      "variables are lost. Remove that line."
  else
    for name in $(compgen -e); do export -n "${name?}"; done
    unset "${!KAFKA_@}" ALLOW_PLAINTEXT_LISTENER {BROKER_ID,RACK,HOSTNAME,PORT}_COMMAND
    while IFS= read -r -d '' entry; do
      if [[ $entry =~ ^[A-Za-z_][A-Za-z0-9_]*= && ! $entry =~ ^(SHELL|BASH)OPTS= ]]; then
        export "${entry?}"
      fi
    done < "$file"
  fi
  rm -f "$file"
  stop_if_problems
}

# These run before the variables and files are read, because they may change both.
run_init_scripts() {
  local script scripts=("$root"/docker-entrypoint-initdb.d/*.sh)
  local done_file=$root/bitnami/kafka/.user_scripts_initialized
  if [ -n "${CUSTOM_INIT_SCRIPT:-}" ]; then
    run_and_take_environment CUSTOM_INIT_SCRIPT eval "$CUSTOM_INIT_SCRIPT"
  fi
  if [ ! -e "${scripts[0]}" ] || [ -e "$done_file" ]; then return; fi
  link_bitnami_files "${KAFKA_MOUNTED_CONF_DIR:-$root/bitnami/kafka/config}" \
    "$root/opt/bitnami/kafka/conf"
  for script in "${scripts[@]}"; do
    if [ -x "$script" ]; then
      "$script" || problem "$script failed with status $?."
    else
      run_and_take_environment "$script" . "$script"
    fi
    stop_if_problems
  done
  touch "$done_file" || note "The init scripts will run again at the next start."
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
  if [ -z "${variable[KAFKA_NODE_ID]:-}${variable[KAFKA_CFG_NODE_ID]:-}" ] &&
    output_of KAFKA_NODE_ID_COMMAND; then
    variable[KAFKA_NODE_ID]=$output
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
