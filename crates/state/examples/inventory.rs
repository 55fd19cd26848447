//! Benchmarks searches in a number inventory: `cargo run --release -p tandem-state --example inventory`.
//!
//! The inventory has 1,000 ranges of 1,000 numbers, and tenants have the first 900 of each. Each search returns a page
//! of up to 100 numbers. `tests/bench/inventory-sqlite.sh` makes the same searches in a table.
#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark reads the clock")]

use std::io::Write;
use std::sync::Arc;
use std::time::Instant;

use tandem_state::commerce::{HeldNumber, InventoryQuery, NumberState};
use tandem_state::config::{Kind, NumberRange};
use tandem_state::{State, TenantId};

const FIRST: u64 = 442_070_000_000;

fn inventory() -> State {
    let mut state = State::default();
    for start in (0..1_000).map(|nth| FIRST + nth * 1_000) {
        let (name, first, last) = (start.to_string(), format!("+{start}"), format!("+{}", start + 999));
        state
            .common
            .edit()
            .1
            .claims
            .insert((Kind::NumberRange, first.clone()), (TenantId::PROVIDER, name.clone()));
        let range = NumberRange { name: name.clone(), first, last, ..NumberRange::default() };
        state.common.edit().0.number_ranges.insert((TenantId::PROVIDER, name), Arc::new(range));
        for number in (start..start + 900).map(|digits| format!("+{digits}")) {
            let (tenant, order) = (TenantId(1), 1);
            state.common.edit().1.claims.insert((Kind::Number, number.clone()), (tenant, number.clone()));
            let held = HeldNumber { state: NumberState::InService, tenant, order, ..HeldNumber::default() };
            state.numbers.edit().held.insert(number, held);
        }
    }
    state
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (state, all) = (inventory(), InventoryQuery::default());
    let free = InventoryQuery { state: Some(NumberState::Available), ..all };
    for (name, query) in [
        ("free_by_prefix", InventoryQuery { prefix: "+4420705", ..free }),
        ("free_by_digits", InventoryQuery { contains: "7979", ..free }),
        ("any_by_digits", InventoryQuery { contains: "98765", ..all }),
        ("aging", InventoryQuery { state: Some(NumberState::Aging), ..all }),
    ] {
        let run = |_| {
            let begun = Instant::now();
            let found = state.numbers.inventory(&state.common, query).take(100).count();
            (begun.elapsed(), found)
        };
        let mut runs = [(); 5].map(run);
        runs.sort();
        let [_, _, (median, found), ..] = runs;
        let us = median.as_micros();
        writeln!(std::io::stdout(), r#"{{"search": "{name}", "found": {found}, "median_us": {us}}}"#)?;
    }
    Ok(())
}
