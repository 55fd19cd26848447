#!/usr/bin/env bash
# Records the profile for the compiler's profile-guided optimisation (decision 0075). `make build PGO=yes` runs it.
#
# Usage: RUSTC_WORKSPACE_WRAPPER=$PWD/deploy/pgo-rustc.sh deploy/pgo.sh FOLDER
# FOLDER is Cargo's release folder. The profile is FOLDER/pgo/profile, and is kept until a source file changes.
# If the training fails, the script says so, leaves no profile, and succeeds. The logs are in FOLDER/pgo.
set -u -o pipefail

folder=$(realpath -m "${1:?usage: deploy/pgo.sh FOLDER}")
work=$folder/pgo
cargo=${CARGO:-cargo}
cd "$(dirname "$0")/.." || exit 1
# shellcheck source=deploy/training.sh
. deploy/training.sh

give_up() {
    echo "pgo: warning: there is no profile, so the binary will work but need more CPU time: $*" >&2
    exit 0
}

# Cargo does not know that the wrapper changes the flags.
clean_packages() {
    local packages
    read -r -a packages < <(deploy/pgo-rustc.sh --packages)
    $cargo clean --quiet --release "${packages[@]/#/--package=}"
}

hash_inputs() {
    {
        rustc -vV
        echo "$PWD ${RUSTFLAGS:-} $profdata"
        env | grep '^CARGO_PROFILE_RELEASE_' | sort
        find Cargo.{toml,lock} ./*/Cargo.toml deploy/{pgo,pgo-rustc,training}.sh \
            {actors,callflow,cluster,encoding,integrations,media,sip,state,switching,transport}/src -type f -print0 |
            sort -z | xargs -0 cat
    } | sha256sum
}

train() {
    echo "pgo: building the instrumented binary"
    TANDEM_PGO_TRAINING=1 $cargo build --release -p tandem -p tandem-phones --bin tandem --bin tandem-phones ||
        give_up "the instrumented build failed"
    echo "pgo: running the workload"
    LLVM_PROFILE_FILE=$work/profiles/node.%p.profraw start_demo "$folder/tandem" ||
        give_up "the demo did not start; see $work/demo.log"
    workload || give_up "the workload failed; see $work/phones.log"
    stop_instrumented_workers profraw || give_up "a node wrote no profile into $work/profiles"
    stop_demo
    # --sparse omits the functions that never ran. The compiler then optimises them as usual, and not for size.
    "$profdata" merge --sparse -o "$work/merged" "$work"/profiles/* 2>"$work/merge.log" || give_up "see $work/merge.log"
    mv "$work/merged" "$work/profile"
    rm -rf "$work/profiles"
}

# The format of raw profiles changes with LLVM's version.
llvm=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
profdata=$(command -v "$(rustc --print target-libdir)/../bin/llvm-profdata" || command -v "llvm-profdata-$llvm")
inputs=$(hash_inputs)
if [ "$inputs" != "$(cat "$work/inputs" 2>/dev/null)" ]; then
    rm -rf "$work"
    mkdir -p "$work" && clean_packages || exit 1
    if [ -n "$profdata" ]; then
        (
            trap stop_demo EXIT
            trap 'exit 130' INT TERM
            train
        ) && clean_packages || exit 1
        [ -s "$work/profile" ] || exit 0
    fi
    echo "$inputs" >"$work/inputs"
fi
[ -n "$profdata" ] || give_up "install llvm-profdata-$llvm, or run \`rustup component add llvm-tools\`"
