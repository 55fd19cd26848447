//! The rules of earlier state machine versions for survival mode.

crate::before_version! { 6:
    /// The log takes no report, so the CDRs of emergency callbacks wait in the journal.
    pub fn predates_survival;
}
