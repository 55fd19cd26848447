//! Stripe's amounts, objects and webhook signatures.
