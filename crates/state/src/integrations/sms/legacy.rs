//! The rules of earlier state machine versions for SMS.

crate::before_version! { 5:
    /// STOP and START are ordinary messages.
    pub(super) fn predates_opt_outs;
}

crate::before_version! { 6:
    /// A recipient that the gateway blocks after a STOP does not get onto the tenant's list.
    pub(super) fn ignores_gateways_opt_outs;
}

crate::before_version! { 7:
    /// The wait for a message's other parts, or for its reference, does not move when cluster time is set.
    pub(super) fn keeps_waits_in_place;
}
