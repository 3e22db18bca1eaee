#!/usr/bin/env bash
# usage: build-release.sh VERSION DIRECTORY
#
# Uses Docker to build the archive, the Debian package, their symbols and both images for this
# machine's architecture, and writes them to DIRECTORY. They all come from one compilation, so the
# symbols of the archive also fit the images.
set -euo pipefail
[ $# = 2 ] || { sed -n '2s/^# //p' "$0" >&2; exit 2; }
version=$1 directory=$(realpath -m "$2")
cd "$(dirname "$0")/../.."
. scripts/packages.sh
grep -qF "kVersion = \"$version\";" protocol/base/version.h ||
  fail "protocol/base/version.h does not have version $version"

build() {  # target, further options...
  docker build -f scripts/package/Dockerfile --build-arg PORTABLE=1 \
    --build-arg "COMMIT=$(git rev-parse --short=7 HEAD)" --target "$@" .
}
build packages --output "$directory"
build production --tag "quokka:$version"
build development --tag "quokka-dev:$version"
for image in quokka quokka-dev; do
  docker save "$image:$version" | gzip > "$directory/$image-$version-$(uname -m).image.tgz"
done
