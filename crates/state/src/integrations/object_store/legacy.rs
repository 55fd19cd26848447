//! The rules of earlier state machine versions for backups.

crate::before_version! { 7:
    /// Backups are in the order of their times, also after cluster time was set back, and no name has a log position.
    pub(super) fn orders_backups_by_time;
}
