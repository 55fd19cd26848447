//! Other systems: webhooks, CRMs, object stores and STIR/SHAKEN.

pub mod crm;
pub mod skipped;
pub mod webhook;
