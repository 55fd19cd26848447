//! Clients of other systems, which calls, jobs and the API share. Each exchange has a time limit, and its result goes to
//! [`Outside::report`], so that the tenant sees the last error.
//!
//! This crate never knows SIP, calls or actors. Start reading at [`Outside`].

mod outside;

pub use outside::{Outside, Response, send};
pub use reqwest::Method;
