#!/bin/sh
# The proxies, phones and servers of tests/proxies/run. Only `make chaos` needs it.
set -eu
here=$(dirname "$0")
"$here/apt.sh" nginx=nginx haproxy=haproxy kamailio=kamailio chromium=chromium iproute2=ip nftables=nft \
    dnsmasq-base=dnsmasq openssl=openssl python3-aiosmtpd=aiosmtpd
"$here/python.sh"
exec "$here/npm-server.sh" oidc "${CARGO_TARGET_DIR:-$here/../../target}/oidc"
