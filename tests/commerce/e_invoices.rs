//! e_invoices.
