# Finds the data that an earlier image left, or the volume for new data.
# shellcheck shell=bash disable=SC2034,SC2154

own_directory=$root/var/lib/quokka

has_data() { [ -e "$1/meta.properties" ] || compgen -G "$1/*-[0-9]*/*.log" > /dev/null; }

# Sets `existing` to the directory, or to the nearest one above it that exists.
find_existing() {  # directory
  existing=$1
  while [[ ! -e $existing && $existing == */* ]]; do existing=${existing%/*}; done
  if [ ! -e "$existing" ]; then
    if [[ $1 == /* ]]; then existing=/; else existing=.; fi
  fi
}

# Sets `candidates` to the places for the data in order of preference, and `found` to those that
# have data.
find_data() {
  local directory id=${config[broker.id]:--1} others=() seen=" "
  local of_host=$root/kafka/kafka-logs-$HOSTNAME
  candidates=("$own_directory" "$root/var/lib/kafka/data" "$root/bitnami/kafka/data" "$of_host")
  for directory in "${config[log.dirs]:-}" "${config[log.dir]:-}" "$root/tmp/kafka-logs"; do
    if [ -n "$directory" ]; then candidates+=("$directory"); fi
  done
  if [ "$replaces_kraft" = 1 ]; then candidates+=("$root/tmp/kraft-combined-logs"); fi
  # wurstmeister's directory has the host name, which changes when a container is created again.
  # Several brokers may share /kafka.
  if ! has_data "$of_host"; then
    for directory in "$root"/kafka/kafka-logs-*; do
      if [ -r "$directory/meta.properties" ] && [ "$id" != -1 ] &&
        [ "$(property "$directory/meta.properties" broker.id)" != "$id" ]; then continue; fi
      if [ -d "$directory" ]; then others+=("$directory"); fi
    done
  fi
  found=()
  for directory in "${candidates[@]}" "${others[@]}"; do
    if [[ $seen == *" $directory "* ]]; then continue; fi
    seen+="$directory "
    find_existing "${directory%%,*}"
    # A directory that this user cannot look into may have data too.
    if has_data "${directory%%,*}" || [ ! -x "$existing" ]; then found+=("$directory"); fi
  done
}

file_has_log_directories() {
  file_replaces_variables || [[ $properties_file =~ /(bitnami/kafka|mnt/shared)/config/ ]]
}

choose_log_directories() {
  local candidates found directory existing mark
  find_data
  # The images of Quokka and wurstmeister have always overridden the log.dirs of a mounted file.
  if [ -n "${overridden[log.dirs]:-}${on_command_line[log.dirs]:-}" ] ||
    { [ -n "${config[log.dirs]:-}" ] && file_has_log_directories; }; then
    if [ "${#found[@]}" -gt 0 ] && ! has_data "${config[log.dirs]%%,*}"; then
      note "log.dirs=${config[log.dirs]} has no data yet. The data in ${found[*]} is not used."
    fi
  elif [ "${#found[@]}" -eq 1 ] || { has_data "$own_directory" && is_on_volume "$own_directory"; }
  then
    set_config log.dirs "${found[0]}"
  elif [ "${#found[@]}" -gt 1 ]; then
    problem "Several directories may have this broker's data: ${found[*]}." \
      "Set KAFKA_LOG_DIRS to the right one."
    return
  else
    set_config log.dirs "$own_directory"
    for directory in "${candidates[@]}"; do
      if is_on_volume "${directory%%,*}"; then set_config log.dirs "$directory" && break; fi
    done
    # A directory that may hide data is chosen, so that the check below reports it.
    for directory in "${candidates[@]}"; do
      if ! is_on_volume "$own_directory" && covers_another_volume "${directory%%,*}"; then
        set_config log.dirs "$directory"
      fi
    done
  fi
  check_log_directories
}

# As in Kafka, a broker with several directories starts as long as one of them is usable.
check_log_directories() {
  local directory directories path obstacle owner messages=()
  IFS=', ' read -r -a directories <<< "${config[log.dirs]}"
  for directory in "${directories[@]}"; do
    check_for_hidden_data "$directory"
    find_existing "$directory"
    obstacle=""
    for path in "$existing" "$directory/.lock" "$directory"/*-[0-9]*/; do
      if [ -e "$path" ] && [ ! -w "$path" ]; then obstacle=$path && break; fi
    done
    if [ -n "$obstacle" ]; then
      owner=$(stat -L -c %u:%g "$obstacle")
      messages+=("User $EUID cannot write $obstacle, which belongs to $owner. Run the container as \
that user (user: \"$owner\" in a Compose file, --user $owner with docker run), or give the volume \
to this one (chown -R $EUID).")
    elif [ ! -r "$directory/meta.properties" ]; then
      continue
    elif [ "$(property "$directory/meta.properties" version)" = 1 ]; then
      problem "$directory has the data of a KRaft cluster, which Quokka cannot take over." \
        "Use another volume for a new cluster."
    elif [ "${config[broker.id.generation.enable]:-}" = false ] && ! is_set node.id; then
      set_default broker.id "$(property "$directory/meta.properties" broker.id)"
    fi
  done
  for path in "${messages[@]}"; do
    if [ "${#messages[@]}" -eq "${#directories[@]}" ]; then problem "$path"; else note "$path"; fi
  done
  if [ "${config[broker.id.generation.enable]:-}" = false ] && ! is_set node.id; then
    set_default broker.id 0
  fi
}

# The image of release 0.2.0 did not derive listeners, and its volumes do not have this mark.
is_volume_of_release_0_2() {
  [ "${config[log.dirs]:-}" = "$own_directory" ] && has_data "$own_directory" &&
    [ ! -e "$own_directory/.derives-listeners" ]
}

mark_new_volume() {
  if [[ ${config[log.dirs]} = "$own_directory" && -d $own_directory ]] &&
    ! has_data "$own_directory"; then
    : > "$own_directory/.derives-listeners"
  fi
}
