# shellcheck shell=bash
# The workload from which pgo.sh and bolt.sh take their profiles: a demo cluster on 127.0.39.x, and phones.
: "${folder:?the folder that has tandem-phones}" "${work:?the folder for data and logs}"

subnet=127.0.39
domain=training.example
export PHONES_PASSWORD=training-phones
demo=

# The phones also answer as the carrier.
apply_file() {
    cat <<END
trunks:
  - {name: carrier, proxy: "sip:$subnet.10:5099", prefixes: ["+"], country: "44", called_format: national}
rate_decks:
  - {name: retail, currency: GBP, rates: [{prefix: "+44", per_minute: "0.01"}]}
tenants:
  - name: training
    domain: $domain
    timezone: UTC
    currency: GBP
    dial_rules: {country: "44", international: "00", national: ""}
    account: {balance: "1000", rate_deck: retail}
    numbers: [{number: "+442079460999", to: {extension: "1000"}}]
    extensions:
END
    seq 1000 2399 | sed "s/.*/      - {number: \"&\", name: Phone &, password: $PHONES_PASSWORD}/"
}

start_demo() {
    rm -rf "$work/cluster"
    apply_file >"$work/tenant.yaml"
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
# Succeeds if every worker has written one, with the file extension `$1`.
stop_instrumented_workers() {
    local workers pid
    mapfile -t workers < <(awk 1 "$work"/cluster/n*/tandem.pid)
    [ ${#workers[@]} = 3 ] && kill "${workers[@]}" || return
    for pid in "${workers[@]}"; do
        timeout 300 tail --pid "$pid" -f /dev/null && [ -s "$work/profiles/node.$pid.$1" ] || return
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
        phones register --first 1000 --count 200 --rate 200 --rounds 5 --algorithm md5 &&
        phones calls --first 1000 --count 200 --calls 400 --rate 50 --hold 0.5 --callee-first 2079460000 --no-register &&
        phones calls --first 1000 --count 500 --calls 1000 --rate 100 --hold 0.5 &&
        phones calls --first 2000 --count 200 --calls 400 --rate 50 --hold 0.5 --ring-ms 300 --callee-target $subnet.2:5060 &&
        phones calls --first 1000 --count 80 --calls 80 --rate 25 --hold 6 --plateau --rtp --rtp-port 40000 &&
        phones calls --first 1000 --count 10 --calls 10 --rate 10 --hold 3 --plateau --rtp --rtp-port 41000 --browsers
}
