#!/usr/bin/env bash
# usage: lay-out-kafka.sh DIR [VERSION]...
#
# Puts the jars of Apache Kafka's broker below DIR/libs and its log settings into DIR/config, with Java and Maven (Debian: default-jre-headless maven).
# DIR gets Kafka 3.9. Each further VERSION, such as 2.8.2, goes into DIR-VERSION.
# Exit status 3 and one line that says why: they cannot be had here.
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 DIR [VERSION]..." >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)

lay_out() {  # directory, version
  local tree program
  mkdir -p "$1/config"
  tree=$(cd "$1" && pwd)
  cp "$here/log4j.properties" "$tree/config/"
  if [ -e "$tree/libs/kafka-tools-$2.jar" ]; then return; fi
  for program in java mvn; do
    command -v $program > /dev/null || { echo "there is no $program (Debian: default-jre-headless maven)"; exit 3; }
  done
  # Copied beside and then renamed: a tree is whole or not there.
  rm -rf "$tree/libs.part"
  mvn -q -B -f "$here/pom.xml" -Dkafka.version="$2" dependency:copy-dependencies -DoutputDirectory="$tree/libs.part" > "$tree/maven.log" 2>&1 ||
    { echo "Maven cannot fetch the jars: $(grep -m1 ERROR "$tree/maven.log" | cut -c1-300)"; exit 3; }
  rm -rf "$tree/libs"  # of another version of this script
  mv "$tree/libs.part" "$tree/libs"
}

lay_out "$1" 3.9.1
for version in "${@:2}"; do lay_out "${1%/}-$version" "$version"; done
