//! The rules of earlier state machine versions for the nodes of a cluster.

// Refusals quote these two versions.
pub(crate) const NON_VOTING_SINCE: u16 = 4;
pub(crate) const CA_REPLACEMENT_SINCE: u16 = 5;

tandem_state::before_version! { 4:
    /// A leader may promote a non-voting node.
    pub(crate) fn predates_non_voters;
    /// A node may still be downgraded to a release that cannot read encrypted data.
    pub(crate) fn stores_plain_data;
}

tandem_state::before_version! { 5:
    /// A node may not answer `Method::SentAlerts`.
    pub(crate) fn keeps_sent_alerts_local;
    /// Steps of cluster time are not recorded.
    pub(crate) fn predates_time_steps;
    /// Nodes do not give each other the names, and backups lack them.
    pub(crate) fn keeps_names_local;
    /// A forced quorum is not noted in the state.
    pub(crate) fn omits_recovery_note;
    /// A member may not know the steps that replace the CA.
    pub(crate) fn predates_ca_replacement;
}

tandem_state::before_version! { 6:
    /// A node may still be downgraded to a release that cannot restore an incremental backup.
    pub(crate) fn backs_up_whole;
}

/// Whether this node acts as a release that cannot read encrypted data, as in a test of upgrades.
pub(crate) fn imitates_plain_release() -> bool {
    crate::version::newest() < 4
}
