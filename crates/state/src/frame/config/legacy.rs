//! The rules of earlier state machine versions for the configuration.

crate::before_version! { 2:
    /// The refusal of a dangling reference does not name the referring resource.
    pub(super) fn omits_referrer;
}

crate::before_version! { 5:
    /// There is no `Command::ConfigureIf`.
    pub fn predates_configure_if;
    /// A removed tenant's rows stay, except in the tables of [`is_always_removed`].
    pub(super) fn keeps_tenant_rows;
}

/// Whether versions before 5 remove a tenant's rows from this table.
pub(super) fn is_always_removed(table: u64) -> bool {
    [16, 20, 23, 25, 26, 28, 30, 32, 36, 39, 45, 72, 91].contains(&table)
}

crate::before_version! { 6:
    /// A node's recordings, messages, e-mails, instant messages, cached speech and busy times are audited.
    pub(super) fn audits_traffic;
    /// An audit record does not keep what has changed.
    pub(super) fn predates_history;
}

crate::before_version! { 7:
    /// The history names a calendar's lost link as a secret only if nothing else of the calendar has changed.
    pub(super) fn overlooks_lost_links;
}
