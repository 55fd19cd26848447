# shellcheck shell=bash disable=SC2154  # tests/bench/run.sh sources this file, and sets $bin and $work.
# The parts of `make bench` that measure the audio gap of a fault. They need root, for their network namespaces.

# gap ROW FAULT leader|follower CALLS [NAT [SETTING]]: half of the callees are registered at the other site.
gap() {
    # n1 has founded the cluster, and leads it.
    local node=n1 target=leader other=n3 report=$work/gaps/$1 median max
    [ "$3" = leader ] || node=n2 target=n2
    [ "${6:-}" != "layout: witness" ] || other=n2
    say "$1"
    cat >"$work/gap.yaml" <<END
${6:-}
workload:
  for_s: 14
  calls:
    - {count: $(($4 / 2)), from: $node, to: $node, nat: ${5:-false}}
    - {count: $(($4 / 2)), from: $node, to: $other, nat: ${5:-false}}
steps:
  - {at_s: 4, fault: $2, node: $target, for_s: 5}
invariants: [audio-gap, one-owner, calls-go-on]
bounds: {audio_gap_ms: 4000}
END
    "$bin/tandem-chaos" run --program "$bin/tandem" --namespaces yes --report "$report" "$work/gap.yaml" >&2 ||
        say "$1 was not clean: $report/index.html"
    read -r median max < <(sed -n -E 's/.*per phone: median ([0-9]+) ms, p99 [0-9]+ ms, worst ([0-9]+) ms.*/\1 \2/p' \
        "$report/index.html" | tail -n 1)
    note "$1/median" "$median"
    note "$1/max" "$max"
}

bench_takeover() {
    local fault
    for fault in stop kill-worker freeze; do
        gap "takeover/${fault%-*}/100" $fault leader 100
        gap "takeover/${fault%-*}/400" $fault leader 400
        gap "takeover/${fault%-*}/nat" $fault leader 100 true
        gap "takeover/${fault%-*}/site" $fault leader 100 false "layout: witness"
    done
}

bench_detection() {
    local fast fault role
    for fast in true false; do for fault in freeze cable; do for role in follower leader; do
        gap "detection/$fast/$fault/$role" $fault $role 100 false "fast_detection: $fast"
    done; done; done
}
