# Finds the directories in which Bitnami's image takes mounted files.
# shellcheck shell=bash disable=SC2034,SC2154

# Sets `bitnami_directories`. A file in an earlier directory hides one in a later directory.
find_bitnami_directories() {
  local mounted=${variable[KAFKA_MOUNTED_CONF_DIR]:-} pair name
  if [ -n "$mounted" ] && [ ! -d "$mounted" ]; then
    problem "KAFKA_MOUNTED_CONF_DIR names $mounted, which is not a directory. Check its mount."
  fi
  mounted=${mounted:-$root/bitnami/kafka/config}
  bitnami_directories=("${mounted%/}" "$root"/opt/bitnami/kafka/{conf,config})

  # The broker would miss the files in the place that such a variable names.
  for pair in BASE_DIR:/opt/bitnami/kafka VOLUME_DIR:/bitnami/kafka DATA_DIR:/bitnami/kafka/data \
    CONF_DIR:/opt/bitnami/kafka/config CONF_FILE:/opt/bitnami/kafka/config/server.properties \
    CERTS_DIR:/opt/bitnami/kafka/config/certs INITSCRIPTS_DIR:/docker-entrypoint-initdb.d \
    MOUNTED_CONFDIR:/bitnami/kafka/config; do
    name=KAFKA_${pair%:*}
    for name in "$name" "${name/%_DIR/DIR}"; do
      if [[ -n ${variable[$name]:-} && ${variable[$name]%/} != "$root${pair#*:}" ]]; then
        problem "$name cannot move ${pair#*:}. Remove it, and name the directory of your configs" \
          "in KAFKA_MOUNTED_CONF_DIR and that of your data in KAFKA_LOG_DIRS."
      fi
      unset 'variable[$name]'
    done
  done
}

# Bitnami's image copies the mounted files to the directory that its users' configs refer to.
link_bitnami_files() {  # directories...
  local directory
  for directory in "$@"; do link_files "$directory" "$root/opt/bitnami/kafka/config"; done
}

link_files() {  # from directory, to directory
  local file link
  for file in "$1"/*; do
    link=$2/${file##*/}
    if [ -d "$file" ] && [ -d "$link" ] && [ ! -L "$link" ] && [ ! "$file" -ef "$link" ]; then
      link_files "$file" "$link"
    elif [ -e "$file" ] && [ ! -e "$link" ]; then
      # On a read-only file system, the broker reports the files that it misses.
      ln -s "$file" "$link" 2> /dev/null || true
    fi
  done
}

# Sets `file` to a mounted file. If there is none, it fails and sets the file's usual path.
find_bitnami_file() {  # path below the config directory
  local directory
  for directory in "${bitnami_directories[@]}"; do
    file=$directory/$1
    if [ -e "$file" ]; then return 0; fi
  done
  return 1
}

# Bitnami's image takes no configs from variables if it has copied a mounted server.properties.
file_replaces_variables() {
  [[ ${properties_file%/*} = "${bitnami_directories[0]}" ||
    ${properties_file%/*} = "${bitnami_directories[1]}" ]]
}
