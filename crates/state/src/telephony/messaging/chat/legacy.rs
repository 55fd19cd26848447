//! The rules of earlier state machine versions for chat.

crate::before_version! { 7:
    /// A sender's rate window stays where it is when cluster time is set.
    pub(super) fn keeps_windows_in_place;
}
