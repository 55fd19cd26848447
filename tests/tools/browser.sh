#!/bin/sh
# The browser in which the console's phone is tried.
set -eu
exec "$(dirname "$0")/apt.sh" chromium=chromium
