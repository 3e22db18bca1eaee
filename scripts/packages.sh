# Sourced by quickstart.sh and check.sh: which Debian packages are needed, and how they are installed.
# shellcheck shell=bash

# Set by the caller for messages.
: "${PROGRAM:=$(basename "$0")}"

fail() {
  echo "$PROGRAM: $*" >&2
  exit 1
}

debian_release() {
  local id="" version=""
  if [ -r /etc/os-release ]; then
    # shellcheck disable=SC1091
    id=$(. /etc/os-release && echo "${ID:-}")
    # shellcheck disable=SC1091
    version=$(. /etc/os-release && echo "${VERSION_ID:-}")
  fi
  case "$id:$version" in
    debian:12 | debian:13) echo "$version" ;;
    *) fail "this script installs packages on Debian 12 and 13 only (this is '${id:-unknown} ${version}'). Install the libraries named in scripts/packages.sh yourself and run 'make'." ;;
  esac
}

# Boost 1.81 or newer: Debian 12's default, 1.74, lacks what is needed.
boost_packages() {
  if [ "$1" = 12 ]; then
    echo libboost1.81-dev libboost-program-options1.81-dev libboost-json1.81-dev
  else
    echo libboost-dev libboost-program-options-dev libboost-json-dev
  fi
}

build_packages() {
  # shellcheck disable=SC2046
  echo g++ make pkg-config $(boost_packages "$1") libzookeeper-mt-dev libisal-dev zlib1g-dev libsnappy-dev liblz4-dev libzstd-dev \
    libspdlog-dev libfmt-dev libxxhash-dev libcurl4-openssl-dev libpcre2-dev libssl-dev libkrb5-dev \
    libre2-dev libpugixml-dev
}

# What runs a ZooKeeper server and a first client.
run_packages() { echo zookeeper default-jre-headless kcat procps; }

test_packages() {
  local clang="clang"
  [ "$1" = 12 ] && clang="clang-14 libclang-rt-14-dev"
  [ "$1" = 13 ] && clang="clang libclang-rt-19-dev"
  # A realm of Kerberos with its tools, and what librdkafka logs in to it with.
  local kerberos="krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit"
  echo libgtest-dev libgmock-dev librdkafka-dev libbenchmark-dev "$kerberos" "$clang" python3 git chromium-driver ccache mold
}

# What check.sh --all needs besides: linters, the Debian package's tools, and Maven for Apache Kafka's jars.
full_check_packages() {
  local version=14
  [ "$1" = 13 ] && version=19
  echo clang-format-$version clang-tidy-$version python3-venv shellcheck dpkg-dev maven
}

# What check.sh --long needs besides: the compiler of the queue tests' Java client.
long_check_packages() { echo default-jdk-headless; }

# For tidy.sh, which names them if they are missing. Debian 12 has no ruff.
install_python_tools() {
  local tools=build/python-tools
  if [ -x $tools/bin/ruff ] && [ -x $tools/bin/mypy ]; then return; fi
  { python3 -m venv $tools && $tools/bin/pip install -q ruff==0.17.8 mypy==2.5.0; } || echo "$PROGRAM: ruff and mypy cannot be installed" >&2
}

# Unpacks Debian's Prometheus for integration-tests/alerts/. Installing the package would also start
# a service that listens on all interfaces. The programs need no other package.
unpack_prometheus() {
  local target=build/prometheus work as_root=()
  if [ -x $target/prometheus ]; then return; fi
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  mkdir -p build
  work=$(mktemp -d build/prometheus-XXXXXX)
  # The first download fails if apt's package lists are missing or outdated.
  if ! (
    cd "$work" &&
      { apt-get download prometheus ||
        { "${as_root[@]}" apt-get update && apt-get download prometheus; }; } &&
      dpkg-deb -x prometheus_*.deb . && mv -T usr/bin ../prometheus
  ) > "$work/log" 2>&1; then
    echo "$PROGRAM: Prometheus cannot be unpacked into $target: $(tail -n 3 "$work/log")" >&2
  fi
  rm -rf "$work"
}

# Installs one version of a program that Debian does not have into a folder of build/.
install_from_conda_forge() {  # folder, package, version
  local target=$PWD/build/$1 installer output
  if compgen -G "$target/conda-meta/$2-$3-*.json" > /dev/null; then return; fi
  if ! installer=$(command -v micromamba || command -v mamba || command -v conda); then
    echo "$PROGRAM: $2 needs micromamba, mamba or conda" >&2
    return 1
  fi
  rm -rf "$target"
  if ! output=$(timeout 10m "$installer" create -q -y -p "$target" --override-channels \
    -c conda-forge "$2==$3" 2>&1); then
    rm -rf "$target"
    echo "$PROGRAM: $2 cannot be installed: $(tail -n 3 <<< "$output")" >&2
    return 1
  fi
}

# Installs the S3 server of integration-tests/tiering/ and the benchmarks.
install_seaweedfs() {
  install_from_conda_forge seaweedfs seaweedfs 4.18 || echo "$PROGRAM: the S3 tests are skipped" >&2
}

missing_packages() {
  local package
  for package in "$@"; do
    dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null | grep -qx installed || echo "$package"
  done
}

# Installs those of the named packages that are missing, as root or with sudo. Nothing that is installed is replaced or removed.
install_packages() {
  local missing as_root=() plan removed
  mapfile -t missing < <(missing_packages "$@")
  [ "${#missing[@]}" -eq 0 ] && return
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo > /dev/null || fail "these packages are missing, and there is no sudo to install them; as root: apt-get install ${missing[*]}"
    as_root=(sudo)
  fi
  echo "$PROGRAM: installing ${#missing[@]} Debian packages: ${missing[*]}"
  "${as_root[@]}" apt-get update -q > /dev/null || fail "apt-get update failed: is there a network?"
  plan=$(apt-get install --simulate --no-install-recommends "${missing[@]}" 2>&1) || {
    echo "$plan" >&2
    fail "these packages cannot be installed together with what is there"
  }
  removed=$(sed -n 's/^Remv \([^ ]*\).*/\1/p' <<< "$plan" | tr '\n' ' ')
  if [ -n "$removed" ]; then
    fail "installing ${missing[*]} would remove these packages of yours: ${removed}
If you can do without them (Debian 12 has Boost 1.74 or 1.81 for development, not both), remove them and run this again:
  ${as_root[*]} apt-get remove ${removed}"
  fi
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}" > /dev/null ||
    fail "installing packages failed"
}
