#!/bin/sh
# pebble is the ACME server of the tests, and curl fetches its root certificate. Only `make chaos` needs them.
set -eu
exec "$(dirname "$0")/apt.sh" pebble=pebble curl=curl
