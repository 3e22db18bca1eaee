#!/usr/bin/env bash
# usage: install-gcc.sh
#
# Debian 12 has only GCC 12. This script installs conda-forge's GCC 16 into /opt/gcc-16, and writes
# /usr/local/bin/g++ and /etc/ld.so.conf.d/00-gcc-16.conf. All programs of the machine then load
# the newer libstdc++ and libgcc_s. To undo it, delete those three paths and run ldconfig.
# It needs root, and micromamba, mamba or conda.
set -euo pipefail
umask 022
# shellcheck source=scripts/packages.sh
. "$(dirname "$0")/../packages.sh"
if [ $# != 0 ]; then sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2; exit 2; fi
if has_gcc; then
  echo "$PROGRAM: g++ is already version $(g++ -dumpfullversion)"
  exit 0
fi
[ "$EUID" = 0 ] || fail "run this as root, because it writes to /opt, /usr/local and /etc"
has_program micromamba mamba conda ||
  fail "GCC 16 needs micromamba, mamba or conda on the PATH: see docs/guides/install.md#compiler"
machine=$(uname -m) prefix=/opt/gcc-16 wrapper=/usr/local/bin/g++
[ ! -e $wrapper ] || grep -qF $prefix $wrapper ||
  fail "move $wrapper away, because this script writes it"

# The compiler uses Debian's glibc headers, and the build uses Debian's binutils.
provide system_compiler_needs
install_gcc_from_conda_forge $prefix "${machine/x86_64/64}" 16.2.0
# The directory lib/ has more libraries, which must not replace those of Debian.
install -D -m 644 -t $prefix/runtime $prefix/lib/{libstdc++.so.6,libgcc_s.so.1}
echo $prefix/runtime > /etc/ld.so.conf.d/00-gcc-16.conf
/sbin/ldconfig
# The wrapper comes last, because a later run treats it as proof of a complete installation.
cat > $wrapper << END
#!/bin/sh
exec $prefix/bin/$machine-conda-linux-gnu-g++ --sysroot=/ \\
  -idirafter /usr/include/$machine-linux-gnu -B/usr/lib/$machine-linux-gnu "\$@"
END
chmod 755 $wrapper
hash -r
has_gcc || fail "g++ is still older than version 16. Put /usr/local/bin first in PATH"
