//! The rules of earlier state machine versions for certificates.

crate::before_version! { 6:
    /// A node's `acme.rsa` is not stored.
    pub fn predates_rsa;
}
