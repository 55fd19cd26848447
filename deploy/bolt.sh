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
subnet=127.0.39
domain=training.example
export PHONES_PASSWORD=training-phones
demo=

give_up() {
    echo "bolt: warning: $folder/tandem is not reordered, so it works but needs more CPU time: $*" >&2
    exit 0
}

is_reordered() {
    readelf --section-headers --wide "$1" | grep -F .bolt.org.text >/dev/null
}

start_demo() {
    rm -rf "$work/cluster"
    "$1" demo --dir "$work/cluster" --file "$work/tenant.yaml" --subnet $subnet --no-people >"$work/demo.log" 2>&1 &
    demo=$!
    for _ in {1..600}; do
        grep -q '^ready' "$work/demo.log" && return
        kill -0 "$demo" 2>/dev/null || break
        sleep 0.2
    done
    return 1
}

# An instrumented worker writes its profile as it exits, which can take longer than the demo would wait for it.
# Succeeds if every worker has written one.
stop_instrumented_workers() {
    local workers pid
    mapfile -t workers < <(awk 1 "$work"/cluster/n*/tandem.pid)
    [ ${#workers[@]} = 3 ] && kill "${workers[@]}" || return
    for pid in "${workers[@]}"; do
        timeout 300 tail --pid "$pid" -f /dev/null && [ -s "$work/profiles/node.$pid.fdata" ] || return
    done
}

stop_demo() {
    [ -n "$demo" ] || return 0
    kill "$demo" 2>/dev/null
    wait "$demo"
    demo=
    rm -rf "$work/cluster"
}

# Succeeds if every call or registration did.
phones() {
    "$folder/tandem-phones" "$@" --local $subnet.10:5099 --domain $domain --target $subnet.1:5060 2>&1 |
        tee -a "$work/phones.log" | grep -E '^\{[^{]*"failed":0,' >/dev/null
}

# The rates are low, because instrumented code is slow.
workload() {
    phones register --first 1000 --count 1000 --rate 200 --rounds 2 &&
        phones calls --first 1000 --count 500 --calls 1000 --rate 100 --hold 0.5 &&
        phones calls --first 2000 --count 200 --calls 400 --rate 50 --hold 0.5 --ring-ms 300 --callee-target $subnet.2:5060 &&
        phones calls --first 1000 --count 50 --calls 50 --rate 25 --hold 6 --plateau --rtp --rtp-port 40000 &&
        phones calls --first 1000 --count 10 --calls 10 --rate 10 --hold 3 --plateau --rtp --rtp-port 41000 --browsers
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
    stop_instrumented_workers || give_up "a node wrote no profile into $work/profiles"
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
inputs=$(cat "$folder/tandem" "$0" | sha256sum)
if [ "$inputs" != "$(cat "$work/inputs" 2>/dev/null)" ]; then
    trap stop_demo EXIT
    trap 'exit 130' INT TERM
    rm -rf "$work"
    mkdir "$work" || exit 1
    {
        printf 'tenants:\n  - name: training\n    domain: %s\n    timezone: UTC\n    extensions:\n' $domain
        seq 1000 2399 | sed "s/.*/      - {number: \"&\", name: Phone &, password: $PHONES_PASSWORD}/"
    } >"$work/tenant.yaml"
    collect_profile
    reorder
    echo "$inputs" >"$work/inputs"
fi
# The plain binary is a hard link into Cargo's cache, which must stay unchanged.
cp --remove-destination "$work/tandem" "$folder/tandem" || exit 1
echo "bolt: $folder/tandem is reordered; do not run GNU strip on it"
