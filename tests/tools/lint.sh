#!/bin/sh
# Installs the tools of tests/lint/run: shellcheck, gcc, ruff, mypy and ESLint. Skips those that are up to date.
set -eu
here=$(dirname "$0")
"$here/apt.sh" shellcheck=shellcheck gcc=gcc libc6-dev=-
"$here/python.sh"

if ! command -v npm >/dev/null 2>&1 || [ "$(node -p 'process.versions.node.split(".")[0]')" -lt 20 ]; then
    echo "install: ESLint needs Node.js 20.19 or later and npm; install them first: https://nodejs.org" >&2
    exit 1
fi
cd "$here/../../tests/lint"
inputs=$(cat package.json package-lock.json | sha256sum)
if [ -x node_modules/.bin/eslint ] && [ "$inputs" = "$(cat node_modules/.installed 2>/dev/null)" ]; then
    exit 0
fi
echo "install: ESLint in tests/lint/node_modules"
npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error
echo "$inputs" >node_modules/.installed
