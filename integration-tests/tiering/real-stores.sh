#!/usr/bin/env bash
# Runs the tiering tests that use an S3 server on a real MinIO and a real Ceph gateway. Both are
# unpacked below build/, listen only on 127.0.0.1, and end with the script.
#
#   real-stores.sh test TEST_PROGRAM STORE...    `make real-stores-test` runs this
#   real-stores.sh serve STORE DIRECTORY PORT    S3Server runs this, and it becomes the server
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/packages.sh

# These are also in s3_server.cc.
ACCESS_KEY="test"
SECRET=s3-test-secret
KMS_KEY=test-key
KMS_SECRET=$(printf '%032d' 0 | base64)
CEPH=$PWD/build/ceph
MINIO_VERSION=2025.01.20.14.49.07

# Installing the packages would also add services, a user, and tools that manage disks.
unpack_ceph() {
  if [ -x "$CEPH/usr/bin/radosgw" ]; then return; fi
  local download=$work/download packages package
  local wanted=(radosgw ceph-mon ceph-osd ceph-base ceph-common)
  mapfile -t packages < <(apt-get install --simulate --no-install-recommends "${wanted[@]}" |
    sed -En 's/^Inst ((lib|python3-)[^ ]*) \(.*/\1/p')
  mkdir "$download"
  (cd "$download" && apt-get download "${wanted[@]}" "${packages[@]}") > "$work/apt.log" 2>&1 ||
    fail "Ceph cannot be downloaded. Run apt-get update first. $(tail -n 3 "$work/apt.log")"
  rm -rf "$CEPH" "$CEPH.new"
  for package in "$download"/*.deb; do dpkg-deb -x "$package" "$CEPH.new"; done
  mv "$CEPH.new" "$CEPH"
}

ceph_libraries() { echo "$CEPH/usr/lib/$(uname -m)-linux-gnu"; }

# Replaces the shell with one of Ceph's programs. CEPH_CONF names the cluster.
exec_ceph() {
  local libraries
  libraries=$(ceph_libraries)
  LD_LIBRARY_PATH=$libraries:$libraries/ceph:${libraries/\/usr\/lib/\/lib} \
    PYTHONPATH=$CEPH/usr/lib/python3/dist-packages PATH=$CEPH/usr/bin:/usr/bin:/bin exec "$@"
}

ceph_step() {
  (exec_ceph timeout 300 "$@") >> "$work/ceph.log" 2>&1 ||
    fail "$* failed: $(tail -n 20 "$work/ceph.log")"
}

ceph_daemon() {
  (exec_ceph "$@" -f) >> "$work/ceph.log" 2>&1 &
  daemons+=($!)
}

# Starts one monitor and one OSD that keeps its objects in memory. Each test starts a gateway.
start_ceph() {
  local fsid port libraries
  fsid=$(cat /proc/sys/kernel/random/uuid)
  port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
  libraries=$(ceph_libraries)
  export CEPH_CONF=$work/ceph.conf
  cat > "$CEPH_CONF" << END
[global]
fsid = $fsid
mon host = v2:127.0.0.1:$port
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
auth cluster required = none
auth service required = none
auth client required = none
ms mon client mode = crc
run dir = $work
crash dir = $work
admin socket =
log file = $work/\$name.log
mon cluster log file = $work/cluster.log
plugin dir = $libraries/ceph
erasure code dir = $libraries/ceph/erasure-code
osd class dir = $libraries/rados-classes
mon data = $work/mon
mon data avail crit = 0
osd data = $work/osd
osd objectstore = memstore
memstore device bytes = 4294967296
osd pool default size = 1
osd pool default pg num = 8
osd crush chooseleaf type = 0
rgw data = $work
rgw crypt require ssl = false
rgw crypt s3 kms backend = testing
rgw crypt s3 kms encryption keys = $KMS_KEY=$KMS_SECRET
[mon]
public addr = v2:127.0.0.1:$port
END
  mkdir "$work/osd"
  ceph_step monmaptool --create --fsid "$fsid" --addv a "[v2:127.0.0.1:$port]" "$work/monmap"
  ceph_step ceph-mon --mkfs -i a --monmap "$work/monmap"
  ceph_daemon ceph-mon -i a
  ceph_step ceph osd create
  ceph_step ceph-osd --mkfs -i 0
  ceph_daemon ceph-osd -i 0
  ceph_step radosgw-admin user create --uid "$ACCESS_KEY" --display-name Test \
    --access-key "$ACCESS_KEY" --secret "$SECRET" --caps 'buckets=*'
}

stop_daemons() {
  if [ "${#daemons[@]}" -eq 0 ]; then return; fi
  { kill -KILL "${daemons[@]}" && wait "${daemons[@]}"; } 2> /dev/null || true
  daemons=()
}

serve() {  # store, directory, port
  if [ "$1" = ceph ]; then
    exec_ceph radosgw -d --rgw-frontends "beast endpoint=127.0.0.1:$3"
  fi
  MINIO_ROOT_USER=$ACCESS_KEY MINIO_ROOT_PASSWORD=$SECRET MINIO_BROWSER=off MINIO_UPDATE=off \
    MINIO_KMS_SECRET_KEY=$KMS_KEY:$KMS_SECRET \
    exec build/minio/bin/minio server --address "127.0.0.1:$3" --certs-dir "$2/certs" "$2/objects"
}

run_tests() {  # test program, stores...
  local program=$1 store status=0
  shift
  daemons=()
  work=$(mktemp -d)
  trap 'stop_daemons; rm -rf "$work"' EXIT
  for store in "$@"; do
    case $store in
      minio)
        install_from_conda_forge minio minio-server $MINIO_VERSION || fail "MinIO is missing"
        ;;
      ceph)
        unpack_ceph
        start_ceph
        ;;
      *) fail "there is no store named $store. The stores are minio and ceph" ;;
    esac
    echo "Testing $store"
    QUOKKA_S3_SERVER=$store GTEST_FILTER=${GTEST_FILTER:-*S3*:RemoteRestore.*} \
      scripts/dev/run_tests.py --by-suite --timeout 600 "$program" || status=1
    stop_daemons
  done
  return $status
}

case ${1:-} in
  test) run_tests "${@:2}" ;;
  serve) serve "${@:2}" ;;
  *) fail "run \`make real-stores-test\`" ;;
esac
