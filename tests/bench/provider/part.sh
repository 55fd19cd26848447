# shellcheck shell=bash disable=SC2154  # tests/bench/run.sh sources this file, and sets $bin and $work.
# The part `provider` of `make bench`: runs tests/bench/provider/run.py, and turns its result into the rows of a table.

bench_provider() {
    local tenants=${BENCH_TENANTS:-10000} result name value
    local calls=${BENCH_CALLS:-$((tenants / 10))} minutes=${BENCH_MINUTES:-120}
    [ -z "${BENCH_QUICK:-}" ] || minutes=${BENCH_MINUTES:-10}
    start provider.log python3 -B tests/bench/provider/run.py "$bin" "$work/provider" \
        --tenants "$tenants" --calls "$calls" --minutes "$minutes"
    say "a provider of $tenants tenants, for $minutes minutes; see $work/provider.log"
    wait "$pid" || { say "the run failed: $(cat "$work/provider.log")"; return; }
    rm -rf "$work"/provider/*/n?/data
    result=$(tail -1 "$work/provider.log")
    note provider/tenants "$tenants"
    note provider/minutes "$minutes"
    note provider/failed "$(jq '.totals.calls | (.failures | add // 0) / .started * 100' <<<"$result")"
    note provider/crossed "$(jq '.audio.crossed + .kill.audio.crossed' <<<"$result")"
    for name in empty/generator generator kill/generator; do
        value=$(jq --arg name "$name" '{generator: getpath($name / "/")}' <<<"$result")
        limited "$value" "provider/$name"
        jq -e '.generator.bottleneck | not' <<<"$value" >/dev/null ||
            say "the load generator was the bottleneck; $name: $(jq -c .generator.causes <<<"$value")"
    done
    while read -r name value; do
        note "provider/$name" "$value"
    done < <(jq -r 'paths(numbers) as $path | "\($path | join("/")) \(getpath($path))"' <<<"$result")
}
