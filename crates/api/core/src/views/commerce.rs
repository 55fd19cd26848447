//! Sign-up, orders, payments and a customer's standing.

pub mod bank;
pub mod banner;
pub mod bulk;
pub mod catalog;
pub mod debit;
pub mod order;
pub mod payment;
pub mod signup;
pub mod standing;
pub mod termination;
