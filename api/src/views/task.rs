//! JSON types for the outbox.
