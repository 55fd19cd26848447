//! Tenants, their users and their logins.

pub(super) mod session;
pub mod sso;
pub(super) mod token;
