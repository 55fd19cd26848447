//! JSON types for sign-up.
