#!/bin/sh
# Installs SeaweedFS from conda-forge, as the S3 server of the tests. Does nothing if it is up to date.
#
# Usage: tests/tools/seaweedfs.sh FOLDER
set -eu
package=seaweedfs=4.18 folder=$1

exec 9>"$folder.lock"
flock 9
[ "$(cat "$folder/installed" 2>/dev/null)" != "$package" ] || exit 0
if ! command -v micromamba >/dev/null; then
    echo "install: SeaweedFS needs micromamba on the PATH" >&2
    exit 1
fi
rm -rf "$folder"
micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$package"
echo "$package" >"$folder/installed"
