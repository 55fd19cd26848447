//! STIR/SHAKEN: signs PASSporTs, and verifies them against certificates that it fetches from their signers.

mod cache;
mod certificate;
mod crl;
mod fetch;
mod profile;
mod sign;
mod verify;

pub use certificate::expiry_of_der;
pub use profile::{check_certificates, published_chain};
pub use sign::{Signer, date};
pub use verify::{Inbound, Verifier};

#[cfg(test)]
mod tests;
