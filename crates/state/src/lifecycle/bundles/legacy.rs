//! The rules of earlier state machine versions for bundles.

crate::before_version! { 6:
    /// All recordings and messages are in the state.
    pub fn predates_bundles;
}
