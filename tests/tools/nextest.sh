#!/bin/sh
# Installs cargo-nextest into ${CARGO_TARGET_DIR:-target}/nextest-tool, unless the PATH has one that is new enough.
# Debian 12 has no package of it. Without micromamba it is compiled, which takes some minutes.
set -eu
cd "$(dirname "$0")/../.."
version=$(sed -n 's/^nextest-version = "\(.*\)"/\1/p' .config/nextest.toml)
folder=$(realpath -m "${CARGO_TARGET_DIR:-target}/nextest-tool")
found=$(PATH=$folder/bin:$PATH cargo-nextest --version 2>/dev/null | awk 'NR == 1 { print $2 }')
if printf '%s\n' "$version" "${found:-0}" | sort --version-sort --check=quiet; then
    exit 0
fi
echo "install: cargo-nextest in $folder"
rm -rf "$folder"
if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge \
        "cargo-nextest=$version"
else
    CARGO_PROFILE_DEV_DEBUG=false cargo install --locked --debug --root "$folder" --target-dir "$folder/build" \
        "cargo-nextest@$version"
    rm -rf "$folder/build"
fi
