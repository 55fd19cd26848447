//! Forwards plain RTP in the Linux kernel (decision 0074).
//!
//! The kernel decides nothing. A media worker relays one packet of a stream itself, and then [grants](Maps::grant) the
//! kernel the next ones, until a deadline. The kernel sends them the way that the worker's packet has taken, and logs
//! them. From that log the worker keeps its statistics.
//!
//! `relay.c` has the programs. The [loader] attaches them, and is the only process with the rights for that.

mod grant;
pub mod loader;
mod request;

pub use grant::{Forwarded, Grant, Header, Maps, Stream};
pub use request::Request;

/// The reason why the kernel cannot forward.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unavailable(pub String);

impl Unavailable {
    /// Describes a failed step by its innermost cause.
    fn of<E: std::error::Error>(step: &'static str) -> impl FnOnce(E) -> Unavailable {
        move |error| {
            let first: &dyn std::error::Error = &error;
            let cause = std::iter::successors(Some(first), |cause| cause.source()).last().unwrap_or(first);
            Unavailable(format!("{step}: {cause}"))
        }
    }
}
