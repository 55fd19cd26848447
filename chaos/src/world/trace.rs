//! A line-by-line trace of a run, with a hash for comparing runs.

use std::fmt;

/// The trace of a run.
#[derive(Debug)]
pub struct Trace {
    hash: u64,
    lines: Option<Vec<String>>,
}

impl Trace {
    /// Creates a trace. Without `keep`, it only computes the hash.
    pub fn new(keep: bool) -> Self {
        Trace { hash: 0xcbf2_9ce4_8422_2325, lines: keep.then(Vec::new) }
    }

    /// Adds a line at a simulated time in milliseconds.
    pub fn line(&mut self, now_ms: u64, what: fmt::Arguments<'_>) {
        let line = format!("{:>3}.{:03}  {what}", now_ms / 1000, now_ms % 1000);
        self.mix(line.as_bytes());
        if let Some(lines) = &mut self.lines {
            lines.push(line);
        }
    }

    /// Adds bytes to the hash (FNV-1a) without showing them.
    pub fn mix(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.hash = (self.hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }

    /// The hash so far.
    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// The lines, if they were kept.
    pub fn into_lines(self) -> Vec<String> {
        self.lines.unwrap_or_default()
    }
}
