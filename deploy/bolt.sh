#!/usr/bin/env bash
# Reorders the code of a release binary with LLVM BOLT, so that calls take less CPU time (decision 0073).
#
# Usage: deploy/bolt.sh FOLDER
# FOLDER holds `tandem`, linked with --emit-relocs, and `tandem-phones`. An instrumented copy runs a workload as a demo
# cluster on 127.0.39.x. The reordered binary must then pass the same workload before it replaces FOLDER/tandem.
# If a step fails, the script says so, keeps the plain binary, and succeeds. The logs are in FOLDER/bolt.
set -u -o pipefail

folder=$(realpath "${1:?usage: deploy/bolt.sh FOLDER}")
work=$folder/bolt
training=$(dirname "$0")/training.sh
# shellcheck source=deploy/training.sh
. "$training"

give_up() {
    echo "bolt: warning: $folder/tandem is not reordered, so it works but needs more CPU time: $*" >&2
    exit 0
}

is_reordered() {
    readelf --section-headers --wide "$1" | grep -F .bolt.org.text >/dev/null
}

collect_profile() {
    echo "bolt: instrumenting, which takes some minutes"
    mkdir "$work/instrumented" "$work/profiles"
    llvm-bolt-22 "$folder/tandem" -o "$work/instrumented/tandem" -instrument \
        -instrumentation-file="$work/profiles/node" -instrumentation-file-append-pid >"$work/instrument.log" 2>&1 ||
        give_up "see $work/instrument.log"
    echo "bolt: running the workload"
    start_demo "$work/instrumented/tandem" || give_up "the demo did not start; see $work/demo.log"
    workload || give_up "the workload failed; see $work/phones.log"
    stop_instrumented_workers fdata || give_up "a node wrote no profile into $work/profiles"
    stop_demo
    merge-fdata-22 "$work"/profiles/* >"$work/profile" 2>"$work/merge.log" || give_up "see $work/merge.log"
    rm -rf "$work/instrumented" "$work/profiles"
}

reorder() {
    echo "bolt: reordering"
    # -lite rewrites only the functions that the workload ran. Of those, only Rust's (_Z, _R) and the allocator's (mi_,
    # _mi_) are rewritten: the ciphers' assembly picks its path by CPU model, so that one machine cannot check it.
    llvm-bolt-22 "$folder/tandem" -o "$work/tandem" -data "$work/profile" -lite=1 \
        -skip-funcs='[^_m].*,m[^i].*,_[^ZRm].*,_m[^i].*' -reorder-blocks=ext-tsp -reorder-functions=cdsort \
        -split-functions -split-all-cold -split-eh >"$work/reorder.log" 2>&1 ||
        give_up "see $work/reorder.log"
    echo "bolt: checking the result"
    start_demo "$work/tandem" || give_up "the reordered binary did not start; see $work/demo.log"
    workload || give_up "the reordered binary failed the workload; see $work/phones.log"
    stop_demo
}

! is_reordered "$folder/tandem" || exit 0
[ "$(uname -m)" = x86_64 ] || give_up "BOLT is used only on x86-64"
command -v llvm-bolt-22 >/dev/null || give_up "llvm-bolt-22 is not installed"

# Cargo puts the plain binary back with every build, also if nothing has changed.
inputs=$(cat "$folder/tandem" "$0" "$training" | sha256sum)
if [ "$inputs" != "$(cat "$work/inputs" 2>/dev/null)" ]; then
    trap stop_demo EXIT
    trap 'exit 130' INT TERM
    rm -rf "$work"
    mkdir "$work" || exit 1
    collect_profile
    reorder
    echo "$inputs" >"$work/inputs"
fi
# The plain binary is a hard link into Cargo's cache, which must stay unchanged.
cp --remove-destination "$work/tandem" "$folder/tandem" || exit 1
echo "bolt: $folder/tandem is reordered; do not run GNU strip on it"
