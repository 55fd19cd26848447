# shellcheck shell=bash disable=SC2154  # tests/bench/run.sh sources this file, and sets $bin, $work and $rounds.
# The part `provider` of `make bench`: runs tests/bench/provider/run.py, and turns its result into the rows of a table.

bench_provider() {
    local tenants=${BENCH_TENANTS:-10000} result name value
    local calls=${BENCH_CALLS:-$((tenants / 10))} minutes=${BENCH_MINUTES:-$((rounds == 1 ? 10 : 120))}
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

provider_row() { row "$1" "provider/$2" - ''; }

provider_table() {
    local node during traffic
    provider_row 'Tenants, each with ten phones and 30 subscriptions' tenants
    provider_row 'Phones on TLS' tls_phones
    provider_row '... their connections' tls_connections
    provider_row 'Round trip to the second site, median, ms' site_round_trip_ms/p50
    provider_row '... max, ms' site_round_trip_ms/max
    provider_row 'Minutes at full load' minutes
    provider_row 'Paid calls over a trunk, % of a page of CDRs' paid_percent
    provider_row 'Failed calls, %' failed
    provider_row 'Refused or unanswered REGISTERs and SUBSCRIBEs at full load' failed_refreshes
    provider_row 'Lost RTP packets, before the kill' audio/lost
    provider_row 'RTP packets of another call' crossed
    for node in 0 1 2; do
        provider_row "n$((node + 1)): % of one core" "nodes/$node/cpu_percent"
        provider_row '... with all phones and no calls' "idle/cpu_percent/$node"
        provider_row '... memory after the warm-up, MB' "nodes/$node/memory_mb_first"
        provider_row '... memory at the end, MB' "nodes/$node/memory_mb_last"
        provider_row '... descriptors after the warm-up' "nodes/$node/descriptors_first"
        provider_row '... descriptors at the end' "nodes/$node/descriptors_last"
    done
    provider_row 'Set-up p50 of an empty cluster, ms' empty/setup_ms/p50
    provider_row 'Set-up p99 of an empty cluster, ms' empty/setup_ms/p99
    provider_row '... the load generator was the bottleneck' empty/generator
    provider_row 'Set-up p50, ms' setup_ms/all/p50
    provider_row 'Set-up p99, ms' setup_ms/all/p99
    for during in snapshot backup month; do
        provider_row "... p99 during the ${during/month/invoice run}, ms" "setup_ms/$during/p99"
        provider_row "... calls during the ${during/month/invoice run}" "setup_ms/$during/count"
    done
    provider_row "A console's request, p99, ms" console_ms/p99
    provider_row 'The load generator was the bottleneck at full load' generator
    for traffic in "sip:the calls' SIP" rtp:RTP 'background:pings and refreshes'; do
        provider_row "... ${traffic#*:}: receive lag p99, ms" "generator/${traffic%%:*}/receive_lag_ms/p99"
        provider_row "... ${traffic#*:}: send lag p99, ms" "generator/${traffic%%:*}/send_lag_ms/p99"
        provider_row "... ${traffic#*:}: socket drops" "generator/${traffic%%:*}/drops"
    done
    provider_row 'Calls on the killed node' kill/calls
    provider_row '... that survived' kill/survived
    provider_row '... longest silence, median, ms' kill/audio/longest_gap_ms/p50
    provider_row '... longest silence, p99, ms' kill/audio/longest_gap_ms/p99
    provider_row '... longest silence, max, ms' kill/audio/longest_gap_ms/max
    provider_row '... the load generator was the bottleneck' kill/generator
}
