//! Measures a large queue: memory per waiting caller, and the time to offer the next call when an agent becomes free.
//!
//! `cargo run --release -p tandem-chaos --example queues [CALLERS] [AGENTS]`
#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a benchmark reads the clock and prints")]

use std::error::Error;
use std::time::Instant;

use tandem_chaos::queues::FullQueue;

fn resident_kb() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.trim().trim_end_matches(" kB").parse().ok()
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut args = std::env::args().skip(1).map(|one| one.parse::<u32>());
    let callers = args.next().transpose()?.unwrap_or(10_000);
    let agents = args.next().transpose()?.unwrap_or(100);
    let before = resident_kb().unwrap_or(0);
    let mut queue = FullQueue::new(callers, agents)?;
    let grown = resident_kb().unwrap_or(0).saturating_sub(before);
    let (waiting, offered) = queue.counts();
    let mut latencies_us = Vec::new();
    for _ in 0..agents / 4 {
        let started = Instant::now();
        queue.one_hangs_up()?;
        latencies_us.push(started.elapsed().as_micros());
    }
    latencies_us.sort_unstable();
    let median = latencies_us.get(latencies_us.len() / 2).copied().unwrap_or(0);
    let worst = latencies_us.last().copied().unwrap_or(0);
    let offers = queue.counts().1 - offered;
    println!(
        "{{\"waiting\":{waiting},\"agents\":{agents},\"kb_each\":{:.1},\"offers\":{offers},\"median_us\":{median},\
         \"worst_us\":{worst}}}",
        grown as f64 / f64::from(callers.max(1))
    );
    Ok(())
}
