//! Accounts, rates and invoices.

pub(super) mod account;
pub mod account_statement;
pub mod accounting;
pub(super) mod invoice;
pub(super) mod rates;
pub mod reissue;
pub mod revenue;
