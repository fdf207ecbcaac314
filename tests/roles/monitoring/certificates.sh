#!/bin/sh
# Creates the exporters' CA and certificate in the directory $1.
set -e
mkdir -p "$1"; cd "$1"
new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -noenc -days 2'
$new -subj /CN=ca -addext keyUsage=critical,keyCertSign -keyout ca.key -out ca.pem
$new -subj /CN=m1 -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -CA ca.pem -CAkey ca.key \
  -keyout tls.key -out tls.crt
