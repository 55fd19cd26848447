//! Tests of the life cycles of orders, ports, payments and invoices.
