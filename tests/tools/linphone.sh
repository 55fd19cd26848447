#!/bin/sh
# Linphone's console client, and nft for the NAT in front of each softphone. Only `make chaos` needs them.
set -eu
exec "$(dirname "$0")/apt.sh" linphone-cli=linphonec nftables=nft
