//! The rules of earlier state machine versions for the archive.

tandem_state::before_version! { 6:
    /// A node may still be downgraded to a release that knows no closed periods, and would erase nothing from them.
    pub(crate) fn keeps_one_index;
    /// Such a release would take a gap in the archive for damage.
    pub(crate) fn fetches_history_first;
    /// Such a release cannot read a command that names the queue log.
    pub(crate) fn lacks_queue_log;
}
