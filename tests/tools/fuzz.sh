#!/bin/sh
# What `make fuzz` needs: a C++ compiler for libFuzzer, and cargo-fuzz in target/tools. Skips what is there.
set -eu
here=$(dirname "$0")
tools=${CARGO_TARGET_DIR:-$here/../../target}/tools
"$here/apt.sh" g++=c++
PATH=$tools/bin:$PATH
command -v cargo-fuzz >/dev/null || cargo install --locked --root "$tools" cargo-fuzz@0.13.2
