#!/bin/sh
# The peers that `make bench` measures beside Tandem: Kamailio, rtpengine (userspace), etcd, SQLite; jq for the tables; faketime for the end of a month.
set -eu
# The part `provider` also needs ip, sysctl and openssl.
exec "$(dirname "$0")/apt.sh" iproute2=ip procps=sysctl openssl=openssl kamailio=kamailio \
    rtpengine-daemon=rtpengine etcd-server=etcd sqlite3=sqlite3 jq=jq faketime=faketime curl=curl \
    time=/usr/bin/time eatmydata=eatmydata
