//! Tenants, their users and their logins.

pub(super) mod session;
pub(crate) mod shares;
pub mod sso;
pub(super) mod token;
