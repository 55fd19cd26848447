//! The rules of earlier state machine versions for call flows.

crate::before_version! { 5:
    /// A position in the dial-by-name directory cannot be stored.
    pub fn predates_directory;
}

/// Before version 5, a file cannot have the name of a mailbox's greeting.
pub(super) fn refuses_greeting_names(apply_version: u16) -> bool {
    apply_version < 5
}
