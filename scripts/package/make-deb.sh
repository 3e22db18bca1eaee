#!/usr/bin/env bash
# usage: make-deb.sh VERSION
#
# Called by `make deb`. Packages the built programs as build/quokka_VERSION_ARCHITECTURE.deb, and
# their symbols as build/quokka-dbgsym_VERSION_ARCHITECTURE.deb.
set -euo pipefail
cd "$(dirname "$0")/../.."
version=$1
umask 022
if ! command -v dpkg-shlibdeps > /dev/null; then
  echo "make deb: dpkg-shlibdeps is missing: apt-get install dpkg-dev" >&2
  exit 1
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/tree
symbols=$work/symbols
architecture=$(dpkg --print-architecture)
maintainer="The Quokka project <quokka@packages.invalid>"
package=$PWD/scripts/package

"${MAKE:-make}" -s -o all install DESTDIR="$tree" PREFIX=/usr
"$package/split-symbols.sh" "$symbols/usr/lib/debug" "$tree"/usr/bin/quokka-{broker,tools}
install -D -m 644 LICENSE "$tree/usr/share/doc/quokka/copyright"
cat >> "$tree/usr/share/doc/quokka/copyright" << 'END'

/usr/lib/quokka/libstdc++.so.6 is GCC's C++ library, copyright Free Software Foundation, Inc. Its
licence is /usr/share/common-licenses/GPL-3 with the GCC Runtime Library Exception 3.1, which is in
/usr/share/doc/libstdc++6/copyright.
END

mkdir -p "$tree/etc/quokka" "$tree/usr/lib/systemd/system"
sed 's|^log\.dirs=.*|log.dirs=/var/lib/quokka|' config/server.properties \
  > "$tree/etc/quokka/server.properties"
grep -qx 'log.dirs=/var/lib/quokka' "$tree/etc/quokka/server.properties"
sed 1d "$package/quokka.service" > "$tree/usr/lib/systemd/system/quokka.service"
sed -E -e 1d -e 's/^Description=.*/& %i/' -e 's/server\.properties/%i.properties/' \
  -e 's/^(Environment=LOG_DIR|LogsDirectory)=.*/&\/%i/' \
  -e 's/^StateDirectory=.*/&-%i/' \
  "$package/quokka.service" > "$tree/usr/lib/systemd/system/quokka@.service"

# libcurl is loaded at run time, so dpkg-shlibdeps does not find it and Depends names it below.
# dpkg-shlibdeps wants the control file of a source package, and finds the package's own libstdc++
# only in a tree that has DEBIAN/.
mkdir "$work/debian" "$tree/DEBIAN"
printf 'Source: quokka\n\nPackage: quokka\nArchitecture: any\n' > "$work/debian/control"
# With -l, dpkg-shlibdeps checks Debian's libgcc_s even if the machine loads a newer one.
libraries=$(cd "$work" &&
  dpkg-shlibdeps -O -l"/lib/$(uname -m)-linux-gnu" tree/usr/bin/quokka-{broker,tools} |
  sed 's/^shlibs:Depends=//')

for script in postinst prerm postrm; do
  install -m 755 "$package/$script.sh" "$tree/DEBIAN/$script"
done
(cd "$tree" && find etc -type f -printf '/%p\n' | sort) > "$tree/DEBIAN/conffiles"
(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) > "$tree/DEBIAN/md5sums"
# Earlier packages had dates as versions, such as 0.20261224. The epoch makes this one an upgrade.
cat > "$tree/DEBIAN/control" <<END
Package: quokka
Version: 1:$version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $(du -sk --exclude=DEBIAN "$tree" | cut -f1)
Depends: $libraries, libcurl4, adduser
Recommends: openssl
Suggests: zookeeper, default-jre-headless, libgssapi-krb5-2
Section: net
Priority: optional
Description: message broker that speaks the Kafka protocol
 Quokka is compatible with Apache Kafka 3.9 in ZooKeeper mode on the wire, in
 ZooKeeper and on disk. This package has the broker, as a systemd service, and
 the command-line tools with Kafka's names and options.
END

# Debian's own -dbgsym packages depend on their package. This one does not, so that a crash can be
# examined on another machine, and so that it never holds back an upgrade of the broker.
mkdir "$symbols/DEBIAN"
cat > "$symbols/DEBIAN/control" <<END
Package: quokka-dbgsym
Source: quokka
Version: 1:$version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $(du -sk --exclude=DEBIAN "$symbols" | cut -f1)
Depends: binutils
Section: debug
Priority: optional
Description: debug symbols for quokka
 The symbols and line tables with which resolve-crash.sh and gdb show the
 source lines of a crash.
END

rm -f build/quokka_*.deb build/quokka-dbgsym_*.deb
dpkg-deb --root-owner-group --build "$tree" "build/quokka_${version}_$architecture.deb"
# The default level of compression would take several times as long.
dpkg-deb --root-owner-group -z1 --build "$symbols" \
  "build/quokka-dbgsym_${version}_$architecture.deb"
