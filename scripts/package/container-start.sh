#!/usr/bin/env bash
# usage: container-start.sh [OPTION]... | COMMAND [ARGUMENT]...
#
# The entry point of the container. It runs the broker with the options, or a command such as
# kafka-topics.sh. It derives the broker's configs from the variables, files and volumes that the
# images of Confluent, Bitnami, wurstmeister and Apache use. docs/guides/containers.md lists them.
#
# QUOKKA_CONTAINER_ROOT is put before the image's own paths, so that tests need no container.
set -euo pipefail
case ${1:-} in
  --help | --version | --config-reference) exec quokka-broker "$@" ;;
  "" | -*) ;;
  *) exec "$@" ;;
esac

root=${QUOKKA_CONTAINER_ROOT:-}
parts=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/container
# shellcheck source=scripts/locate.sh
. "$parts/../../locate.sh"
# shellcheck source=scripts/package/container/settings.sh
. "$parts/settings.sh"
# shellcheck source=scripts/package/container/variables.sh
. "$parts/variables.sh"
# shellcheck source=scripts/package/container/bitnami-files.sh
. "$parts/bitnami-files.sh"
# shellcheck source=scripts/package/container/commands.sh
. "$parts/commands.sh"
# shellcheck source=scripts/package/container/volumes.sh
. "$parts/volumes.sh"
# shellcheck source=scripts/package/container/log-directories.sh
. "$parts/log-directories.sh"
# shellcheck source=scripts/package/container/listeners.sh
. "$parts/listeners.sh"
# shellcheck source=scripts/package/container/client-auth.sh
. "$parts/client-auth.sh"
# shellcheck source=scripts/package/container/keystores.sh
. "$parts/keystores.sh"
# shellcheck source=scripts/package/container/bitnami-users.sh
. "$parts/bitnami-users.sh"
# shellcheck source=scripts/package/container/topics.sh
. "$parts/topics.sh"
# shellcheck source=scripts/package/container/health-port.sh
. "$parts/health-port.sh"
# shellcheck source=scripts/package/container/kraft-node.sh
. "$parts/kraft-node.sh"
# shellcheck source=scripts/package/container/development.sh
. "$parts/development.sh"

# Process 1 ignores the signals that it has no handler for.
trap 'exit 143' TERM
trap 'exit 130' INT
read -r -a extra_flags <<< "${KAFKA_EXTRA_FLAGS:-}"
set -- "${extra_flags[@]}" "$@"
only_check=0
if [[ " $* " == *" --check "* ]]; then only_check=1; fi

if [ "$only_check" = 0 ]; then run_init_scripts; fi
read_variables
find_bitnami_directories
link_bitnami_files "${bitnami_directories[@]:0:2}"
read_properties_file
read_command_line "$@"
run_value_commands
apply_variables
if is_development_image; then replace_single_kraft_node; fi
reject_kraft
choose_log_directories
derive_listeners
apply_confluent_keystores
if [ "$is_bitnami" = 1 ]; then
  apply_bitnami_listener_rules
  apply_bitnami_keystores
  apply_bitnami_users
fi
if is_development_image; then
  apply_development_defaults
  choose_zookeeper
fi
parse_topics
stop_if_problems

if [ "$only_check" = 0 ]; then
  mark_new_volume
  mark_anonymous_volumes
  if [ -n "$zookeeper_directory" ]; then
    start_zookeeper
  elif is_development_image; then
    await_local_zookeeper
  fi
  create_scram_users
  create_topics_in_background
  choose_health_port
  if is_development_image; then supervise_broker "$@"; fi
fi
start_broker "$@"
