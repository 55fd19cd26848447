#!/usr/bin/env bash
# Prints, as JSON, the audio gap of 100 calls whose machine falls silent. It needs root, for its network namespaces.
#
# Usage: tests/bench/detection.sh FOLDER_OF_PROGRAMS freeze|cable leader|follower true|false
# The last argument is `cluster.fast_detection`.
set -euo pipefail
bin=$1 fault=$2 fast=$4
# n1 has founded the cluster, and leads it. n2 is at the same site.
if [ "$3" = leader ]; then node=n1 target=leader; else node=n2 target=n2; fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat >"$work/detection.yaml" <<END
fast_detection: $fast
workload:
  for_s: 14
  calls:
    - {count: 50, from: $node, to: $node}
    - {count: 50, from: $node, to: n3}
steps:
  - {at_s: 4, fault: $fault, node: $target, for_s: 5}
invariants: [audio-gap, one-owner, calls-go-on]
bounds: {audio_gap_ms: 4000}
END
"$bin/tandem-chaos" run --program "$bin/tandem" --namespaces yes --report "$work/report" "$work/detection.yaml" >&2
sed -n -E 's/.*per phone: median ([0-9]+) ms, p99 [0-9]+ ms, worst ([0-9]+) ms.*/{"median_ms": \1, "max_ms": \2}/p' \
    "$work/report/index.html" | tail -n 1
