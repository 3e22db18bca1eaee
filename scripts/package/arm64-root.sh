#!/usr/bin/env bash
# usage: arm64-root.sh
#
# Prepares `make CROSS=arm64`. It installs qemu-user and, with micromamba or conda, the cross
# compiler. It unpacks Debian's arm64 libraries into build/arm64-root. The machine's dpkg gets no
# second architecture.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/packages.sh
provide arm64_needs
install_gcc_from_conda_forge "$PWD/build/arm64-gcc" aarch64 15.2.0
# The programs need the libstdc++ of their compiler when they run under qemu-user.
replace_libstdcxx() {
  cp --remove-destination build/arm64-gcc/lib/gcc/*/*/libstdc++.so.6 \
    build/arm64-root/usr/lib/aarch64-linux-gnu
}
if [ -d build/arm64-root ]; then
  replace_libstdcxx
  exit 0
fi

mkdir -p build
work=$(mktemp -d "$PWD/build/arm64-XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/root
mkdir -p "$work"/{lists,archives}/partial "$root/var/lib/dpkg/info"
touch "$work/status"
apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::Cache="$work"
  -o Dir::State="$work" -o Dir::State::status="$work/status" -o APT::Sandbox::User="$(id -un)")
read -r -a packages < <(library_needs | cut -d '|' -f 3 | xargs)
"${apt[@]}" update
"${apt[@]}" install --download-only --no-install-recommends "${packages[@]}" libgmock-dev
for package in "$work"/archives/*.deb; do
  # make-tar.sh finds the package of a library in these lists.
  dpkg-deb --vextract "$package" "$root" |
    cut -c 2- > "$root/var/lib/dpkg/info/$(dpkg-deb --field "$package" Package).list"
done
while read -r link; do
  ln -sfnr "$root$(readlink "$link")" "$link"
done < <(find "$root" -type l -lname '/*')
mv "$root" build/arm64-root
replace_libstdcxx
