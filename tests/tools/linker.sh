#!/bin/sh
# mold links the tests several times as fast as GNU ld. Without it, or without root, everything works as well.
"$(dirname "$0")/apt.sh" mold=mold || echo "install: going on without mold"
