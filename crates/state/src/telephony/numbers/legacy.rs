//! The rules of earlier state machine versions for numbers.

crate::before_version! { 5:
    /// The log position at which a DID was added is not stored.
    pub(super) fn omits_added_at;
    /// A DID that is removed stays the `caller_id` of its extensions.
    pub(super) fn keeps_lost_caller_ids;
    /// The number of a ring group or a mailbox may be an emergency number.
    pub(super) fn lets_teams_take_emergency_numbers;
}

crate::before_version! { 7:
    /// The short numbers are those of libphonenumber, and a national number needs its prefix or eight digits.
    pub(super) fn knows_no_corrections;
}
