#!/bin/sh
# Kamailio, rtpengine and Asterisk, for tests/carrier/run. Only `make chaos` needs it.
set -eu
"$(dirname "$0")/apt.sh" kamailio=kamailio rtpengine-daemon=rtpengine
exec "$(dirname "$0")/asterisk.sh"
