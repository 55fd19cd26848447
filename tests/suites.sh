# shellcheck shell=bash disable=SC2154 # tests/run sets the variables
# The suites of `make chaos`, for tests/run. Each installs and builds what it needs, and fails if it cannot.

suites=(e2e console faults sim interop upgrade package)
previous_release=b3f0bb342

# The suite `e2e` has every end-to-end test that none of these has.
console_tests='test(/^console::/)'
upgrade_tests='test(/^upgrade::/)'
interop_tests='test(/::(softphones|acme|object_stores|postgres_feed)::|::(linphone|tryton|whisper|pipecat)/)'

# `make test` leaves these to the suite `sim`. They take over a fifth of the time of all unit tests and simulations.
large_tests='test(/_of_many_extensions_|_with_thousands_of_callers|^mutated_exports_|^a_lease_that_is_counted_/)
    | test(/::a_kill_or_a_drain_changes_no_transfer|::a_transfer_is_made_whole_/)'

# These fault scripts have more load than the development build carries.
load_scripts=(four-hundred hundred-drain strangers)

# suite NAME [K/N]
suite() {
    local name
    [[ " all ${suites[*]} " = *" $1 "* ]] || usage "there is no suite $1; the suites are: ${suites[*]}"
    [[ ${2:-1/1} =~ ^([1-9][0-9]*)/([1-9][0-9]*)$ ]] || usage "a shard is K/N, such as 2/3"
    shard=${BASH_REMATCH[1]} shards=${BASH_REMATCH[2]}
    ((shard <= shards)) || usage "there is no shard $shard of $shards"
    for name in "${suites[@]}"; do
        turn=0
        if [[ $1 = all || $1 = "$name" ]]; then "suite_$name"; fi
    done
}

# Deals the parts of a suite to its shards in turn. Succeeds if the next part is this shard's.
is_ours() {
    ((turn++ % shards + 1 == shard))
}

# This shard's part of the seeds 1 to N.
our_seeds() {
    echo "$(($1 * (shard - 1) / shards + 1))-$(($1 * shard / shards))"
}

# Installs the usual counterparts and these, and builds the programs and the end-to-end tests.
prepare() {
    check "installs and console" install_counterparts "$@" || finish
    build --workspace --test e2e
    build_programs
}

our_tests() {
    check "$1" end_to_end --profile suite --partition "slice:$shard/$shards" -E "$2"
}

suite_e2e() {
    prepare sngrep secsipid coturn
    our_tests "end to end" "not ($console_tests | $upgrade_tests | $interop_tests)"
}

suite_console() {
    prepare coturn
    our_tests "console" "$console_tests"
}

suite_faults() {
    local file name names=()
    prepare
    for file in chaos/scripts/*.yaml; do
        name=$(basename "$file" .yaml)
        if [[ " ${load_scripts[*]} " != *" $name "* ]] && is_ours; then names+=("$name"); fi
    done
    check "fault scripts" fault_scripts "$debug/tandem" yes chaos-report "${names[@]}"
    ! is_ours || check "200 leader kills" leader_kills
}

# Each kill must be followed by a commit, and the killed node must catch up. Most leaders are replaced on notice of
# their death, in some 30 ms; an ordinary election takes 640.
leader_kills() {
    develop build --quiet --workspace --bins --features tandem-bench/bench &&
        timeout --foreground -k 10 1800 "$debug/tandem-bench" failover 200 | tee "$work/kills" &&
        [[ $(<"$work/kills") =~ \"median_ms\":([0-9]+) ]] && ((BASH_REMATCH[1] < 300))
}

suite_sim() {
    local generators='test(/::features_work_in_any_combination|::the_books_of_any_year|^all_invariants_hold_on_real/)
        | test(/::a_contract_of_any_year_/)'
    local -x TANDEM_ALL_CASES=1 CALL_SEEDS=${CALL_SEEDS:-$(our_seeds 50000)} \
        BOOKS_SEEDS=${BOOKS_SEEDS:-$(our_seeds 20000)} NODES_SEEDS=${NODES_SEEDS:-$(our_seeds 400)} \
        CONTRACT_SEEDS=${CONTRACT_SEEDS:-$(our_seeds 20000)} DISASTER_SEEDS=${DISASTER_SEEDS:-40}
    console/build.sh || exit 2
    build --workspace --lib --bins --tests
    check "simulations" nextest --partition "slice:$shard/$shards" \
        -E "(package(tandem-chaos) | binary(raft_log) | $large_tests) & not $generators"
    check "generators" nextest --no-capture -E "$generators"
}

suite_interop() {
    prepare linphone postgres pebble firefox openapi
    our_tests "real peers" "$interop_tests"
    ! is_ours || check "Firefox" console/tests/firefox.sh "$debug/tandem"
    ! is_ours || check "OpenAPI" tests/openapi/run "$debug/tandem"
    ! is_ours || try_asterisk
    ! is_ours || try_carrier
    ! is_ours || try_proxies
    ! is_ours || try_g729
}

try_g729() {
    if [ "$(id -u)" = 0 ]; then
        check "the installation for G.729" install_tools g729 && check "G.729" tests/g729/run "$debug/tandem"
    else
        echo "skipped: G.729, because its namespaces need root"
    fi
}

try_asterisk() {
    if [ "$(id -u)" = 0 ]; then
        check "Asterisk's installation" install_tools asterisk && check "Asterisk" tests/asterisk/run "$debug/tandem"
    else
        echo "skipped: Asterisk, because its namespaces need root"
    fi
}

try_carrier() {
    if [ "$(id -u)" = 0 ]; then
        check "the strict carrier's installation" install_tools carrier &&
            check "the strict carrier" tests/carrier/run "$debug/tandem"
    else
        echo "skipped: the strict carrier, because its namespaces need root"
    fi
}

try_proxies() {
    if [ "$(id -u)" = 0 ]; then
        check "the proxies' installation" install_tools proxies && check "proxies" tests/proxies/run "$debug/tandem"
    else
        echo "skipped: the proxies, because their namespaces need root"
    fi
}

suite_upgrade() {
    local -x TANDEM_PREVIOUS
    prepare
    TANDEM_PREVIOUS=$(tests/tools/released/build $previous_release)
    our_tests "upgrade" "$upgrade_tests"
}

suite_package() {
    local program=$CARGO_TARGET_DIR/release/tandem
    prepare lint deny deb release podman machine
    check "the release binary and the manual" make --no-print-directory docs build || return
    ! is_ours || check "under load" fault_scripts "$program" auto chaos-report/load "${load_scripts[@]}"
    ! is_ours || check "the Debian package and Ansible" try_package "$program"
    ! is_ours || check "the release and its image" env MANUAL="$CARGO_TARGET_DIR/docs" \
        deploy/release/try.sh "$program" "$debug/tandem-phones"
    ! is_ours || try_advisories
    ! is_ours || check "the linters find planted faults" tests/lint/self-test
    ! is_ours || check "doc tests" develop test --workspace --doc --quiet
}

try_advisories() {
    if command -v cargo-deny >/dev/null; then
        check "the check of advisories" deploy/release/try-advisories.sh
    else
        echo "skipped: the check of advisories, because cargo-deny is not installed"
    fi
}

try_package() {
    local package encoder
    package=$(DPKG_DEB_COMPRESSOR_TYPE=none deploy/debian/build.sh "$1" "$work") &&
        encoder=$(deploy/debian/build-g729.sh "$package" "$work") &&
        deploy/debian/try.sh "$package" "$encoder" && deploy/debian/cluster.sh "$package" "$debug/tandem-phones"
}
