#!/usr/bin/env bash
# Checks the crates of Cargo.lock against the RustSec advisory database, by the rules of deny.toml.
# TANDEM_ADVISORY_DB names a git clone of the database. Without it, cargo-deny fetches one.
# TANDEM_SKIP_ADVISORIES=1 replaces the check with a warning.
set -eu -o pipefail
root=$(realpath "$(dirname "$0")/../..")
PATH=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}")/deny/bin:$PATH
max_age_days=14
# The folder in which cargo-deny 0.19 looks for RustSec's database. The suffix is a hash of its URL.
clone_name=advisory-db-3157b0e258782691

fail() {
    echo "release: $*" >&2
    exit 1
}

check() {
    sed "/^\[advisories\]$/a db-path = '$work'" "$root/deny.toml" >"$work/deny.toml"
    cargo-deny --manifest-path "$root/Cargo.toml" --workspace "$@" --config "$work/deny.toml" advisories ||
        fail "the check of advisories failed; see \"Advisories\" in docs/internals/releasing.md"
}

# Clones the copy, so that the check reads exactly the commit whose age it has checked.
check_with_copy() {
    local clone=$work/$clone_name committed
    git clone --quiet "$(realpath -m "$1")" "$clone" || fail "TANDEM_ADVISORY_DB: $1 is not a git clone"
    compgen -G "$clone/crates/*/RUSTSEC-*.md" >/dev/null || fail "TANDEM_ADVISORY_DB: $1 has no advisories"
    committed=$(git -C "$clone" log -1 --format=%ct)
    (($(date +%s) - committed <= max_age_days * 86400)) ||
        fail "TANDEM_ADVISORY_DB: the last commit of $1 is older than $max_age_days days; pull it"
    git -C "$clone" --no-pager log -1 --format='release: the advisory database is commit %h of %cs'
    check --frozen check --disable-fetch
}

if [ "${TANDEM_SKIP_ADVISORIES:-}" = 1 ]; then
    echo "release: WARNING: the dependencies were NOT checked for advisories (TANDEM_SKIP_ADVISORIES=1)" >&2
    exit 0
fi
command -v cargo-deny >/dev/null ||
    fail "the check of advisories needs cargo-deny; run: cargo install --locked cargo-deny@0.19.0"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [ -n "${TANDEM_ADVISORY_DB:-}" ]; then
    check_with_copy "$TANDEM_ADVISORY_DB"
else
    echo "release: fetching the advisory database; without a network, set TANDEM_ADVISORY_DB"
    check --locked check
fi
