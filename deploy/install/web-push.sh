#!/bin/sh
# Installs the Web Push service of the push notification tests. Does nothing if it is up to date.
#
# Usage: deploy/install/web-push.sh FOLDER
set -eu
source=$(realpath "$(dirname "$0")/../../tests/integrations/web-push") folder=$1

mkdir -p "$folder"
exec 9>"$folder.lock"
flock 9
cp "$source/server.mjs" "$source/package.json" "$source/package-lock.json" "$folder"
cd "$folder"
if ! cmp -s package-lock.json installed; then
    npm ci --silent --no-audit --no-fund --ignore-scripts
    cp package-lock.json installed
fi
