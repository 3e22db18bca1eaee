#!/usr/bin/env bash
# usage: enter.sh LAYERS DIRECTORY USER HOST_NAME [SOURCE:TARGET]... -- COMMAND...
#
# Runs a command on the colon-separated read-only LAYERS, with its changes in DIRECTORY/upper.
# The mounts and all processes end with the command, which is process 1.
set -euo pipefail
[ $$ = 1 ] || exec unshare --mount --uts --pid --fork --kill-child "$0" "$@"
root=$2/root user=$3
mkdir -p "$2"/{root,upper,work}
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev/shm"
for device in null zero random urandom; do mount --bind "/dev/$device" "$root/dev/$device"; done
for ((i = 5; ; i++)); do
  [ "${!i}" != -- ] || break
  mkdir -p "$root${!i#*:}"
  mount --bind "${!i%%:*}" "$root${!i#*:}"
done
hostname "$4"
exec chroot --userspec="$user" "$root" "${@:i+1}"
