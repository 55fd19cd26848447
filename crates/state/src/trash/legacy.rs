//! The rules of earlier state machine versions for deletion.

crate::before_version! { 5:
    /// A deleted resource cannot be restored.
    pub(super) fn predates_trash;
}
