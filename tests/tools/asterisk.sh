#!/bin/sh
# Asterisk, for tests/asterisk/run. Debian 12 has none, so this unpacks that of Debian 11, with its libraries, from the
# same archive. It runs in a chroot. Only `make chaos` and `make bench` need it.
set -eu
"$(dirname "$0")/apt.sh" mmdebstrap=mmdebstrap debian-archive-keyring=- iproute2=ip nftables=nft openssl=openssl \
    dnsmasq-base=dnsmasq
folder=$(realpath -m "${CARGO_TARGET_DIR:-$(dirname "$0")/../../target}")/asterisk
[ ! -x "$folder/usr/sbin/asterisk" ] || exit 0
# shellcheck disable=SC2016 # apt expands it
archive=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | head -n 1)
[ -n "$archive" ] || { echo "install: apt knows no Debian archive; run apt-get update" >&2; exit 1; }
# An interrupted run must not look like a complete one.
rm -rf "$folder" "$folder.partial"
mkdir -p "$folder.partial"
mmdebstrap --quiet --variant=extract --include=asterisk --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
    bullseye "$folder.partial" "deb $archive bullseye main"
mv "$folder.partial" "$folder"
