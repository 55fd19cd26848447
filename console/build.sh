#!/bin/sh
# Builds the console into console/dist, which `cargo build` embeds. The script does nothing if no source has changed.
# Without Node.js it succeeds too, and the binary then reports that it has no console.
# With the argument `check`, it only checks the types.
set -eu
cd "$(dirname "$0")"
if ! command -v npm >/dev/null 2>&1 || [ "$(node -p 'process.versions.node.split(".")[0]')" -lt 20 ]; then
    echo "console: no Node.js 20; building without the console" >&2
    exit 0
fi
changed() { find src public ./*.json ./*.ts ./*.mjs index.html build.sh -newer dist/app.js.br; }
[ -e dist/app.js.br ] && [ -z "$(changed)" ] && exit 0
echo "console: ${1:-build}"
if [ ! -d node_modules ] || [ -n "$(find package-lock.json -newer node_modules)" ]; then
    npm ci --no-audit --no-fund --loglevel=error
fi
npm run --silent "${1:-build}"
