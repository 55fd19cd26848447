//! The parser, against hostile input, RFC 4475 and another parser.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod hostile;
mod rsip_agrees;
mod torture;
