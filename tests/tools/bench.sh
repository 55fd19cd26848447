#!/bin/sh
# The peers that `make bench` measures beside Tandem: Kamailio, rtpengine (userspace), Asterisk, etcd, SQLite; jq for
# the tables; faketime for the end of a month.
set -eu
# The parts with network namespaces also need ip, ethtool, sysctl and openssl.
"$(dirname "$0")/apt.sh" iproute2=ip ethtool=ethtool procps=sysctl openssl=openssl kamailio=kamailio \
    rtpengine-daemon=rtpengine etcd-server=etcd sqlite3=sqlite3 jq=jq faketime=faketime curl=curl \
    time=/usr/bin/time eatmydata=eatmydata
"$(dirname "$0")/asterisk.sh" || echo "install: no Asterisk, so its figures will be missing" >&2
