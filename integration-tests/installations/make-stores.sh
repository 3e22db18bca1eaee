#!/usr/bin/env bash
# usage: make-stores.sh DIR
#
# Creates a CA, certificates for a broker and for the clients alice and bob, and the broker's stores
# in every format that installers use. The certificate in stranger/ has another CA.
set -euo pipefail
make_certificates=$(readlink -f "$(dirname "$0")/../../scripts/make-certificates.sh")
cd "$1"
"$make_certificates" --dir . localhost 127.0.0.1 127.0.0.2
"$make_certificates" --dir . --client alice
"$make_certificates" --dir . --client bob
"$make_certificates" --dir stranger --client alice

password="store-secret"
openssl pkey -in broker.pem -out broker.key
openssl x509 -in broker.pem -out broker.crt
openssl pkcs12 -export -in broker.pem -name broker -passout pass:$password -out keystore.p12
run_keytool() { keytool -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -noprompt "$@"; }
for type in jks jceks; do
  run_keytool -importkeystore -srckeystore keystore.p12 -srcstorepass $password \
    -destkeystore keystore.$type -deststoretype $type -deststorepass $password
done
for store in jks:jks pkcs12:p12; do
  run_keytool -importcert -alias ca -file authority.pem -storetype "${store%:*}" \
    -keystore "truststore.${store#*:}" -storepass $password
done
