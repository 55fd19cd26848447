//! Measures how long reading a wide rate sheet takes. The argument is the number of rows; the default is 260,000.
#![allow(clippy::print_stdout, clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark")]

use std::error::Error;
use std::time::Instant;

use tandem_sheets::Mapping;
use tandem_sheets::rates::{self, Target};
use tandem_state::ClusterTime;
use tandem_state::billing::rates::Rates;

fn main() -> Result<(), Box<dyn Error>> {
    let rows: u64 = std::env::args().nth(1).map_or(Ok(260_000), |rows| rows.parse())?;
    let mut text =
        "Region,Destination,Prefix,Rate,Setup,Increments,Effective Date,Status,Zone,Comment\n".to_owned();
    for row in 0..rows {
        let (prefix, price) = (4_910_000_000 + 7 * row, row % 9_000);
        text += &format!(
            "Western Europe,\"Germany, mobile networks\",{prefix},0.{price:05},0.01,60/1,2026-01-15,"
        );
        text += "No change,12,Calls to ported numbers cost the same as all others\n";
    }
    let target =
        Target { currency: "EUR", since: ClusterTime(1_800_000_000_000), previous: &Rates::default() };
    let start = Instant::now();
    let sheet = rates::read(text.as_bytes(), &Mapping::default(), target)?;
    println!(
        "{} prefixes from {} MB in {:.2?}",
        sheet.first.rates.len(),
        text.len() / 1_000_000,
        start.elapsed()
    );
    Ok(())
}
