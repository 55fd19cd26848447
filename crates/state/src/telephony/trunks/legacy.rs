//! The rules of earlier state machine versions for trunks.

crate::before_version! { 2:
    /// A trunk's channels are not limited.
    pub(super) fn predates_channel_limits;
}

crate::before_version! { 3:
    /// Registration results are not replicated, and a change does not reset a trunk's health.
    pub fn keeps_registration_local;
}

crate::before_version! { 7:
    /// Every refusal counts against a trunk, also if only one node cannot reach it.
    pub(super) fn blames_trunk_for_one_node;
    /// A PBX can have the SIP address of a node.
    pub(super) fn accepts_node_as_pbx;
    /// The flow of a trunk's registration is not replicated.
    pub fn keeps_registered_flow_local;
    /// A call whose takeover a carrier refuses ends like one whose caller has hung up.
    pub fn predates_takeover_refused;
    /// Every call belongs to a tenant.
    pub fn predates_trunk_tests;
}
