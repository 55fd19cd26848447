//! The exports for closing a [`period`]: the [`journal`] and its [`summary`], the [`reports`] on tax and unpaid
//! invoices, their [`creditors`], the matching of [`bank`] transfers, and what is [`unsettled`].

pub mod account_statement;
pub mod bank;
pub mod creditors;
mod invoice_numbers;
pub mod journal;
pub mod ledger;
pub mod period;
pub mod reports;
pub mod summary;
#[cfg(test)]
mod tests;
pub mod transaction;
pub mod unsettled;
