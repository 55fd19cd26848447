//! Accounts, rates and invoices.

pub(super) mod account;
pub(super) mod invoice;
pub(super) mod rates;
