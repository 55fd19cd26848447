//! Benchmarks the rate lookup for a number in rate decks of several sizes: `cargo run --release -p tandem-state
//! --example rates`.
#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark reads the clock")]

use std::hint::black_box;
use std::io::Write;
use std::time::Instant;

use tandem_state::billing::rates::Rates;
use tandem_state::config::Rate;

const LOOKUPS: u64 = 1_000_000;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    for rows in [1_000_u64, 10_000, 260_000] {
        // Prefixes of all lengths, as in a worldwide rate deck.
        let prefix = |nth: u64| (nth + 10).to_string();
        let rate = |nth: u64| {
            let row = format!(r#"{{"prefix":"+{}","per_minute":"0.0{:03}"}}"#, prefix(nth), nth % 1_000);
            serde_json::from_str::<Rate>(&row)
        };
        let list = (0..rows).map(rate).collect::<Result<Rates, _>>()?;
        let number = |nth: u64| format!("+{}1234567", prefix(nth * 7_919 % rows));
        let numbers: Vec<String> = (0..1_000).map(number).collect();
        let (begun, mut found) = (Instant::now(), 0_u64);
        for nth in 0..LOOKUPS {
            let number = numbers.get(usize::try_from(nth % 1_000)?).map_or("", String::as_str);
            found += u64::from(black_box(list.rate(black_box(number))).is_some());
        }
        let each = begun.elapsed().as_nanos() / u128::from(LOOKUPS);
        writeln!(std::io::stdout(), r#"{{"rows": {rows}, "found": {found}, "ns": {each}}}"#)?;
    }
    Ok(())
}
