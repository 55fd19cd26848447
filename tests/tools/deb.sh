#!/bin/sh
# What `make deb` packs the program with.
set -eu
exec "$(dirname "$0")/apt.sh" dpkg-dev=dpkg-shlibdeps binutils=strip python3=python3
