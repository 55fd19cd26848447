#!/usr/bin/env bash
# Makes a signing key for a test, without a passphrase, and prints its fingerprint: test-key.sh FOLDER
# FOLDER becomes a GnuPG home, to be named in GNUPGHOME. GnuPG's agent ends when the folder is deleted.
set -eu -o pipefail
home=${1:?usage: test-key.sh FOLDER}
mkdir -m 700 "$home"
gpg --homedir "$home" --batch --quiet --passphrase '' \
    --quick-generate-key 'Tandem test key <test@tandem.example>' ed25519 sign 7d
gpg --homedir "$home" --batch --quiet --with-colons --list-secret-keys | awk -F: '$1 == "fpr" { print $10 }'
