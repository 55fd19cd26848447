//! JSON types for payments.
