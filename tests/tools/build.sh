#!/bin/sh
# What compiling needs beside Rust: a linker, a C compiler, clang (for RTP in the kernel), CMake (for Opus), and
# libraries for fax and G.729.
set -eu
here=$(dirname "$0")
if ! command -v cargo >/dev/null 2>&1; then
    echo "install: no cargo; install Rust first: https://rustup.rs" >&2
    exit 1
fi
exec "$here/apt.sh" gcc=cc clang=clang libc6-dev=- cmake=cmake libspandsp-dev=- libtiff-dev=- libseccomp-dev=- libbcg729-dev=-
