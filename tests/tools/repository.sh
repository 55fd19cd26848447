#!/bin/sh
# Installs the programs that make and sign an apt repository.
set -eu
exec "$(dirname "$0")/apt.sh" apt-utils=apt-ftparchive gpg=gpg gpg-agent=gpg-agent gpgv=gpgv
