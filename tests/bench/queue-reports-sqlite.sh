#!/usr/bin/env bash
# The peer of `reports --queues`: SQLite with the same queue calls, in the order of their arrival.
# Prints one JSON line with the median milliseconds of five rounds for each report.
#
# Usage: tests/bench/queue-reports-sqlite.sh CSV_FILE
set -eu -o pipefail
database=$1.db
trap 'rm -f "$database"' EXIT
sqlite3 "$database" 'create table calls(at integer primary key, queue, agent, number, outcome, wait integer, talk integer)' \
    ".import --csv '$1' calls"

report() { # report KEY
    for _ in 1 2 3 4 5; do
        echo "select $1, count(*), sum(agent != ''), sum(wait), max(wait), sum(talk) from calls
            where at >= 1767243600000 and at < 1798736400000 group by 1;"
    done | sqlite3 -cmd '.timer on' "$database" | awk '/^Run Time/ { print $4 * 1000 }' | sort -g | sed -n 3p
}

printf '{"queue":%s,"agent":%s,"hour":%s,"number":%s,"outcome":%s}\n' \
    "$(report queue)" "$(report agent)" "$(report 'at / 3600000 % 24')" "$(report number)" "$(report outcome)"
