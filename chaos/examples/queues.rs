//! Measures a large queue: memory per waiting caller, and the time to offer the next call when an agent becomes free.
//!
//! `cargo run --release -p tandem-chaos --example queues [CALLERS] [AGENTS]`
#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a benchmark reads the clock and prints")]

use std::error::Error;
use std::time::Instant;

use tandem_chaos::queues::Crowd;

fn resident_kb() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.trim().trim_end_matches(" kB").parse().ok()
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut wanted = std::env::args().skip(1).map(|one| one.parse::<u32>());
    let callers = wanted.next().transpose()?.unwrap_or(10_000);
    let agents = wanted.next().transpose()?.unwrap_or(100);
    let before = resident_kb().unwrap_or(0);
    let mut crowd = Crowd::new(callers, agents)?;
    let grown = resident_kb().unwrap_or(0).saturating_sub(before);
    let (waiting, offered) = crowd.counts();
    let mut took = Vec::new();
    for _ in 0..agents / 4 {
        let began = Instant::now();
        crowd.one_hangs_up()?;
        took.push(began.elapsed().as_micros());
    }
    took.sort_unstable();
    let median = took.get(took.len() / 2).copied().unwrap_or(0);
    let worst = took.last().copied().unwrap_or(0);
    let offers = crowd.counts().1 - offered;
    println!(
        "{{\"waiting\":{waiting},\"agents\":{agents},\"kb_each\":{:.1},\"offers\":{offers},\"median_us\":{median},\"worst_us\":{worst}}}",
        grown as f64 / f64::from(callers.max(1))
    );
    Ok(())
}
