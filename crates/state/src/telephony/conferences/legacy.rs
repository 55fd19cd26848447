//! The rules of earlier state machine versions for conferences.

crate::before_version! { 5:
    /// A room with participants can be deleted.
    pub(super) fn deletes_occupied_rooms;
    /// A node may not take copies of recorded names.
    pub fn predates_name_copies;
}

crate::before_version! { 6:
    /// The other party of a click-to-call is cut off when the last extension leaves.
    pub(super) fn ends_click_to_calls;
}

crate::before_version! { 7:
    /// A party that the room has called stays, although it has answered after the room's end.
    pub(super) fn keeps_late_parties;
}
