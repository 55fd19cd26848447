#!/bin/sh
# sngrep is the HEP collector of the tests. Only `make chaos` needs it.
set -eu
exec "$(dirname "$0")/apt.sh" sngrep=sngrep
