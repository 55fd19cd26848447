# shellcheck shell=bash disable=SC2154  # tests/bench/run.sh sources this file, and sets $bin and $work.
# The part of `make bench` that measures the effect of a change on real calls, of which half are rated.

impact_tenants() { # impact_tenants COUNT: as `tandem-phones provider --paid` expects them
    jq -n --argjson count "$1" '
        def deck($name; $price): {name: $name, currency: "GBP", rates: [{prefix: "+1", per_minute: $price}]};
        {rate_decks: [deck("retail"; "0.02"), deck("wholesale"; "0.01")],
         trunks: [{name: "carrier", proxy: "sip:127.0.0.41:5098", prefixes: ["+"], rate_deck: "wholesale"}],
         tenants: [range($count) | {name: "t\(.)", domain: "t\(.).example", currency: "GBP",
            account: {rate_deck: "retail", credit_limit: "10000"},
            dial_rules: {country: "1", international: "011", national: "1"},
            extensions: [{number: "1000"}, {number: "1001"} | .password = env.PHONES_PASSWORD],
            numbers: [{number: "500", to: {extension: "1001"}}]}]}' | configure
}

bench_impact() {
    local common=(--local 127.0.0.41:5099 --domain "$domain" --first 1000 --count 500 --calls "$calls" --rate 50 --hold 1
        --target 127.0.40.1:5060) wanted=$((commands / 10)) tenants=200 request seconds alone beside client
    tandem_up
    impact_tenants "$tenants"
    say "$wanted calls to replay"
    # Each tenant makes a call in about a second.
    sleep $((wanted * 5 / 4 / tenants)) | "$phones" provider --local 127.0.0.41:5098 --target 127.0.40.1:5060 --paid \
        --tenants "$tenants" --phones 2 --subscriptions 0 --calls "$tenants" --hold 1 >"$work/impact-calls"
    request=(-H "Authorization: Bearer $(jq -r .admin_token "$work/cluster/credentials.json")" --json '{"changes":
        [{"method": "PATCH", "list": "rate-decks", "key": "wholesale",
          "body": {"rates": [{"prefix": "+1", "per_minute": "0.015"}]}}]}')
    for _ in $(seq "$rounds"); do
        seconds=$(curl -sf -o "$work/impact" -w '%{time_total}' "${request[@]}" http://127.0.40.1:8080/v1/impact) ||
            { say "the replay was refused"; exit 1; }
        note impact/seconds "$seconds"
        take "$(cat "$work/impact")" impact/calls .calls_tried
        take "$(cat "$work/impact")" impact/repriced .repriced
    done
    for _ in $(seq "$rounds"); do
        alone=$("$phones" calls "${common[@]}")
        start impact.client curl -s "${request[@]}" "http://127.0.40.1:8080/v1/impact#[1-10000000]" -o /dev/null
        client=$pid
        beside=$("$phones" calls "${common[@]}")
        stop "$client"
        sound Tandem "$alone"
        sound Tandem "$beside"
        take "$alone" impact/alone .setup_ms.p99
        take "$beside" impact/beside .setup_ms.p99
    done
    stop "$tandem"
}
