//! The rules of earlier state machine versions for deletion.

crate::before_version! { 5:
    /// A deleted resource cannot be restored.
    pub(super) fn predates_trash;
}

crate::before_version! { 6:
    /// A voicemail message or a fax that is deleted alone is gone.
    pub(super) fn drops_messages;
}

crate::before_version! { 7:
    /// A user who is deleted alone returns without the mailed queue report.
    pub(super) fn drops_report_mails;
}
