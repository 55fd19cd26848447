#!/usr/bin/env bash
# Builds all that is published from a program that is built already: build.sh PROGRAM FOLDER
# It replaces an earlier release in FOLDER, and only when every part is complete. The key is TANDEM_SIGNING_KEY.
# MANUAL names the output of `make docs`. advisories.sh has the settings for the check of the dependencies.
set -eu -o pipefail
umask 022
[ $# = 2 ] || { echo "usage: build.sh PROGRAM FOLDER" >&2; exit 2; }
here=$(dirname "$0")
python=${CARGO_TARGET_DIR:-$here/../../target}/release-python/bin/python
key=$("$here/key.sh")
TANDEM_MAINTAINER=$("$here/maintainer.sh")
export TANDEM_MAINTAINER
folder=$(realpath -m "$2")
if [ -e "$folder" ] && [ -n "$(ls -A "$folder")" ] && [ ! -e "$folder/SHA256SUMS" ]; then
    echo "release: $folder is not empty, and holds no release" >&2
    exit 1
fi
"$here/advisories.sh"
mkdir -p "$(dirname "$folder")"
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT
dist=$work/dist

echo "release: $("$1" --version), signed by $key"
package=$("$here/../debian/build.sh" "$1" "$dist")
encoder=$("$here/../debian/build-g729.sh" "$package" "$dist")
echo "release: the SBOM"
"$python" -B "$here/sbom.py" "$package" >"${package%.deb}.cdx.json"
echo "release: the OCI image"
"$here/../container/build.sh" "$package" "$dist" "$encoder" >/dev/null
echo "release: the apt repository and the checksums"
"$here/repository.sh" "$dist/apt" "$package" "$encoder"
cp "$dist/apt/tandem.gpg" "$dist/"
(cd "$dist" && sha256sum tandem* >SHA256SUMS)
gpg --local-user "$key" --digest-algo SHA512 --armor --detach-sign "$dist/SHA256SUMS"

rm -rf "$folder"
mv "$dist" "$folder"
ls -1d "$folder"/*
