//! Accounts, rates and invoices.

pub(super) mod account;
pub mod accounting;
pub(super) mod invoice;
pub(super) mod rates;
