#!/bin/sh
# Makes the searches of crates/state/examples/inventory.rs in an indexed SQLite table with a row for each number.
set -eu
sqlite3 <<'SQL'
CREATE TABLE numbers (number TEXT PRIMARY KEY, state TEXT) WITHOUT ROWID;
INSERT INTO numbers SELECT '+' || (442070000000 + value), iif(value % 1000 < 900, 'in_service', 'available')
    FROM generate_series(0, 999999);
CREATE INDEX by_state ON numbers (state, number);
.timer on
SELECT 'free_by_prefix', count(*) FROM (SELECT * FROM numbers WHERE state = 'available' AND number GLOB '+4420705*' ORDER BY number LIMIT 100);
SELECT 'free_by_digits', count(*) FROM (SELECT * FROM numbers WHERE state = 'available' AND instr(number, '7979') ORDER BY number LIMIT 100);
SELECT 'any_by_digits', count(*) FROM (SELECT * FROM numbers WHERE instr(number, '98765') ORDER BY number LIMIT 100);
SELECT 'aging', count(*) FROM (SELECT * FROM numbers WHERE state = 'aging' ORDER BY number LIMIT 100);
SQL
