#!/bin/sh
# Builds tandem-fax beside the switch: fax/build.sh FOLDER
set -eu
here=$(dirname "$0")
[ -e "$1/tandem-fax" ] && [ -z "$(find "$here/" -type f -newer "$1/tandem-fax")" ] && exit 0
mkdir -p "$1"
exec cc -O2 -Wall -Wextra -Werror -fstack-protector-strong -o "$1/tandem-fax" "$here"/*.c -lspandsp -ltiff -lseccomp -lm
