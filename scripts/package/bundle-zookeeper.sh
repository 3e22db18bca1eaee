#!/usr/bin/env bash
# usage: bundle-zookeeper.sh TREE
#
# Fetches Apache ZooKeeper with Maven into TREE/share/quokka/zookeeper, where locate.sh finds it,
# and writes the licences of its jars to TREE/licenses/zookeeper.
set -euo pipefail
tree=$(realpath "$1")
cd "$(dirname "$0")/../.."
. scripts/packages.sh
jars=$tree/share/quokka/zookeeper licences=$tree/licenses/zookeeper

for tool in mvn unzip; do
  has_program $tool || fail "ZooKeeper's jars need $tool: apt-get install maven unzip"
done
output=$(mvn -q -B --strict-checksums -f scripts/package/zookeeper-pom.xml \
  dependency:copy-dependencies -DoutputDirectory="$jars" 2>&1) ||
  fail "Maven cannot fetch ZooKeeper: $(grep -m 1 ERROR <<< "$output")"

mkdir -p "$licences"
cat > "$licences/README" << 'END'
This product includes Apache ZooKeeper and Apache Commons, developed at The Apache Software
Foundation, and software of The Netty Project, of Coda Hale, Yammer and the Dropwizard Team
(Metrics), of QOS.ch (SLF4J and reload4j) and of Taro L. Saito (snappy-java). snappy-java contains
Google's Snappy (BSD License) and Kiyoshi Masui's Bitshuffle (MIT License). No jar is modified.

END
for jar in "$jars"/*.jar; do
  name=$(basename "$jar" .jar)
  case $name in
    zookeeper-* | commons-* | metrics-core-* | netty-* | reload4j-* | snappy-java-*)
      licence="Apache License 2.0, in ../common-licenses/Apache-2.0"
      ;;
    slf4j-*) licence="MIT License, in $name/" ;;
    *) fail "the licence of $name is not known. Add it to this script" ;;
  esac
  echo "$name.jar: $licence" >> "$licences/README"
  # Status 11 means that a pattern has no match.
  unzip -q -j -o "$jar" 'META-INF/LICENSE*' 'META-INF/NOTICE*' -d "$licences/$name" 2> /dev/null ||
    [ $? = 11 ]
done
find "$licences" -type d -empty -delete
