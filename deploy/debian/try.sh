#!/usr/bin/env bash
# Tries the Debian package where it belongs: on a Debian 12 with its own systemd. inside.sh has the steps.
# As root: try.sh PACKAGE G729_PACKAGE
set -eu -o pipefail
here=$(dirname "$0")
# shellcheck source=machines.sh
. "$here/machines.sh"
enter_namespaces "$@"

new_machine 1
install -m 644 "$1" "$work/n1/root/tandem.deb"
install -m 644 "$2" "$work/n1/root/tandem-g729.deb"
install -m 755 "$here/inside.sh" "$work/n1/root/inside.sh"
boot 1
on 1 /root/inside.sh
