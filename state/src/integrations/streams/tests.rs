//! Tests of streams and their charges.
