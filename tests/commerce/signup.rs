//! signup.
