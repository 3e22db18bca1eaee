#!/usr/bin/env bash
# usage: make-tar.sh VERSION PROGRAM...
#
# Called by `make tar`. Packs the programs and their shared libraries into
# build/quokka-VERSION-linux-ARCHITECTURE.tar.gz. The programs look for the libraries in libs/
# beside bin/, so the target machine needs only the C library.
# Kerberos, S3 and the URLs of an identity provider load libgssapi or libcurl of that machine.
# The symbols go into build/quokka-VERSION-linux-ARCHITECTURE.symbols.tgz, which unpacks into the
# same directory. Its name does not match the pattern quokka-*.tar.gz of install scripts.
set -euo pipefail
cd "$(dirname "$0")/../.."
name=quokka-$1
shift
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/$name

"${MAKE:-make}" -s -o all install DESTDIR="$work" PREFIX="/$name" PROGRAMS="$*"
scripts/package/split-symbols.sh "$work/symbols/$name/lib/debug" "$tree"/bin/quokka-{broker,tools}
cp LICENSE "$tree"

# The licence of a statically linked library is in its -dev package.
packages=(libssl-dev)
mkdir "$tree/libs" "$tree/licenses"
while read -r library; do
  # A package may list a file under /usr/lib, or under /lib, which is a link to it.
  file=$(readlink -f "$library")
  package=$({ dpkg-query --search "$file" "${file#/usr}" 2> /dev/null || true; } |
    head -n 1 | cut -d: -f1)
  if [ -z "$package" ]; then
    echo "make tar: $file is of no Debian package, so its licence is not known" >&2
    exit 1
  fi
  if [ "$package" = libc6 ]; then continue; fi
  install -m 644 "$library" "$tree/libs"
  packages+=("$package")
done < <(ldd "$@" | sed -nE 's/^\t.* => (\/[^ ]+) .*/\1/p' | sort -u)
strip --strip-unneeded "$tree"/libs/*
for package in "${packages[@]}"; do
  cp -L "/usr/share/doc/$package/copyright" "$tree/licenses/$package"
done

pack() {  # parent directory, archive
  tar -C "$1" --owner=0 --group=0 --numeric-owner -czf "$2" "$name"
  echo "$2"
}
rm -f build/quokka-*.tar.gz build/quokka-*.symbols.tgz
pack "$work/symbols" "build/$name-linux-$(uname -m).symbols.tgz"
pack "$work" "build/$name-linux-$(uname -m).tar.gz"
