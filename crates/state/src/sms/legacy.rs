//! The rules of earlier state machine versions for SMS.

crate::before_version! { 5:
    /// STOP and START are ordinary messages.
    pub(super) fn predates_opt_outs;
}

crate::before_version! { 6:
    /// A recipient that the gateway blocks after a STOP does not get onto the tenant's list.
    pub(super) fn ignores_gateways_opt_outs;
}
