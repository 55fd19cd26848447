#!/usr/bin/env bash
# Prints the fingerprint of the key that TANDEM_SIGNING_KEY names in the user's GnuPG keyring, once it has signed a
# test message. Otherwise it says what is missing.
set -eu -o pipefail
fail() {
    echo "release: $1; see docs/internals/releasing.md" >&2
    exit 1
}

key=${TANDEM_SIGNING_KEY:-}
[ -n "$key" ] || fail "set TANDEM_SIGNING_KEY to the fingerprint of the publisher's OpenPGP key"
keys=$(gpg --batch --with-colons --list-secret-keys -- "$key") || fail "GnuPG has no secret key \"$key\""
[ "$(grep -c '^sec:' <<<"$keys")" = 1 ] || fail "\"$key\" matches several keys: give a fingerprint"
fingerprint=$(awk -F: '$1 == "fpr" { print $10; exit }' <<<"$keys")
gpg --local-user "$fingerprint" --detach-sign <<<test >/dev/null || fail "the key $fingerprint cannot sign"
echo "$fingerprint"
