#!/usr/bin/env bash
# Creates a test CA and certificates signed by it. In production, use your organization's CA.
#
#   make-certificates.sh --dir certificates localhost 127.0.0.1 broker-1.example.com
#   make-certificates.sh --dir certificates --client alice
set -euo pipefail

PROGRAM=$(basename "$0")
usage="USAGE: $PROGRAM [--dir DIR] [--days N] NAME...
       $PROGRAM [--dir DIR] [--days N] --client USER

Creates certificates for testing TLS and mTLS. The first form writes DIR/broker.pem, a keystore
for the given host names and IP addresses. The second writes DIR/USER.pem, a client's keystore.
The first run also creates the CA. Use its certificate, DIR/authority.pem, as the truststore.

  --dir DIR  Output directory (default: certificates).
  --days N   Validity of the certificate in days (default: 365)."

fail() {
  echo "$PROGRAM: $*" >&2
  exit 1
}

directory=certificates days=365 user="" names=()
while [ $# -gt 0 ]; do
  case $1 in
    --help | -h) echo "$usage" && exit 0 ;;
    --dir | --days | --client)
      [ $# -ge 2 ] || fail "$1 needs a value"
      case $1 in --dir) directory=$2 ;; --days) days=$2 ;; --client) user=$2 ;; esac
      shift
      ;;
    -*) fail "unknown option $1. $usage" ;;
    *) names+=("$1") ;;
  esac
  shift
done
[[ $days =~ ^[1-9][0-9]{0,4}$ ]] || fail "--days $days is not a number of days"
[ -n "$user" ] || [ "${#names[@]}" -gt 0 ] || fail "no name is given. $usage"
[ -z "$user" ] || [ "${#names[@]}" -eq 0 ] || fail "--client takes one user and no other names"
[[ $user =~ ^[A-Za-z0-9._-]*$ ]] ||
  fail "a user's name has letters, digits, dots, dashes and underscores here, not '$user'"
command -v openssl > /dev/null || fail "openssl is missing: apt-get install openssl"

mkdir -p "$directory"  # before the umask, so that everyone can read the CA certificate in it
umask 077
authority=$directory/authority
if [ ! -e "$authority.key" ]; then
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -keyout "$authority.key" -out "$authority.pem" -days 3650 \
    -subj "/O=Quokka/CN=Test authority" 2> /dev/null || fail "openssl cannot make $authority.pem"
  chmod 644 "$authority.pem"  # every client needs to read it
fi

# The subject alternative names: the hosts and addresses to which clients may connect.
alternatives=""
for name in "${names[@]}"; do
  [[ $name =~ ^[A-Za-z0-9.:*_-]+$ ]] || fail "'$name' is neither a host name nor an address"
  kind=DNS
  [[ $name =~ ^[0-9.]+$ || $name == *:* ]] && kind=IP
  alternatives+="${alternatives:+,}$kind:$name"
done

made=$directory/${user:-broker}
extensions=$(mktemp)
trap 'rm -f "$extensions" "$made.csr" "$made.key" "$made.crt"' EXIT
if [ -n "$user" ]; then
  echo "extendedKeyUsage=clientAuth"
else
  printf 'extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=%s\n' "$alternatives"
fi > "$extensions"
sign() {
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$made.key" \
    -out "$made.csr" -subj "/O=Quokka/CN=${user:-broker}" &&
    openssl x509 -req -in "$made.csr" -CA "$authority.pem" -CAkey "$authority.key" \
      -CAcreateserial -CAserial "$authority.serial" -days "$days" \
      -extfile "$extensions" -out "$made.crt"
}
sign 2> /dev/null || fail "openssl cannot make $made.pem"
cat "$made.key" "$made.crt" "$authority.pem" > "$made.pem"

here=$(cd "$directory" && pwd)
if [ -n "$user" ]; then
  echo "For a Java client" \
    "(with librdkafka: ssl.key.location, ssl.certificate.location, ssl.ca.location):"
else
  echo "For server.properties:"
fi
echo "ssl.keystore.type=PEM
ssl.keystore.location=$here/${user:-broker}.pem
ssl.truststore.type=PEM
ssl.truststore.location=$here/authority.pem"
