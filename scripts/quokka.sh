#!/usr/bin/env bash
# quokka COMMAND [OPTION]...: runs one of Quokka's own tools, or a Kafka tool by its name. A command
# shows its options with --help, as in `quokka explain --help`.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"
tools=$(program quokka-tools)
exec "$tools" "$@"
