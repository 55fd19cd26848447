//! Desk phones and browsers: provisioning, registrations and line tests.

pub(super) mod ban;
pub mod ice_server;
pub mod line_test;
pub(super) mod phone_model;
pub mod phone_test;
pub(super) mod registration;
