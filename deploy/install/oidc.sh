#!/bin/sh
# Installs the OpenID Connect server of the single sign-on tests. Does nothing if it is up to date.
#
# Usage: deploy/install/oidc.sh FOLDER
set -eu
source=$(realpath "$(dirname "$0")/../../tests/integrations/oidc") folder=$1

mkdir -p "$folder"
exec 9>"$folder.lock"
flock 9
cp "$source/server.mjs" "$source/package.json" "$source/package-lock.json" "$folder"
cd "$folder"
if ! cmp -s package-lock.json installed; then
    npm ci --silent --no-audit --no-fund --ignore-scripts
    cp package-lock.json installed
fi
