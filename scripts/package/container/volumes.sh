# Reads the container's mounts, and prevents a start on an empty volume that may hide the data.
# shellcheck shell=bash disable=SC2154

# Sets `mount_point` to the mount that has the directory, and `parent_point` to the mount around
# that one. Each is empty if it is the container's own file system. `is_anonymous` tells whether
# the first is an anonymous volume, whose source ends in 64 hexadecimal digits.
find_mounts() {  # directory
  local source point path
  mount_point="" parent_point="" is_anonymous=0
  [ -r "$root/proc/self/mountinfo" ] && path=$(readlink -m -- "$1") || return 0
  while read -r _ _ _ source point _; do
    [[ ${path#"$root"}/ == "$point"/* ]] || continue
    if [ "${#point}" -ge "${#mount_point}" ]; then
      if [ "$point" != "$mount_point" ]; then parent_point=$mount_point; fi
      mount_point=$point is_anonymous=0
      if [[ $source =~ /[0-9a-f]{64}(/_data)?$ ]]; then is_anonymous=1; fi
    elif [ "${#point}" -gt "${#parent_point}" ]; then
      parent_point=$point
    fi
  done < "$root/proc/self/mountinfo"
}

# Whether the user has mounted a volume for the directory. Anonymous volumes do not count.
is_on_volume() {  # directory
  find_mounts "$1"
  [[ $is_anonymous = 0 && ! $mount_point =~ ^(/tmp|/var|/var/lib)?$ ]]
}

# Whether the directory is in an anonymous volume that covers a part of another volume. The
# container cannot look under it. Sets `mark` to the file in the outer volume which records that a
# broker has used such an anonymous volume.
covers_another_volume() {  # directory
  find_mounts "$1"
  mark=$root$parent_point/.data-in-anonymous-volume
  [[ $is_anonymous = 1 && -n $parent_point ]]
}

check_for_hidden_data() {  # log directory
  local mark path
  if has_data "$1" || ! covers_another_volume "$1"; then return; fi
  # QUOKKA_NEW_BROKER stays in Compose files, so it counts only for the first start.
  if [ -e "$mark" ]; then
    problem "$1 is empty, but an earlier container kept its data in an anonymous volume at" \
      "$mount_point. Find that volume with 'docker volume ls', and mount it there by its name." \
      "If this broker is really new, delete $mark and set QUOKKA_NEW_BROKER=yes."
  elif ! is_yes "${QUOKKA_NEW_BROKER:-}"; then
    path=$(readlink -m -- "$1")
    problem "$1 is in an empty anonymous volume, which hides whatever your volume at" \
      "$parent_point has there. If the data is in your volume, mount that at /mnt/kafka instead," \
      "and set KAFKA_LOG_DIRS=/mnt/kafka${path#"$root$parent_point"}. If it is in the anonymous" \
      "volume of an earlier container, as with Confluent's image, mount that by its name at" \
      "$mount_point. If this broker is really new, mount your volume at $mount_point instead, or" \
      "set QUOKKA_NEW_BROKER=yes."
  fi
}

mark_anonymous_volumes() {
  local directory directories mark
  IFS=', ' read -r -a directories <<< "${config[log.dirs]}"
  for directory in "${directories[@]}"; do
    covers_another_volume "$directory" || continue
    note "The data in $directory is in an anonymous volume, not in your volume at $parent_point."
    touch "$mark" 2> /dev/null || [ -z "${QUOKKA_NEW_BROKER:-}" ] ||
      note "Cannot write $mark. Remove QUOKKA_NEW_BROKER now, or a lost volume will go unnoticed."
  done
}
