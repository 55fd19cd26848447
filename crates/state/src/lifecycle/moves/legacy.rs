//! The rules of earlier state machine versions for moves.

crate::before_version! { 6:
    /// Each cluster applies a moving tenant's spend limits to its own calls alone.
    pub(crate) fn divides_only_credit;
    /// The calls in a moving tenant's old cluster send no webhooks.
    pub(crate) fn silences_old_calls;
}

crate::before_version! { 7:
    /// The new cluster does not know whether the old one still has calls.
    pub(crate) fn ignores_draining;
}
