#!/bin/sh
# The programs of the tests of TURN and of the cloud scripts. Only `make chaos` needs them.
set -eu
exec "$(dirname "$0")/apt.sh" coturn=turnserver nftables=nft curl=curl jq=jq
