#!/usr/bin/env bash
# Tandem beside Kamailio, rtpengine, Asterisk and etcd, in one run on this machine: medians of three, as a table and in
# docs/internals/benchmarks.md. That page lists the variables, such as BENCH_ONLY, BENCH_ROUNDS and BENCH_BIN.
#
#   BENCH_ONLY=age  runs only when named. It keeps its histories in target/bench-age. BENCH_TENANTS (1000) sizes it
#   BENCH_ONLY=provider  runs only when named, and needs root for its network namespaces. BENCH_TENANTS (10000),
#                        BENCH_CALLS (a tenth of that) and BENCH_MINUTES (120) size it
#
# The parts of lab/ and gaps.sh have network namespaces too. Those of this file run on 127.0.0.x: Kamailio .20, etcd .31
# to .33, phones .41; Tandem's nodes on 127.0.40.1 to .3.
# Only processes started here are ended.
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 2
export PATH=$PATH:/usr/sbin:/sbin
target=${CARGO_TARGET_DIR:-$PWD/target}
bin=${BENCH_BIN:-$target/release}
phones=$bin/tandem-phones
only=${BENCH_ONLY:-register idle calls ladder sustained tenants relay browser media streams commits failover takeover
    detection binary wakeups population backup avalanche storage scrub lists reports queues impact import}
rounds=3 registers=2000 calls=1500 hold=40 commit_s=6 kills=100 town=20000 commands=1000000 step_s=10
if [ -n "${BENCH_QUICK:-}" ]; then rounds=1 registers=500 calls=300 hold=10 commit_s=2 kills=10 town=2000 commands=50000 step_s=5; fi
rounds=${BENCH_ROUNDS:-$rounds} kills=${BENCH_KILLS:-$kills} window_s=${BENCH_WINDOW:-4}

for program in "$phones" "$bin/tandem" jq; do
    command -v "$program" >/dev/null || { echo "bench: no $program; run make bench" >&2; exit 1; }
done
work=$(mktemp -d "$target/bench.XXXXXX") || exit 2
rows=$work/rows
: >"$rows"
export PHONES_PASSWORD=bench-phones
domain=bench.example
ulimit -n 65536 2>/dev/null || ulimit -n "$(ulimit -Hn)"

started=()
start() { # start LOG COMMAND...: sets $pid
    local log=$1
    shift
    "$@" >"$work/$log" 2>&1 &
    pid=$!
    started+=("$pid")
}
stop() { # stop PID: asks, and insists after ten seconds
    kill -TERM "$1" 2>/dev/null
    for _ in $(seq 100); do
        kill -0 "$1" 2>/dev/null || break
        sleep 0.1
    done
    kill -KILL "$1" 2>/dev/null
    wait "$1" 2>/dev/null
}
ending() {
    for p in "${started[@]}"; do stop "$p"; done
    rm -rf "$work/cluster" "$work/etcd" "$work/commits" "$work/idle"
}
trap ending EXIT
trap 'exit 130' INT TERM
say() { echo "bench: $*" >&2; }

# note ROW VALUE: one measured value; the median of a row's values is shown.
note() { printf '%s\t%s\n' "$1" "$2" >>"$rows"; }
# take JSON ROW FIELD: notes a field of a result.
take() { note "$2" "$(jq -r "($3) // \"-\"" <<<"$1")"; }
sound() { # sound WHO JSON: complains of a run that isn't clean
    jq -e '.failed == 0 and (.surprises | length) == 0 and (.rtp.silent // 0) == 0' <<<"$2" >/dev/null ||
        say "$1 was not clean: $(jq -c '{failed, failures, surprises, silent: .rtp.silent}' <<<"$2")"
    jq -e '(.rtp.crossed // 0) == 0' <<<"$2" >/dev/null ||
        say "$1 had crossed audio: $(jq .rtp.crossed <<<"$2") packets"
    jq -e '.generator.bottleneck | not' <<<"$2" >/dev/null ||
        say "$1: the load generator was the bottleneck: $(jq -c .generator.causes <<<"$2")"
}
# limited JSON ROW: notes whether the load generator was the bottleneck.
limited() { take "$1" "$2" 'if .generator.bottleneck then "yes" else "no" end'; }

kamailio_up() { # kamailio_up [define]: sets $kamailio
    local define=${1:-PLAIN}
    sed "s,@LISTEN@,udp:127.0.0.20:5060,; s,@REALM@,$domain,g; s,@PASSWORD@,$PHONES_PASSWORD," \
        tests/bench/kamailio.cfg >"$work/kamailio.cfg"
    start kamailio.log kamailio -f "$work/kamailio.cfg" -A "$define" -DD -E -m 512 -M 16 -Y "$work" -P "$work/kamailio.pid"
    kamailio=$pid
    for _ in $(seq 50); do
        "$phones" register --local 127.0.0.41:0 --target 127.0.0.20:5060 --domain $domain --first 90000 --count 1 2>/dev/null |
            jq -e '.registered == 1' >/dev/null && return
        sleep 0.2
    done
    say "Kamailio doesn't answer: $(cat "$work/kamailio.log")"
    exit 1
}

tandem_up() { # tandem_up [PHONES MORE]: sets $tandem and the nodes' pids $n1 $n2 $n3
    local more=${1:-0}
    rm -rf "$work/cluster"
    mkdir -p "$work/cluster"
    {
        printf 'tenants:\n  - name: bench\n    domain: %s\n    timezone: UTC\n    extensions:\n' $domain
        seq 1000 6999 | sed "s/.*/      - {number: \"&\", name: Bench &, password: $PHONES_PASSWORD}/"
        [ "$more" = 0 ] || seq 10000 $((9999 + more)) | grep -vx 90000 | sed "s/.*/      - {number: \"&\", name: Bench &, password: $PHONES_PASSWORD}/"
        printf '      - {number: "90000", name: Probe, password: %s}\n' "$PHONES_PASSWORD"
    } >"$work/bench.yaml"
    tandem_start
}

tandem_start() { # starts the cluster in its directory, and sets the same
    start tandem.log "$bin/tandem" demo --dir "$work/cluster" --file "$work/bench.yaml" --subnet 127.0.40
    tandem=$pid
    for _ in $(seq 600); do
        grep -q '^ready' "$work/tandem.log" && break
        kill -0 "$tandem" 2>/dev/null || { say "tandem demo ended: $(cat "$work/tandem.log")"; exit 1; }
        sleep 0.1
    done
    grep -q '^ready' "$work/tandem.log" || { say "tandem demo is not ready: $(cat "$work/tandem.log")"; exit 1; }
    n1=$(cat "$work/cluster/n1/tandem.pid") n2=$(cat "$work/cluster/n2/tandem.pid") n3=$(cat "$work/cluster/n3/tandem.pid")
}

cpu_s() { awk -v hz="$(getconf CLK_TCK)" '{ print ($14 + $15) / hz }' "/proc/$1/stat"; }

# What a node does without a phone: leases, the archive, timers. It is in each figure per 1,000, by its share of the time.
idle() {
    local before
    before=$(cpu_s "$n1")
    sleep 20
    note idle "$(awk -v a="$before" -v b="$(cpu_s "$n1")" 'BEGIN { print (b - a) / 20 * 100 }')"
}

# What lasts: the growth by more registrations, after the transactions of the earlier ones (32 s, timer J) are over and
# their room is free again.
registration_memory() {
    local one
    sleep 35
    idle
    one=$("$phones" register --local 127.0.0.41:0 --domain $domain --first $((1000 + registers)) --count "$registers" --rate 400 --fresh \
        --target 127.0.40.1:5060 --pid "$n1")
    sound Tandem "$one"
    note memory/registration "$(jq "(.peer_rss_kb_after - .peer_rss_kb_before) / .registered" <<<"$one")"
}

bench_register() {
    local common=(--local 127.0.0.41:0 --domain $domain --first 1000 --count "$registers" --rate 400) one first
    kamailio_up
    for round in $(seq "$rounds"); do
        say "REGISTER, Kamailio, round $round"
        one=$("$phones" register "${common[@]}" --target 127.0.0.20:5060 --pid "$kamailio" --unregister)
        sound Kamailio "$one"
        take "$one" register/refresh/kamailio .peer_cpu_s_per_1000
        one=$("$phones" register "${common[@]}" --fresh --target 127.0.0.20:5060 --pid "$kamailio" --unregister)
        sound Kamailio "$one"
        take "$one" register/new/kamailio .peer_cpu_s_per_1000
    done
    stop "$kamailio"
    for round in $(seq "$rounds"); do
        tandem_up
        say "REGISTER, Tandem, round $round"
        one=$("$phones" register "${common[@]}" --target 127.0.40.1:5060 --pid "$n1" --unregister)
        sound Tandem "$one"
        take "$one" register/refresh/tandem .peer_cpu_s_per_1000
        take "$one" register/p99/tandem .latency_ms.p99
        first=$("$phones" register "${common[@]}" --fresh --target 127.0.40.1:5060 --pid "$n1")
        sound Tandem "$first"
        take "$first" register/new/tandem .peer_cpu_s_per_1000
        registration_memory
        stop "$tandem"
    done
}

# refresh WHO TARGET...: all phones register at once, and then refresh in turn for five minutes.
refresh() {
    local one
    one=$("$phones" register --local 127.0.0.41:0 --domain $domain --first 10000 --count $((5 * town)) --avalanche \
        --rate $((5 * town / 300)) --expires 700 "${@:2}")
    sound "$1" "$one"
    take "$one" "idle/$1" '.peer_cpu_s / .seconds * 100'
}

# Phones that refresh and are pinged, without calls. Only CPU time counts, so both systems run at once.
bench_idle() {
    local peer
    say "$((5 * town)) phones without calls"
    kamailio_up WITH_PINGS
    tandem_up $((5 * town))
    refresh kamailio --target 127.0.0.20:5060 --pid "$kamailio" &
    peer=$!
    refresh tandem --target 127.0.40.1:5060 --target 127.0.40.2:5060 --target 127.0.40.3:5060 \
        --pid "$n1" --pid "$n2" --pid "$n3"
    wait $peer
    stop "$kamailio"
    stop "$tandem"
}

# register_callees TARGET: the phones obey Retry-After. One that is missing would count as failed calls at every rate.
register_callees() {
    local one
    one=$("$phones" register --local 127.0.0.41:5099 --domain $domain --first 4000 --count 3000 --rate 1000 --avalanche --target "$1")
    jq -e '.registered == 3000 and .failed == 0' <<<"$one" >/dev/null || { say "not all callees are registered: $one"; exit 1; }
}

# offer RATE ARGUMENT...: half-second calls for $step_s seconds, between phones that are registered already.
offer() {
    "$phones" calls --local 127.0.0.41:5099 --domain $domain --first 1000 --count 3000 --no-register --hold 0.5 \
        --rate "$1" --calls $(($1 * step_s)) "${@:2}"
}

sustain() { # sustain WHO TARGET PID
    local rate one settle_s=35 measured_s=$((2 * step_s))
    register_callees "$2"
    for rate in 200 400; do
        say "$1, $rate calls per second, sustained"
        { sleep $settle_s && "$phones" measure --pid "$3" --seconds $measured_s; } >"$work/measured" &
        one=$(step_s=$((settle_s + measured_s + 5)) offer $rate --target "$2")
        wait $!
        echo "$one" >>"$work/sustained.$1"
        take "$one" "sustained/$rate/failed/$1" '.failed / .calls * 100'
        take "$one" "sustained/$rate/p99/$1" .setup_ms.p99
        limited "$one" "sustained/$rate/limited/$1"
        take "$(cat "$work/measured")" "sustained/$rate/cpu/$1" ".cpu_s * 1000 / $((rate * measured_s))"
    done
}

# A step of the ladder ends before the transaction tables are full, which takes 32 s. This part runs past that.
bench_sustained() {
    for _ in $(seq "$rounds"); do
        kamailio_up
        sustain kamailio 127.0.0.20:5060 "$kamailio"
        stop "$kamailio"
        tandem_up
        sustain tandem 127.0.40.1:5060 "$n1"
        stop "$tandem"
    done
}

configure() { # configure < JSON: applies it to the running cluster
    curl -sf -o /dev/null --json @- http://127.0.40.1:8080/v1/config \
        -H "Authorization: Bearer $(jq -r .admin_token "$work/cluster/credentials.json")" || say "a configuration was refused"
}

add_tenants() { # add_tenants FIRST COUNT EXTENSIONS [LIMITS]
    jq -n --argjson limits "${4:-null}" "{tenants: [range($1; $1 + $2) | {name: \"t\(.)\", domain: \"t\(.).example\",
        limits: (\$limits // {}), extensions: [range(1000; 1000 + $3) | {number: \"\(.)\", password: env.PHONES_PASSWORD}]}]}" | configure
}

# The cost of a call as tenants are added, and one tenant's set-up time while another offers ten times its limit.
bench_tenants() {
    local one count have first
    for _ in $(seq "$rounds"); do
        tandem_up
        register_callees 127.0.40.1:5060
        add_tenants 0 1 400 '{"calls_per_second": 20}'
        local noisy=(--local 127.0.0.42:5099 --domain t0.example --count 200 --target 127.0.40.1:5060)
        sound Tandem "$("$phones" register "${noisy[@]}" --first 1200 --rate 1000 --avalanche)"
        say "a tenant within its limit, and at ten times its limit"
        for count in 20 200 20 200 20 200; do
            start noisy.log "$phones" calls "${noisy[@]}" --no-register --hold 0.5 --rate $count --calls $((count * step_s))
            take "$(offer 100 --target 127.0.40.1:5060)" tenants/noisy/$count .setup_ms.p99
            wait "$pid"
        done
        have=0
        for count in 1000 4000 7000 10000; do
            say "$count tenants"
            for first in $(seq $((have + 1)) 500 $count); do add_tenants "$first" 500 5; done
            have=$count
            sleep 10
            one=$("$phones" measure --pid "$n2" --seconds "$step_s")
            take "$one" tenants/$count/idle ".cpu_s / $step_s * 100"
            take "$one" tenants/$count/memory '.rss_kb_after / 1000'
            take "$(offer 200 --target 127.0.40.1:5060 --pid "$n1")" tenants/$count/call .peer_cpu_s_per_1000
        done
        stop "$tandem"
    done
}

relay() { # relay WHO COUNT TARGET PIDS...: one plateau
    local who=$1 count=$2 target=$3 one
    shift 3
    one=$("$phones" calls --local 127.0.0.41:5099 --domain $domain --first 1000 --count "$count" --calls "$count" --rate 40 \
        --hold "$hold" --plateau --rtp --target "$target" "$@")
    sound "$who" "$one"
    take "$one" "relay/$count/$who" .peer_cpu_s_per_call_minute
    note "loss/$count/$who" "$(jq '.rtp.lost / ([.rtp.received + .rtp.lost, 1] | max) * 100' <<<"$one")"
    take "$one" "p50/$count/$who" .rtp.delay_ms.p50
    take "$one" "p99/$count/$who" .rtp.delay_ms.p99
    limited "$one" "limited/$count/$who"
    take "$one" "memory/$count/$who" .peer_rss_kb_per_call
    note "back/$count/$who" "$(jq '(.peer_rss_kb_after - .peer_rss_kb_before)' <<<"$one")"
}

# What a leg of a browser costs beside that of a plain phone; then Chromium itself, and what somebody notices who talks there.
bench_browser() {
    local round one link
    for round in $(seq "$rounds"); do
        tandem_up
        say "relay of 100 calls of browsers, round $round"
        relay plain 100 127.0.40.1:5060 --pid "$n1"
        relay browsers 100 127.0.40.1:5060 --browsers --pid "$n1"
        take "$(node tests/bench/sockets.mjs 127.0.40.1:8080 "$n1" 100)" browser/socket .kb
        stop "$tandem"
    done
    say "a browser phone"
    start people.log "$bin/tandem" demo --dir "$work/people"
    for _ in $(seq 600); do
        link=$(awk '$1 == "console" { print $2 }' "$work/people.log")
        [ -n "$link" ] && break
        sleep 0.1
    done
    one=$(node tests/bench/browser.mjs "$link" $((rounds * 4))) || say "the browser phone failed"
    for figure in paint_ms silence_ms silence_ms_max; do take "$one" browser/$figure .$figure; done
    stop "$pid"
}

bench_commits() {
    local round writers one leader
    for round in $(seq "$rounds"); do
        rm -rf "$work/etcd"
        mkdir -p "$work/etcd"
        start etcd.log tests/bench/etcd.sh "$work/etcd"
        local etcd=$pid
        leader=
        for _ in $(seq 100); do
            for n in 1 2 3; do
                # The leader's own metrics say so; asking it directly spares etcd a hop.
                [ "$(curl -s "http://127.0.0.3$n:2379/metrics" | awk '$1 == "etcd_server_is_leader" { print $2 }')" = 1 ] && leader=127.0.0.3$n:2379
            done
            [ -n "$leader" ] && break
            sleep 0.2
        done
        for writers in 1 16 256; do
            say "commits, etcd, $writers writers, round $round"
            one=$("$bin/tandem-bench" etcd_commits "$leader" $writers $commit_s 200)
            take "$one" "commits/$writers/etcd" .commits_per_second
        done
        stop "$etcd"
        say "commits, Tandem, round $round"
        rm -rf "$work/commits"
        one=$("$bin/tandem-bench" commits $commit_s "$work/commits")
        for writers in 1 16 256; do
            take "$one" "commits/$writers/tandem" ".steps[] | select(.writers == $writers) | .commits_per_s"
        done
    done
}

# Sessions whose sound the switch makes, hears or changes, without system calls.
bench_media() {
    local one
    say "menus, recordings, transcoding, a conference"
    for _ in $(seq "$rounds"); do
        one=$("$bin/tandem-bench" sessions)
        for kind in {relay,menu,recording,g722,opus}_100 room_{,g722_,opus_}{10,50,100}; do
            take "$one" "media/$kind" ".$kind"
        done
    done
}

# 200 callers talk to a bot through n1, which has one core. The callers, the bot and the other nodes share another.
bench_streams() {
    local one other=$(($(nproc) - 1)) config='{"inner_networks": [{"network": "127.0.0.41"}],
        "trunks": [{"name": "bench", "proxy": "sip:127.0.0.41", "from": ["127.0.0.41"]}],
        "tenants": [{"name": "bench", "numbers": [{"number": "+15550100", "to": {"flow": "bot"}}],
            "flows": [{"name": "bot", "start": "bot", "steps": {"bot": {"stream": {"url": "ws://127.0.0.41:8765"}}}}]}]}'
    for round in $(seq "$rounds"); do
        say "200 streams, round $round"
        tandem_up
        configure <<<"$config"
        { taskset -apc 0 "$n1" && taskset -apc "$other" "$n2" && taskset -apc "$other" "$n3"; } >/dev/null
        if one=$(taskset -c "$other" "$bin/tandem-bench" streams 127.0.40.1:5060 200 "$hold" "$n1"); then
            take "$one" streams/cpu .cpu_percent
            take "$one" streams/frames ".upstream.frames / 200 / $hold"
            for way in upstream downstream; do
                for figure in p50 p99 max; do take "$one" streams/$way/$figure ".$way.${figure}_ms"; done
            done
        fi
        stop "$tandem"
    done
}

# The leader killed again and again, on direct links and on slow ones: each number is over all kills, not a median of rounds.
bench_failover() {
    local delay one
    for delay in 0 10 80; do
        say "$kills leaders killed, links of $delay ms"
        one=$("$bin/tandem-bench" failover "$kills" $delay) || { say "failover over links of $delay ms failed"; continue; }
        for figure in median p99 max; do take "$one" failover/$delay/$figure ".${figure}_ms"; done
    done
}

# The memory of a node of the plain demo, which has a few extensions and no phones.
idle_memory() {
    local status
    start idle.log "$bin/tandem" demo --dir "$work/idle" --subnet 127.0.40 --no-people
    for _ in $(seq 600); do
        grep -q '^ready' "$work/idle.log" && break
        sleep 0.1
    done
    sleep 10
    status=/proc/$(cat "$work/idle/n2/tandem.pid")/status
    note binary/rss "$(awk '$1 == "VmRSS:" { print $2 / 1000 }' "$status")"
    note binary/heap "$(awk '$1 == "RssAnon:" { print $2 / 1000 }' "$status")"
    stop "$pid"
}

# How large the program is, and how long a node that is started again takes until its API answers and until it may take calls.
bench_binary() {
    local begun
    idle_memory
    note binary/mb "$(awk -v b="$(stat -c %s "$bin/tandem")" 'BEGIN { print b / 1e6 }')"
    tandem_up
    for _ in $(seq "$rounds"); do
        kill -9 "$n3"
        while kill -0 "$n3" 2>/dev/null; do sleep 0.05; done
        sleep 3
        begun=$(date +%s%N)
        start node.log "$bin/tandem" node run --config "$work/cluster/n3/tandem.toml"
        n3=$pid
        until curl -sf http://127.0.40.3:8080/healthz >/dev/null; do sleep 0.005; done
        note binary/healthz "$((($(date +%s%N) - begun) / 1000000))"
        until curl -sf http://127.0.40.3:8080/readyz >/dev/null; do sleep 0.005; done
        note binary/readyz "$((($(date +%s%N) - begun) / 1000000))"
    done
    stop "$n3"
    stop "$tandem"
}

# All phones of a town in the same second, over three nodes; they obey Retry-After.
bench_avalanche() {
    local one
    tandem_up "$town"
    say "avalanche of $town phones"
    one=$("$phones" register --local 127.0.0.41:0 --domain $domain --first 10000 --count "$town" --avalanche --expires 300 --keep-nonce \
        --rate 400 --rounds 1 --target 127.0.40.1:5060 --target 127.0.40.2:5060 --target 127.0.40.3:5060)
    sound Tandem "$one"
    take "$one" avalanche/seconds .avalanche.seconds
    take "$one" avalanche/p50 .avalanche.wait_ms.p50
    take "$one" avalanche/p99 .avalanche.wait_ms.p99
    take "$one" avalanche/deferred .avalanche.deferred
    stop "$tandem"
}

bench_storage() {
    local lines
    say "a restart after $commands commands, a large snapshot, CDRs on disk"
    lines=$("$bin/tandem-bench" storage "$commands") || { say "storage failed"; return; }
    one() { jq -c "select(.measure == \"$1\")" <<<"$lines"; }
    take "$(one restart)" storage/start .start_s
    take "$(one snapshot)" storage/write .write_s
    take "$(one snapshot)" storage/extra .write_extra_kb
    take "$(one snapshot)" storage/read .read_s
    take "$(one cdrs)" storage/cdrs '(.cdrs_bytes_per_1000 + .events_bytes_per_1000) / 1000'
    take "$(one cdrs)" storage/index '.index_bytes_per_1000 / 1000'
}

bench_age() {
    local months result field age tenants=${BENCH_TENANTS:-1000}
    for months in 6 60; do
        say "a history of $months months for $tenants tenants"
        age=("$bin/tandem-bench" age "$target/bench-age" "$months" $((tenants * 10)) "$tenants")
        [ -e "$target/bench-age/$months-$((tenants * 10))-$tenants/end-ms" ] || eatmydata "${age[@]}"
        for _ in $(seq "$rounds"); do
            result=$("${age[@]}") || { say "age failed"; return; }
            for field in $(jq -r 'keys[]' <<<"$result"); do take "$result" "age/$months/$field" ".$field"; done
        done
    done
}

await_scrub() { # await_scrub 0|1: until no node scrubs, or all do
    for _ in $(seq 1800); do
        [ "$(scrubbing)" != $((3 * $1)) ] || return 0
        sleep 1
    done
    say "the scrub did not start or end in 30 minutes"
    return 1
}
scrubbing() { curl -s "http://127.0.40.[1-3]:8080/metrics" | grep -c '^tandem_scrub_running 1'; }

# The calls of the part `calls`, while all three nodes scrub and while none does. The nodes share the files by hard links.
bench_scrub() {
    local common=(--local 127.0.0.41:5099 --domain "$domain" --first 1000 --count 500 --calls "$calls" --rate 50 --hold 1)
    local one hash node during
    tandem_up
    stop "$tandem"
    for _ in $(seq $((calls / 4))); do
        head -c 8M /dev/urandom >"$work/file"
        hash=$(sha256sum "$work/file" | cut -d' ' -f1)
        for node in n1 n2 n3; do ln "$work/file" "$work/cluster/$node/data/files/$hash"; done
        rm "$work/file"
    done
    sync -f "$work"
    tandem_start
    "$phones" calls "${common[@]}" --target 127.0.40.1:5060 >/dev/null
    for round in $(seq "$rounds"); do
        say "calls during a scrub and after it, round $round"
        await_scrub 1 || break
        during=$("$phones" calls "${common[@]}" --target 127.0.40.1:5060)
        [ "$(scrubbing)" = 3 ] || { say "the scrub ended before the calls did, so the round does not count"; during=; }
        await_scrub 0 || break
        one=$("$phones" calls "${common[@]}" --target 127.0.40.1:5060)
        rm "$work"/cluster/n?/data/scrub.json
        [ -n "$during" ] || continue
        sound Tandem "$during"
        sound Tandem "$one"
        take "$during" scrub/during .setup_ms.p99
        take "$one" scrub/without .setup_ms.p99
        take "$during" scrub/percent ".setup_ms.p99 / $(jq .setup_ms.p99 <<<"$one") * 100"
    done
    stop "$tandem"
}

list_pages() { # list_pages TOKEN QUERY COUNT: requests the page on one connection, and prints each status and time
    curl -s -o /dev/null -w '%{http_code} %{time_total}\n' -H "Authorization: Bearer $1" \
        "http://127.0.40.1:8080/v1/tenants/big/extensions?$2&nth=[1-$3]"
}

# A sorted or searched page of a large tenant, and what ten clients that request such pages do to another tenant's calls.
bench_lists() {
    local common=(--local 127.0.0.41:5099 --domain "$domain" --first 1000 --count 500 --calls "$calls" --rate 50 --hold 1
        --target 127.0.40.1:5060) size token query alone beside clients client round
    local -A queries=([sort]='sort=-name' [search]='q=person+12' [both]='q=person&sort=name&cursor=at2500')
    for size in 5000 50000; do
        tandem_up
        jq -n --argjson size "$size" '{tenants: [{name: "big", domain: "big.example", extensions: [range($size) |
            {number: "\(100000 + .)", name: "Person \(. * 7919 % $size)", password: env.PHONES_PASSWORD}]}]}' | configure
        token=$(curl -sf --json '{"tenant": "big"}' http://127.0.40.1:8080/v1/tokens \
            -H "Authorization: Bearer $(jq -r .admin_token "$work/cluster/credentials.json")" | jq -r .token)
        "$phones" calls "${common[@]}" >/dev/null
        for round in $(seq "$rounds"); do
            say "lists of $size extensions, round $round"
            for query in "${!queries[@]}"; do
                note "lists/$size/$query" "$(list_pages "$token" "${queries[$query]}" 21 | sort -gk2 |
                    awk '$1 != 200 { failed = 1 } NR == 11 { ms = $2 * 1000 } END { print failed ? "-" : ms }')"
            done
            alone=$("$phones" calls "${common[@]}")
            clients=()
            for client in $(seq 10); do
                if ((client % 2)); then query=${queries[sort]}; else query=${queries[search]}; fi
                start "lists.$client" curl -s -o /dev/null -w '%{stderr}%{http_code}\n' -H "Authorization: Bearer $token" \
                    "http://127.0.40.1:8080/v1/tenants/big/extensions?$query&nth=[1-10000000]"
                clients+=("$pid")
            done
            beside=$("$phones" calls "${common[@]}")
            for client in "${clients[@]}"; do stop "$client"; done
            sound Tandem "$alone"
            sound Tandem "$beside"
            take "$alone" "lists/$size/alone" .setup_ms.p99
            take "$beside" "lists/$size/beside" .setup_ms.p99
            take "$beside" "lists/$size/percent" ".setup_ms.p99 / $(jq .setup_ms.p99 <<<"$alone") * 100"
            note "lists/$size/pages" "$(cat "$work"/lists.* | grep -cx 200)"
        done
        stop "$tandem"
    done
}

bench_reports() {
    local size own peer query
    for size in $((commands / 10)) $commands; do
        say "searches and reports over $size CDRs"
        own=$("$bin/tandem-bench" reports "$size" "$work/cdrs.csv") || { say "reports failed"; return; }
        peer=$(tests/bench/reports-sqlite.sh "$work/cdrs.csv") || say "SQLite failed"
        rm -f "$work/cdrs.csv"
        for query in number extension by_trunk by_tenant by_day by_destination one_tenant; do
            take "$own" "reports/$size/$query" ".$query.median_ms"
            take "$peer" "reports/$size/$query/sqlite" ".$query"
        done
        take "$own" "reports/$size/max" '[.[] | objects | .max_ms] | max'
        for query in page extension not_called_back no_match report; do
            take "$own" "reports/$size/history/$query" ".history.$query.median_ms"
        done
        take "$own" "reports/$size/history/max" '[.history | del(.report) | .[].max_ms] | max'
        take "$own" "reports/$size/idle" .commit_idle_p99_ms
        take "$own" "reports/$size/busy" .commit_busy_p99_ms
        take "$own" "reports/$size/catalog" .catalog_s
        say "a carrier's bill of $size calls"
        own=$("$bin/tandem-bench" reports "$size" --reconcile) || { say "reconcile failed"; continue; }
        take "$own" "reports/$size/reconcile/time" .seconds
        take "$own" "reports/$size/reconcile/memory" .memory_mb
    done
}

bench_queues() {
    local own peer by
    say "reports over a year of $commands queue calls"
    own=$("$bin/tandem-bench" reports "$commands" --queues "$work/queues.csv") || { say "queue reports failed"; return; }
    peer=$(tests/bench/queue-reports-sqlite.sh "$work/queues.csv") || say "SQLite failed"
    for by in queue agent hour number outcome; do
        take "$own" "queues/$by" ".$by.median_ms"
        take "$peer" "queues/$by/sqlite" ".$by"
    done
    take "$own" queues/calls .calls.median_ms
    take "$own" queues/max '[.[].max_ms] | max'
}

bench_import() {
    local domains seconds kilobytes
    for domains in 100 1000; do
        say "converting a FusionPBX of $domains domains"
        tests/bench/fusionpbx_dump.py $domains >"$work/fusionpbx.sql" || { say "the generator failed"; return; }
        for _ in $(seq $rounds); do
            /usr/bin/time -f '%e %M' -o "$work/import.time" "$bin/tandem" import fusionpbx "$work/fusionpbx.sql" \
                --timezone UTC --out "$work/import" >"$work/import.log" || { say "the import failed"; return; }
            read -r seconds kilobytes <"$work/import.time"
            note "import/$domains/time" "$seconds"
            note "import/$domains/memory" $((kilobytes * 1024 / 1000000))
        done
        rm -rf "$work/fusionpbx.sql" "$work/import"
    done
}

. tests/bench/gaps.sh
. tests/bench/impact.sh
. tests/bench/lab/part.sh
. tests/bench/provider/part.sh

began=$(date +%s)
page=${BENCH_PAGE:-docs/internals/benchmarks.md}
[ -e "$page" ] || cp docs/internals/benchmarks.md "$page"
cpu=$(sed -n 's/^model name\s*: //p' /proc/cpuinfo | head -1)
label="$("$bin/tandem" --version | cut -d' ' -f2-), $(grep -oE 'Xeon|EPYC' <<<"$cpu" || echo "$cpu")${BENCH_QUICK:+, short run}"
label+="${BENCH_ROUNDS:+, BENCH_ROUNDS=$rounds}${BENCH_SCALE:+, BENCH_SCALE=$BENCH_SCALE}"
printf 'size/%s\t%s\n' registers "$registers" idle $((5 * town)) window "$window_s" kills "$kills" \
    town "$town" commands "$commands" tenants "${BENCH_TENANTS:-1000}" >>"$rows"
# The page follows each part, so that an interrupted run keeps the finished ones.
for part in $only; do
    declare -F "bench_$part" >/dev/null || { say "there is no part $part"; exit 2; }
done
failed=
for part in $only; do
    part_began=$SECONDS
    # In a subshell, so that a part that gives up ends only its own processes, and the next one runs.
    (trap ending EXIT; trap 'exit 130' INT TERM; "bench_$part"; exit 0) || failed+=" $part"
    say "$part took $((SECONDS - part_began)) s"
    tests/bench/page.py "$rows" "$page" "$label" >"$work/table" || exit 1
done
cat "$work/table"
say "done in $(($(date +%s) - began)) s; $page has the tables; all figures are in $rows, beside the logs"
[ -z "$failed" ] || { say "these parts failed, or lack figures:$failed"; exit 1; }
