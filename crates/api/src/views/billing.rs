//! Accounts, rates and invoices.

pub(super) mod account;
pub(crate) mod accounting;
pub(super) mod invoice;
pub(super) mod rates;
