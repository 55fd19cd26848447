#!/usr/bin/env bash
# Prints the package's maintainer: TANDEM_MAINTAINER, or else the first valid user ID of the signing key.
set -eu -o pipefail
key=$("$(dirname "$0")/key.sh")
user_id=$(gpg --batch --with-colons --list-keys "$key" | awk -F: '$1 == "uid" && $2 != "r" && !seen++ { print $10 }')
# GnuPG writes a colon as \x3a.
maintainer=${TANDEM_MAINTAINER:-$(printf %b "$user_id")}
form='^[^<>[:cntrl:]]+ <[^<>@[:space:]]+@[^<>@[:space:]]+>$'
if ! [[ $maintainer =~ $form ]]; then
    echo "release: the maintainer \"$maintainer\" is not NAME <ADDRESS>; set TANDEM_MAINTAINER" >&2
    exit 1
fi
echo "$maintainer"
