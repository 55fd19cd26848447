//! STIR/SHAKEN: signs PASSporTs, and verifies them against certificates that it fetches from their signers.

mod cache;
mod certificate;
mod crl;
mod der;
mod fetch;
mod sign;
mod verify;

pub use sign::{Signer, check_certificates, date};
pub use verify::{Inbound, Verifier};

#[cfg(test)]
mod tests;
