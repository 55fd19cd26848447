#!/bin/sh
# BOLT reorders the release binary (deploy/bolt.sh). Without it, or without root, the build gives a slower binary.
"$(dirname "$0")/apt.sh" bolt-22=llvm-bolt-22 || echo "install: going on without BOLT"
