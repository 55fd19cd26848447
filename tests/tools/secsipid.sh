#!/bin/sh
# secsipidx and Kamailio's module for it, which sign and verify STIR/SHAKEN calls. Only `make chaos` needs them.
set -eu
exec "$(dirname "$0")/apt.sh" secsipidx=secsipidx kamailio-secsipid-modules=-
