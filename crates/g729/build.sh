#!/bin/sh
# Builds tandem-g729 into a folder: crates/g729/build.sh FOLDER. It needs libbcg729-dev and libseccomp-dev.
set -eu
here=$(dirname "$0")
[ -e "$1/tandem-g729" ] && [ -z "$(find "$here/" -type f -newer "$1/tandem-g729")" ] && exit 0
mkdir -p "$1"
exec cc -O2 -Wall -Wextra -Werror -fstack-protector-strong -o "$1/tandem-g729" "$here/tandem-g729.c" -lbcg729 -lseccomp
