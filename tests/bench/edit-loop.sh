#!/usr/bin/env bash
# Times the edit loop on a warm build: adds a statement to one function, and runs the tests of its subject.
# The files are restored at the end.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
marker='std::hint::black_box(0xED17);'
edited=()
trap 'sed -i "s/ $marker//" "${edited[@]}"' EXIT

# measure CRATE FILE TESTS
measure() {
    local file=crates/$1/src/$2 TIMEFORMAT="$2, then tests/run unit $1 $3: %0R s; CPU: %0U s user, %0S s system"
    edited+=("$file")
    sed -i -E "0,/^ *(pub\S* )?(async )?fn .*\{$/s//& $marker/" "$file"
    time tests/run unit "$1" "$3" >/dev/null
}

# `state` is last, because the others depend on it.
measure switching routing/pbx.rs routing::
measure api routes/trash.rs trash::
measure state queues/distribution.rs queues::
