//! Clients of other systems, which calls, jobs and the API share. Each exchange has a time limit, and its result goes to
//! [`Egress::report`], so that the tenant sees the last error.
//!
//! This crate never knows SIP, calls or actors. Start reading at [`Egress`].

mod access_token;
pub mod acme;
pub mod buckets;
mod clients;
pub mod crm;
mod der;
mod egress;
mod error;
pub mod graph;
pub mod hep;
mod http;
pub mod mail_token;
pub mod oidc;
mod percent;
pub mod push;
pub mod redirects;
pub mod sms;
pub mod speech;
pub mod stir;
pub mod streams;
pub mod stripe;
pub mod suppliers;
pub mod turn;
pub mod webhook;
mod wire;

pub use egress::Egress;
pub use error::{ErrorKind, RemoteError};
pub use http::{Response, send};
pub use reqwest::Method;
pub use tandem_transport::http::HttpClient;
