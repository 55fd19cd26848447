//! The transports, on real sockets.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod idle_tls;
mod kernel;
mod mutual_tls;
mod rtp;
mod sip;
