#!/bin/sh
# Installs cargo-deny from conda-forge into ${CARGO_TARGET_DIR:-target}/deny, and fetches the crates that it reads.
# Debian 12 has no package of it. Without micromamba, tests/run uses a cargo-deny on the PATH, or skips the check.
set -eu
root=$(realpath "$(dirname "$0")/../..")
package=cargo-deny=0.19.0 folder=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/deny")

# A build fetches only the crates that it compiles, but cargo-deny reads all of Cargo.lock.
cargo fetch --quiet --locked --manifest-path "$root/Cargo.toml"

mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock 9
[ "$(cat "$folder/installed" 2>/dev/null)" != "$package" ] || exit 0
if ! command -v micromamba >/dev/null; then
    command -v cargo-deny >/dev/null || echo "install: going on without cargo-deny, which needs micromamba on the PATH"
    exit 0
fi
echo "install: cargo-deny in $folder"
rm -rf "$folder"
micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$package"
echo "$package" >"$folder/installed"
