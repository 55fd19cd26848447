#!/bin/sh
# Installs the programs with which deploy/container/try.sh runs the image.
set -eu
exec "$(dirname "$0")/apt.sh" podman=podman docker-compose=docker-compose runc=runc iproute2=ip procps=pgrep \
    curl=curl jq=jq
