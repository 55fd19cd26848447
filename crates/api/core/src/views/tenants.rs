//! Tenants, their users and their logins.

pub mod people;
pub(super) mod session;
pub mod shares;
pub mod sso;
pub mod token;
