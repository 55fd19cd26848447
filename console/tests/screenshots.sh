#!/usr/bin/env bash
# Regenerates docs/pictures from a new demo with sample data.
#
# Usage: console/tests/screenshots.sh TANDEM_BINARY
set -eu -o pipefail
work=$(mktemp -d)
subnet=127.0.41
"$1" demo --dir "$work/demo" --subnet $subnet --sample-data >"$work/screen" &
demo=$!
trap 'kill $demo; wait $demo || true; rm -rf "$work"' EXIT
until grep -q '^ready' "$work/screen"; do
    kill -0 $demo
    sleep 0.5
done
token=$(sed -n 's/.*"admin_token": *"\([^"]*\)".*/\1/p' "$work/demo/credentials.json")
TANDEM_URL=http://$subnet.1:8080 TANDEM_TOKEN=$token npm --prefix "$(dirname "$0")/.." run --silent screenshots
