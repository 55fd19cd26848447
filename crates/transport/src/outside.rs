//! The switch that cuts this process off from other systems during a restore drill.
//!
//! It is global, so that no HTTP client, TCP connection or mail can be made without it. Only buckets can still be read.

use std::sync::atomic::{AtomicBool, Ordering};

static IS_CLOSED: AtomicBool = AtomicBool::new(false);

#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error("this cluster is a restore drill, which contacts no other system")]
pub struct Closed;

pub fn set_closed(is_closed: bool) {
    IS_CLOSED.store(is_closed, Ordering::Relaxed);
}

pub fn check() -> Result<(), Closed> {
    if IS_CLOSED.load(Ordering::Relaxed) { Err(Closed) } else { Ok(()) }
}
