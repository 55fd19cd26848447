#!/bin/sh
# Installs a test server from tests/e2e/integrations/NAME with its npm packages. Does nothing if it is up to date.
#
# Usage: tests/tools/npm-server.sh NAME FOLDER
set -eu
source=$(realpath "$(dirname "$0")/../e2e/integrations/$1") folder=$2

mkdir -p "$folder"
exec 9>"$folder.lock"
flock 9
cp "$source/server.mjs" "$source/package.json" "$source/package-lock.json" "$folder"
cd "$folder"
if ! cmp -s package-lock.json installed; then
    npm ci --silent --no-audit --no-fund --ignore-scripts
    cp package-lock.json installed
fi
