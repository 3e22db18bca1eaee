# Decides whether the TLS listeners of a Bitnami container require client certificates.
#
# Bitnami's releases differ. Earlier ones apply KAFKA_TLS_CLIENT_AUTH, whose default is `required`,
# only for certain listener names, and then it overrides KAFKA_CFG_SSL_CLIENT_AUTH. Later ones apply
# it for every name, and KAFKA_CFG_SSL_CLIENT_AUTH overrides it. None reads KAFKA_SSL_CLIENT_AUTH.
# The previous release is unknown, so the operator must decide where the results differ.
# shellcheck shell=bash disable=SC2154

set_client_auth() {  # name of the variable, key, value
  local other=${variable_of[$2]:-}
  if [[ -n $other && -n ${config[$2]} && ${config[$2],,} != "${3,,}" ]] &&
    [ -z "${on_command_line[$2]:-}" ]; then
    problem "$1 and $other differ, and Bitnami's releases do not agree on which of them decides" \
      "about client certificates. Remove $other, and write the value that you want in $1."
  else
    set_from_variable "$@"
  fi
}

apply_client_auth_variables() {
  local name listener
  for name in "${!variable[@]}"; do
    [[ $name =~ ^KAFKA_TLS_(.+)_CLIENT_AUTH$ && -n ${variable[$name]} ]] || continue
    listener=${BASH_REMATCH[1]}
    [ -n "${protocol_of[$listener]:-}" ] ||
      problem "$name is for the listener $listener, which does not exist. Correct or remove it."
    set_client_auth "$name" "listener.name.${listener,,}.ssl.client.auth" "${variable[$name]}"
  done
  has_listener SSL || return 0
  for name in KAFKA_CFG_TLS_CLIENT_AUTH KAFKA_TLS_CLIENT_AUTH; do
    [ -z "${variable[$name]:-}" ] || set_client_auth "$name" ssl.client.auth "${variable[$name]}"
  done
}

# For a broker with Bitnami's stores.
apply_default_client_auth() {
  local listener affected="" applies_in_all_releases=0
  local value=${config[ssl.client.auth]:-} origin=${variable_of[ssl.client.auth]:-$properties_file}
  local map=${config[listener.security.protocol.map]:-}
  if [[ $origin == KAFKA_*TLS_CLIENT_AUTH || ${value,,} = required ]] ||
    [ -n "${on_command_line[ssl.client.auth]:-}${variable[KAFKA_TLS_CLIENT_AUTH]:-}" ]; then
    return
  fi
  if [[ $map =~ INTERNAL:(SASL_)?SSL|(CLIENT|EXTERNAL):SSL ]]; then applies_in_all_releases=1; fi
  # ssl.client.auth has no effect on SASL_SSL listeners.
  for listener in "${listeners[@]}"; do
    if [ "${protocol_of[$listener]:-}" = SSL ] &&
      ! is_set "listener.name.${listener,,}.ssl.client.auth"; then affected+=" $listener"; fi
  done
  if [ -z "$value" ] && [[ -z $affected || $applies_in_all_releases = 1 ]]; then
    set_config ssl.client.auth required
  elif [ -z "$affected" ] ||
    [[ -n $value && $origin = KAFKA_CFG_SSL_CLIENT_AUTH && $applies_in_all_releases = 0 ]]; then
    return
  elif [ -z "$value" ]; then
    problem "Some of Bitnami's releases require client certificates on the listener$affected," \
      "and others do not. Set KAFKA_TLS_CLIENT_AUTH to required, requested or none."
  else
    problem "$origin admits clients without a certificate to the listener$affected, although" \
      "Bitnami's image may have required one. Remove that setting, and set" \
      "KAFKA_TLS_CLIENT_AUTH to required, requested or none."
  fi
}
