#!/bin/sh
# The other browser: `make chaos` tries it.
set -eu
exec "$(dirname "$0")/apt.sh" firefox-esr=firefox-esr
