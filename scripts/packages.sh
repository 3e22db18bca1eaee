# quickstart.sh and check.sh source this file. It checks for the programs and libraries that they
# need. Where there is apt, it installs the missing ones. Elsewhere it names them.
# shellcheck shell=bash

# Set by the caller for messages.
: "${PROGRAM:=$(basename "$0")}"

fail() {
  echo "$PROGRAM: $*" >&2
  exit 1
}

has_program() {  # any of these names...
  command -v "$@" > /dev/null
}

# shellcheck disable=SC2086
preprocesses() { g++ -std=c++23 ${CPPFLAGS:-} -E -x c++ - > /dev/null 2>&1; }

has_gcc() { printf '#if __GNUC__ < 16\n#error\n#endif\n' | preprocesses; }

has_header() {  # all of these headers...
  printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$@" | preprocesses
}

has_boost() {
  # shellcheck disable=SC2086
  printf '#include <boost/version.hpp>\n#if BOOST_VERSION < 108100\n#error\n#endif\n' |
    preprocesses &&
    g++ -shared ${LDFLAGS:-} -lboost_json -lboost_program_options -o /dev/null 2> /dev/null
}

has_java() { has_program java || [ -x "${JAVA_HOME:-/nonexistent}/bin/java" ]; }
has_zookeeper() { [ -r "${ZOOKEEPER_JAR:-/usr/share/java/zookeeper.jar}" ]; }
has_file() { compgen -G "$1" > /dev/null; }
has_sasl_gssapi() { has_file '/usr/lib*/*/sasl2/libgssapi*' || has_file '/usr/lib*/sasl2/libgss*'; }
has_python() { python3 -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2> /dev/null; }
has_jdk() { javac --release 25 -version > /dev/null 2>&1; }
has_venv() { python3 -c 'import ensurepip' 2> /dev/null; }

clang_of_build() { MAKEFLAGS="" make -s print-clang 2> /dev/null; }
has_clang() { [ -n "$(clang_of_build)" ]; }
has_symbolizer() {
  [ -x "$("$(clang_of_build)" -print-resource-dir)/../../../bin/llvm-symbolizer" ]
}
has_sanitizers() {
  "$(clang_of_build)" -fsanitize=address -x c++ - -o /dev/null <<< 'int main() {}' 2> /dev/null
}

# Prints how many compilers may run at a time: one for each CPU, if each can have 1.5 GB of memory.
build_jobs() {
  awk -v jobs="$(nproc)" -v limit="$(cat /sys/fs/cgroup/memory.max 2> /dev/null)" '
    /^MemAvailable:/ {
      bytes = $2 * 1024
      if (limit + 0 > 0 && limit + 0 < bytes) bytes = limit
      if (bytes / 1.5e9 < jobs) jobs = int(bytes / 1.5e9)
    }
    END { print (jobs > 1 ? jobs : 1) }' /proc/meminfo
}

# Each of the next functions prints a table of needs:
#
#   need := name '|' command that checks for it ('|' apt's packages for it)+
#
# The first set of packages that apt offers is installed. A name that ends with '?' is optional.
# A need without packages is only checked.
compiler_needs() {
  echo "g++ 16 or newer: see docs/guides/install.md#compiler|has_gcc|
make|has_program make|make"
}

python_needs() { echo "python3 3.15 or newer: see docs/internals/testing.md|has_python|"; }

system_compiler_needs() { echo "Debian's g++|has_file /usr/bin/g++|g++"; }

quick_compiler_needs() { echo "clang 22, for a quicker build?|has_clang|clang-22"; }

library_needs() {
  local version boost=""
  # Debian 12's default Boost is too old, so the packages are named with their versions. That of the
  # installed headers comes first, because the packages of two versions conflict.
  local installed
  installed=$(sed -n 's/^#define BOOST_LIB_VERSION "1_\([0-9]*\).*/\1/p' \
    /usr/include/boost/version.hpp 2> /dev/null) || true
  for version in $installed 81 $(apt-cache pkgnames libboost-json1 2> /dev/null |
    sed -nE 's/^libboost-json1\.([0-9]+)-dev$/\1/p' | sort -n); do
    ((version >= 81)) || continue
    boost+="|$(echo libboost{,-program-options,-json}"1.$version-dev")"
  done
  echo "Boost 1.81 or newer, with JSON and Program_options|has_boost$boost
ZooKeeper's C client|has_header zookeeper/zookeeper.h|libzookeeper-mt-dev
ISA-L|has_header isa-l/crc.h|libisal-dev
zlib|has_header zlib.h|zlib1g-dev
Snappy|has_header snappy.h|libsnappy-dev
LZ4|has_header lz4hc.h|liblz4-dev
Zstandard|has_header zstd.h|libzstd-dev
spdlog|has_header spdlog/spdlog.h|libspdlog-dev
fmt|has_header fmt/format.h|libfmt-dev
xxHash|has_header xxhash.h|libxxhash-dev
libcurl|has_header curl/curl.h|libcurl4-openssl-dev
PCRE2|has_header pcre2.h|libpcre2-dev
OpenSSL 3|has_header openssl/core_names.h|libssl-dev
MIT Kerberos|has_header gssapi/gssapi_ext.h krb5/krb5.h|libkrb5-dev
RE2|has_header re2/re2.h|libre2-dev
pugixml|has_header pugixml.hpp|libpugixml-dev"
}

# These run a ZooKeeper server and a first client.
run_needs() {
  echo "Java|has_java|default-jre-headless
the ZooKeeper server, or ZOOKEEPER_JAR|has_zookeeper|libzookeeper-java
kcat|has_program kcat|kcat
ps|has_program ps|procps"
}

test_needs() {
  echo "clang 22 or newer|has_clang|clang-22
Java on the PATH|has_program java|default-jre-headless
ZooKeeper at /usr/share/java/zookeeper.jar|has_file /usr/share/java/zookeeper.jar|libzookeeper-java
GoogleTest|has_header gtest/gtest.h gmock/gmock.h|libgtest-dev libgmock-dev
librdkafka|has_header librdkafka/rdkafkacpp.h|librdkafka-dev
Google Benchmark, for make bench?|has_header benchmark/benchmark.h|libbenchmark-dev
a Kerberos KDC|has_file /usr/sbin/krb5kdc|krb5-kdc
kadmin.local|has_file /usr/sbin/kadmin.local|krb5-admin-server
kinit|has_program kinit|krb5-user
the GSSAPI plugin of Cyrus SASL|has_sasl_gssapi|libsasl2-modules-gssapi-mit
openssl|has_program openssl|openssl
git|has_program git|git
ChromeDriver, for the tests of the dashboard?|has_program chromedriver|chromium-driver
ccache?|has_program ccache|ccache
mold, for quicker links?|has_program mold|mold"
}

sanitizer_needs() {
  local clang
  clang=$("$(clang_of_build)" -dumpversion)
  echo "clang's sanitizers|has_sanitizers|libclang-rt-${clang%%.*}-dev
llvm-symbolizer|has_symbolizer|llvm-${clang%%.*}"
}

linter_needs() {
  local tool
  for tool in clang-format clang-tidy; do
    echo "$tool-22|has_program $tool-22|$tool-22"
  done
  echo "Python's venv module: see docs/internals/testing.md|has_venv|
ShellCheck|has_program shellcheck|shellcheck"
}

kafka_needs() {
  echo "Maven, for Apache Kafka's jars|has_program mvn|maven
JDK 17, for Apache Kafka|has_file /usr/lib/jvm/java-17-*/bin/javac|openjdk-17-jdk-headless"
}

packaging_needs() {
  echo "dpkg-shlibdeps|has_program dpkg-shlibdeps|dpkg-dev
Maven, for Apache ZooKeeper's jars|has_program mvn|maven
unzip|has_program unzip|unzip
patchelf|has_program patchelf|patchelf"
}

bare_system_needs() {
  echo "debootstrap|has_program debootstrap /usr/sbin/debootstrap|debootstrap"
}

arm64_needs() {
  echo "binutils for arm64|has_program aarch64-linux-gnu-strip|binutils-aarch64-linux-gnu
qemu-user|has_program qemu-aarch64|qemu-user"
}

fault_needs() {
  echo "ip and tc|has_program tc /usr/sbin/tc|iproute2
nft|has_program nft /usr/sbin/nft|nftables
nsenter|has_file /usr/bin/nsenter|util-linux
mount|has_program mount|mount
mkfs.ext4|has_program mkfs.ext4 /usr/sbin/mkfs.ext4|e2fsprogs"
}

client_needs() {
  echo "javac 25 or newer: see docs/internals/testing.md|has_jdk|
Python's venv module: see docs/internals/testing.md|has_venv|"
}

unmet_needs() {  # tables...
  local table name check packages words
  for table in "$@"; do
    while IFS='|' read -r name check packages; do
      read -r -a words <<< "$check"
      "${words[@]}" < /dev/null || echo "$name|$packages"
    done < <("$table")
  done
}

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

can_use_apt() {
  has_program apt-get && { [ "$(id -u)" -eq 0 ] || has_program sudo; }
}

update_apt() {
  [ -z "${apt_is_updated:-}" ] || return 0
  apt_is_updated=1
  echo "$PROGRAM: updating apt's package lists, to install what is missing"
  as_root apt-get update -q > /dev/null || echo "$PROGRAM: apt-get update failed" >&2
}

# Reads unmet needs, and prints the first set of packages of each that apt offers.
offered_packages() {
  local needs offered sets packages package
  needs=$(cut -d '|' -f 2-)
  [ -n "$needs" ] || return 0
  # shellcheck disable=SC2086
  offered=$(LC_ALL=C apt-cache policy ${needs//|/ } |
    awk -F: '/^[^ ]/ { name = $1 } /^  Candidate: [^(]/ { printf " %s ", name }')
  while IFS='|' read -r -a sets; do
    for packages in "${sets[@]}"; do
      for package in $packages; do [[ $offered == *" $package "* ]] || continue 2; done
      echo "$packages"
      break
    done
  done <<< "$needs"
}

# Nothing that is installed is removed. Returns false if the installation fails.
install_packages() {
  local plan removed
  [ $# -gt 0 ] || return 0
  update_apt
  echo "$PROGRAM: installing $*"
  if ! plan=$(apt-get install --simulate --no-install-recommends "$@" 2>&1); then
    echo "$plan" >&2
    return 1
  fi
  removed=$(sed -n 's/^Remv \([^ ]*\).*/\1/p' <<< "$plan" | xargs)
  if [ -n "$removed" ]; then
    echo "$PROGRAM: that would remove packages of yours. If you can do without them, run this as" \
      "root and try again: apt-get remove $removed" >&2
    return 1
  fi
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@" \
    -o DPkg::Lock::Timeout=300 > /dev/null
}

# Installs the unmet needs of the tables, and exits if a required one is still missing. The checks
# for headers use g++, so compiler_needs must be provided first.
provide() {  # tables...
  local unmet required selection
  unmet=$(unmet_needs "$@")
  [ -n "$unmet" ] || return 0
  if can_use_apt; then
    # An optional package that apt does not offer must not cause an update on every run.
    if grep -qvF '?|' <<< "$unmet" || ! has_file '/var/lib/apt/lists/*Packages*'; then
      update_apt
    fi
    unmet=$(unmet_needs "$@")
    # The packages of optional needs are installed separately, so that they cannot block the others.
    for selection in -vF -F; do
      # shellcheck disable=SC2046
      install_packages $(grep $selection '?|' <<< "$unmet" | offered_packages) || true
    done
    unmet=$(unmet_needs "$@")
  fi
  sed -n "s/^\([^|]*\)?|.*/$PROGRAM: going on without \1/p" <<< "$unmet"
  required=$(sed -E -e '/^[^|]*\?\|/d' -e 's/^([^|]*)\|$/  \1/' \
    -e 's/^([^|]*)\|([^|]*).*/  \1 (on Debian: \2)/' <<< "$unmet")
  [ -z "$required" ] || fail "these programs, or libraries with their headers, are missing:
$required
Install them, from source if your distribution lacks them, and run this again. CPPFLAGS and LDFLAGS
can name other directories."
}

# For tidy.sh, which names them if they are missing. Debian 12 has no ruff.
install_python_tools() {
  local tools=build/python-tools
  if [ -x $tools/bin/ruff ] && [ -x $tools/bin/mypy ]; then return; fi
  { python3 -m venv $tools && $tools/bin/pip install -q ruff==0.17.8 mypy==2.5.0; } ||
    echo "$PROGRAM: ruff and mypy cannot be installed" >&2
}

# Unpacks Debian's Prometheus for integration-tests/alerts/. Installing the package would also start
# a service that listens on all interfaces. The programs need no other package.
unpack_prometheus() {
  local target=build/prometheus work
  if [ -x $target/prometheus ] || ! has_program apt-get; then return; fi
  mkdir -p build
  work=$(mktemp -d build/prometheus-XXXXXX)
  # The first download fails if apt's package lists are missing or outdated.
  if ! (
    cd "$work" &&
      { apt-get download prometheus ||
        { as_root apt-get update && apt-get download prometheus; }; } &&
      dpkg-deb -x prometheus_*.deb . && mv -T usr/bin ../prometheus
  ) > "$work/log" 2>&1; then
    echo "$PROGRAM: Prometheus cannot be unpacked into $target: $(tail -n 3 "$work/log")" >&2
  fi
  rm -rf "$work"
}

# Installs one version of a program that Debian does not have. A relative path is below build/.
install_from_conda_forge() {  # folder, package, version, further packages...
  local target=$1 installer output
  [[ $target == /* ]] || target=$PWD/build/$1
  if compgen -G "$target/conda-meta/$2-$3-*.json" > /dev/null; then return; fi
  if ! installer=$(command -v micromamba || command -v mamba || command -v conda); then
    echo "$PROGRAM: $2 needs micromamba, mamba or conda" >&2
    return 1
  fi
  rm -rf "$target"
  if ! output=$(timeout --foreground 10m "$installer" create -q -y -p "$target" \
    --override-channels -c conda-forge "$2==$3" "${@:4}" 2>&1); then
    rm -rf "$target"
    echo "$PROGRAM: $2 cannot be installed: $(tail -n 3 <<< "$output")" >&2
    return 1
  fi
}

install_gcc_from_conda_forge() {  # absolute path, conda's name of the architecture, version
  install_from_conda_forge "$1" "gxx_impl_linux-$2" "$3" || return
  # This file would make every program look for its libraries in the compiler's directory.
  rm -f "$1"/lib/gcc/*/*/specs
}

# Installs the S3 server of integration-tests/tiering/ and the benchmarks.
install_seaweedfs() {
  install_from_conda_forge seaweedfs seaweedfs 4.18 || echo "$PROGRAM: the S3 tests are skipped" >&2
}
