#!/usr/bin/env bash
# Tests advisories.sh with a small database of its own, in a network namespace without links. It needs cargo-deny.
set -eu -o pipefail
here=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export TANDEM_ADVISORY_DB=$work/database GIT_CONFIG_GLOBAL=$work/gitconfig
unset TANDEM_SKIP_ADVISORIES
# A fetch gets the same database.
git config --global "url.file://$TANDEM_ADVISORY_DB.insteadOf" https://github.com/RustSec/advisory-db

commit() {
    git -C "$TANDEM_ADVISORY_DB" add --all
    git -C "$TANDEM_ADVISORY_DB" -c user.name=Test -c user.email=test@tandem.example commit --quiet --allow-empty -m Test
}

# publish ID CRATE PATCHED_VERSIONS [FIELD]
publish() {
    mkdir -p "$TANDEM_ADVISORY_DB/crates/$2"
    printf '%s\n' '```toml' '[advisory]' "id = \"$1\"" "package = \"$2\"" 'date = "2020-01-01"' "${4:-}" '[versions]' \
        "patched = [$3]" '```' '' '# A test' '' 'Made up.' >"$TANDEM_ADVISORY_DB/crates/$2/$1.md"
    commit
}

# expect NAME STATUS TEXT: the check exits with that status, and prints that text.
expect() {
    local status=0
    unshare --net --map-root-user "$here/advisories.sh" >"$work/said" 2>&1 || status=$?
    if [ "$status" != "$2" ] || ! grep -qF "$3" "$work/said"; then
        echo "FAILED  $1"
        tail -n 60 "$work/said"
        exit 1
    fi
    echo "ok      $1"
}

expect "a missing database fails" 1 "is not a git clone"
TANDEM_ADVISORY_DB='' expect "a database that cannot be fetched fails" 1 "failed to fetch"
TANDEM_SKIP_ADVISORIES=1 expect "a skipped check warns" 0 "NOT checked"
git init --quiet "$TANDEM_ADVISORY_DB"
commit
expect "an empty database fails" 1 "has no advisories"
GIT_COMMITTER_DATE=$(date -R -d '15 days ago') publish RUSTSEC-2020-9001 tokio '">= 1.0.0"'
expect "an old database fails" 1 "older than 14 days"
publish RUSTSEC-2025-0057 fxhash '' 'informational = "unmaintained"'
expect "a patched crate and a listed unmaintained one pass" 0 "advisories ok"
publish RUSTSEC-2020-9002 sled '' 'informational = "unmaintained"'
expect "another unmaintained crate fails" 1 "ID: RUSTSEC-2020-9002"
rm -r "$TANDEM_ADVISORY_DB/crates/sled"
publish RUSTSEC-2020-9003 fxhash ''
expect "a vulnerability fails, also in a listed crate" 1 "ID: RUSTSEC-2020-9003"
TANDEM_ADVISORY_DB='' expect "it fails with a fetched database too" 1 "ID: RUSTSEC-2020-9003"
