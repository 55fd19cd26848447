//! The rules of earlier state machine versions for SMS.

crate::before_version! { 5:
    /// STOP and START are ordinary messages.
    pub(super) fn predates_opt_outs;
}
