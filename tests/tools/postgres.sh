#!/bin/sh
# Debian's PostgreSQL server, for the test of CDR feeds. Only `make chaos` needs it.
set -eu
ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || exec "$(dirname "$0")/apt.sh" postgresql=-
