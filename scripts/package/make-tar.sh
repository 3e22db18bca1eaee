#!/usr/bin/env bash
# usage: make-tar.sh VERSION PROGRAM...
#
# Called by `make tar`. Packs the programs, their shared libraries and Apache ZooKeeper into
# build/quokka-VERSION-linux-ARCHITECTURE.tar.gz. The programs look for the libraries in libs/
# beside bin/, so the target machine needs only glibc and libgcc_s.
# Kerberos, S3 and the URLs of an identity provider load libgssapi or libcurl of that machine.
# The symbols go into build/quokka-VERSION-linux-ARCHITECTURE.symbols.tgz, which unpacks into the
# same directory. Its name does not match the pattern quokka-*.tar.gz of install scripts.
set -euo pipefail
cd "$(dirname "$0")/../.."
PROGRAM="make tar"
. scripts/packages.sh
name=quokka-$1
shift
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/$name
# cross.mk sets these two variables.
root=${SYSROOT:-}
triplet=${BINUTILS_PREFIX:-$(uname -m)-linux-gnu-}
triplet=${triplet%-}

"${MAKE:-make}" -s -o all install DESTDIR="$work" PREFIX="/$name" PROGRAMS="$*"
scripts/package/split-symbols.sh "$work/symbols/$name/lib/debug" "$tree"/bin/quokka-{broker,tools}
ln -s ../share/quokka/scripts/cluster-{start,stop}.sh "$tree/bin"
cp LICENSE "$tree"

# OpenSSL is compiled in. libstdc++ is that of the compiler, and has the same licence as Debian's.
packages=(libssl-dev libstdc++6)
bundle_libraries_of() {  # ELF files...
  local needed list
  for needed in $(LC_ALL=C readelf --dynamic "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    case $needed in ld-linux* | lib[cm].so.* | libgcc_s.so.*) continue ;; esac
    [ ! -e "$tree/libs/$needed" ] || continue
    list=$(grep -lxF -e "/lib/$triplet/$needed" -e "/usr/lib/$triplet/$needed" \
      "$root"/var/lib/dpkg/info/*.list) ||
      fail "$needed is of no Debian package, so its licence is not known"
    install -m 644 "$root$(grep -m 1 "/$needed$" "$list")" "$tree/libs"
    packages+=("$(basename "$list" .list | cut -d: -f1)")
    bundle_libraries_of "$tree/libs/$needed"
  done
}
mv "$tree/lib/quokka" "$tree/libs"
rmdir "$tree/lib"
mkdir "$tree/licenses"
bundle_libraries_of "$@"
"${BINUTILS_PREFIX:-}strip" --strip-unneeded "$tree"/libs/*
[ "${PORTABLE:-1}" = 0 ] || scripts/package/check-symbol-versions.sh "$@" "$tree"/libs/* ||
  fail "build on Debian 12, or add PORTABLE=0 for an archive that needs a system as new as this one"
for package in "${packages[@]}"; do
  cp -L "$root/usr/share/doc/$package/copyright" "$tree/licenses/$package"
done
# Debian's copyright files refer to these texts.
cp -r /usr/share/common-licenses "$tree/licenses"
scripts/package/bundle-zookeeper.sh "$tree"

pack() {  # parent directory, archive
  tar -C "$1" --owner=0 --group=0 --numeric-owner -czf "$2" "$name"
  echo "$2"
}
platform=linux-${triplet%%-*}
rm -f build/quokka-*-"$platform".{tar.gz,symbols.tgz}
pack "$work/symbols" "build/$name-$platform.symbols.tgz"
pack "$work" "build/$name-$platform.tar.gz"
