#!/usr/bin/env bash
# The peer of crates/bench/src/reports.rs: SQLite with the same CDRs, and indexes on the time, the tenant and both numbers.
# Prints one JSON line with the median milliseconds of five rounds for each query.
#
# Usage: tests/bench/reports-sqlite.sh CSV_FILE
set -eu -o pipefail
database=$1.db
trap 'rm -f "$database"' EXIT
sqlite3 "$database" ".import --csv '$1' cdrs" \
    'create index by_start on cdrs(start); create index by_tenant on cdrs(tenant, start);
     create index by_from on cdrs("from", start); create index by_to on cdrs("to", start); analyze;'

median_ms() {
    for round in 0 1 2 3 4; do printf '%s;\n' "${1//ROUND/$round}"; done |
        sqlite3 -cmd '.timer on' "$database" | awk '/^Run Time/ { print $4 * 1000 }' | sort -g | sed -n 3p
}

report() { # report KEY [CONDITION]
    median_ms "select $1, count(*), sum(status = 'answered'), sum(billed_s), sum(cost), sum(carrier_cost) from cdrs
        where start >= '2026-11-01T05' and start < '2026-11-30T05' ${2:-} group by 1, carrier_currency"
}

search() { # search NUMBER [CONDITION]
    median_ms "select * from cdrs where (\"from\" = '$1' or \"to\" = '$1') ${2:-} order by start desc limit 100"
}

printf '{"number":%s,"extension":%s,"by_trunk":%s,"by_tenant":%s,"by_day":%s,"by_destination":%s,"one_tenant":%s}\n' \
    "$(search +4420000ROUND123)" "$(search 11ROUND "and tenant = 't1ROUND'")" "$(report trunk)" "$(report tenant)" \
    "$(report "date(start, '-5 hours')")" "$(report 'substr("to", 1, 3)')" \
    "$(report 'substr("to", 1, 3)' "and tenant = 't2ROUND'")"
