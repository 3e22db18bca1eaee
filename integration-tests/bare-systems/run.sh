#!/usr/bin/env bash
# usage: run.sh ARCHIVE [-k PART_OF_A_TEST_NAME]...
#
# Tests the archive and both images without a container engine. It builds their file systems on a
# bare Debian in build/bare-systems, and runs them in namespaces as an unprivileged user.
set -euo pipefail
archive=$(realpath "$1")
cd "$(dirname "$0")/../.."
. scripts/packages.sh
[ "$EUID" = 0 ] || fail "chroot and namespaces need root"

# These stand for RHEL 9. conda-forge has no older libcurl with OpenSSL 3.
install_from_conda_forge older/glibc sysroot_linux-64 2.34
install_from_conda_forge older/libstdcxx libstdcxx-ng 11.2.0 libgcc-ng==11.2.0
install_from_conda_forge older/libcurl libcurl 7.79.1 'openssl=3.0' libstdcxx-ng==11.2.0
install_seaweedfs

export PYTHONPATH=$PWD/scripts:$PWD/integration-tests/queues PYTHONDONTWRITEBYTECODE=1
export QUOKKA_ARCHIVE=$archive PATH=$PATH:/usr/sbin
cd integration-tests/bare-systems
python3 images.py
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
  python3 -m unittest discover -v -p '*_test.py' "${@:2}"
