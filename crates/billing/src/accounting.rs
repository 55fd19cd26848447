//! The exports for closing a month: the [`journal`], the [`reports`] on tax and unpaid invoices, their
//! [`creditors`], and the matching of [`bank`] transfers.

pub mod bank;
pub mod creditors;
mod invoice_numbers;
pub mod journal;
pub mod reports;
#[cfg(test)]
mod tests;
