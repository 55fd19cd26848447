//! Tenants, their users and their logins.

pub mod people;
pub(super) mod session;
pub(crate) mod shares;
pub mod sso;
pub(super) mod token;
