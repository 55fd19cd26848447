//! The rules of earlier state machine versions for conferences.

crate::before_version! { 5:
    /// A room with participants can be deleted.
    pub(super) fn deletes_occupied_rooms;
    /// A node may not take copies of recorded names.
    pub fn predates_name_copies;
}
