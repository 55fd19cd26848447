#!/bin/sh
# pebble is the ACME server of the tests, and curl fetches its root certificate. Only `make chaos` needs them.
# Debian 12's pebble lacks renewal information (RFC 9773), so this unpacks that of Debian 13 from the same archive.
set -eu
"$(dirname "$0")/apt.sh" curl=curl
folder=$(realpath -m "${CARGO_TARGET_DIR:-$(dirname "$0")/../../target}")/pebble
[ ! -x "$folder/usr/bin/pebble" ] || exit 0
mkdir -p "$folder/lists/partial"
cd "$folder"
get() {
    apt-get -qq -o Dir::Etc::SourceList="$folder/sources.list" -o Dir::Etc::SourceParts=- \
        -o Dir::State::Lists="$folder/lists" -o Dir::Cache="$folder" -o APT::Sandbox::User="$(id -un)" "$@"
}
# shellcheck disable=SC2016 # apt expands it
archive=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | head -n 1)
echo "deb $archive trixie main" >sources.list
get update
get download pebble
dpkg-deb --extract pebble_*.deb .
rm -r lists pebble_*.deb
