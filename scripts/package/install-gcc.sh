#!/usr/bin/env bash
# usage: install-gcc.sh
#
# Makes GCC 16 the g++ of a Debian 12 machine, whose own is version 12. It needs root, and
# micromamba, mamba or conda. It installs conda-forge's build into /opt/gcc-16, and writes
# /usr/local/bin/g++ and /etc/ld.so.conf.d/00-gcc-16.conf. All programs of the machine then load
# the newer libstdc++. To undo it, delete those three and run ldconfig.
set -euo pipefail
# shellcheck source=scripts/packages.sh
. "$(dirname "$0")/../packages.sh"
if [ $# != 0 ]; then sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2; exit 2; fi
if has_gcc; then
  echo "$PROGRAM: g++ is already version $(g++ -dumpfullversion)"
  exit 0
fi
[ "$EUID" = 0 ] || fail "run this as root, because it writes to /opt, /usr/local and /etc"
[ ! -e /usr/local/bin/g++ ] || fail "move /usr/local/bin/g++ away, because this script writes it"

# The compiler uses Debian's glibc headers, and the build uses Debian's binutils.
provide system_compiler_needs
machine=$(uname -m) prefix=/opt/gcc-16
install_gcc_from_conda_forge $prefix "${machine/x86_64/64}" 16.2.0
cat > /usr/local/bin/g++ << END
#!/bin/sh
exec $prefix/bin/$machine-conda-linux-gnu-g++ --sysroot=/ \\
  -idirafter /usr/include/$machine-linux-gnu -B/usr/lib/$machine-linux-gnu "\$@"
END
chmod 755 /usr/local/bin/g++
# The directory lib/ has more libraries, which must not replace those of Debian.
mkdir -p $prefix/runtime
cp -L $prefix/lib/libstdc++.so.6 $prefix/runtime
echo $prefix/runtime > /etc/ld.so.conf.d/00-gcc-16.conf
/sbin/ldconfig
hash -r
has_gcc || fail "g++ is still older than version 16. Put /usr/local/bin first in PATH"
