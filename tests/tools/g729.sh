#!/bin/sh
# Linphone and ffmpeg, for tests/g729/run. Only `make chaos` needs them.
set -eu
exec "$(dirname "$0")/apt.sh" linphone-cli=linphonec ffmpeg=ffmpeg iproute2=ip
