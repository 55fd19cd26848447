//! Commerce: orders, porting, payments, dunning, invoices and sign-up, against suppliers and gateways that fail.

mod accounting;
mod carrier_costs;
mod contracts;
mod credit;
mod debits;
mod dunning;
mod e_invoices;
mod impact;
mod inbound;
pub(crate) mod invoices;
mod many_customers;
mod order_faults;
mod orders;
mod payers;
mod payments;
mod porting;
mod sealed_invoices;
mod shares;
mod signup;
