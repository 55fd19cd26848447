//! A sans-I/O SIP stack: messages, URIs, builders, stream framing, the transactions of RFC 3261 section 17, dialogs,
//! digest authentication and SDP. The same input always produces the same output bytes.
//!
//! The crate uses no sockets, clocks, randomness, threads or logging. Time is a monotonic `u64` of milliseconds, IDs
//! and keys are passed in, and messages to send are returned as values. Calls, tenants and registrations belong to
//! `switching`.
//!
//! Start reading at [`message::Message`], then [`transaction::Table`], through which all of a node's messages pass.
//!
//! # Use of `rsip`
//!
//! Tandem parses received messages with its own scanner, because rsip's parser rejects valid messages (unknown methods,
//! folded lines, quoted parameters) and copies every header. rsip builds the REGISTER requests of trunks
//! ([`register`]), provides the status codes ([`status`]), generates messages for differential tests, and is the
//! baseline in the benchmark. Its URI type is not used because it cannot hold a user with parameters or an escaped
//! host, nor its digest type, which needs the clear password where Tandem stores only HA1.

pub mod build;
pub mod dialog;
pub mod digest;
pub mod framing;
pub mod header;
pub mod message;
pub mod method;
pub mod name_addr;
pub mod params;
pub mod quality_report;
pub mod register;
pub mod sdp;
pub mod status;
mod text;
pub mod transaction;
pub mod transport;
pub mod uri;
pub mod via;

pub use build::{BuildError, RequestBuilder, ResponseBuilder};
pub use dialog::Dialog;
pub use header::Header;
pub use message::{CSeq, Contacts, Message, ParseError};
pub use method::Method;
pub use name_addr::NameAddr;
pub use transport::Transport;
pub use uri::Uri;
pub use via::Via;
