#!/bin/sh
# Makes a small STIR/SHAKEN PKI with OpenSSL: pki.sh FOLDER [CRL_URL]
# root.pem is the STI-CA's root, and crl.der revokes the signer `revoked`. Each signer has NAME.key and the chain NAME.pem.
set -eu
cd "$1"
crl=${2:+crlDistributionPoints=URI:$2}
# A TNAuthList with the service provider code 1234.
authority=1.3.6.1.5.5.7.1.26=DER:3008a006160431323334

# issue NAME DAYS CA EXTENSION...
issue() {
    name=$1 days=$2 ca=$3
    shift 3
    printf '%s\n' "$@" >"$name.ext"
    openssl ecparam -name prime256v1 -genkey -noout -out "$name.key"
    openssl req -new -key "$name.key" -subj "/CN=SHAKEN $name" -out "$name.csr"
    if [ "$ca" = "$name" ]; then set -- -signkey "$name.key"; else set -- -CA "$ca.pem" -CAkey "$ca.key" -CAcreateserial; fi
    openssl x509 -req -in "$name.csr" -days "$days" -extfile "$name.ext" -out "$name.pem" "$@"
    if [ "$ca" = intermediate ]; then cat intermediate.pem >>"$name.pem"; fi
}

issue root 3650 root basicConstraints=critical,CA:TRUE keyUsage=critical,keyCertSign,cRLSign
issue intermediate 3650 root basicConstraints=critical,CA:TRUE keyUsage=critical,keyCertSign,cRLSign
for signer in own other revoked; do
    issue $signer 365 intermediate basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature $authority "$crl"
done
issue expiring 2 intermediate $authority
issue plain 365 intermediate keyUsage=critical,digitalSignature
issue untrusted 365 untrusted $authority

printf '%s\n' '[ca]' default_ca=sti '[sti]' database=index crlnumber=number default_md=sha256 default_crl_days=30 \
    certificate=intermediate.pem private_key=intermediate.key >ca.cnf
: >index
echo 01 >number
openssl ca -config ca.cnf -revoke revoked.pem
openssl ca -config ca.cnf -gencrl -out crl.pem
openssl crl -in crl.pem -outform DER -out crl.der
