//! The rules of earlier state machine versions for alerts.

crate::before_version! { 6:
    /// Alerts have no stored history.
    pub fn predates_history;
}
