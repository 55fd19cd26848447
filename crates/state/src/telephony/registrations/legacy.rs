//! The rules of earlier state machine versions for bindings and subscriptions.

crate::before_version! { 3:
    /// A binding does not hold its login. Those fields would be dropped, and each refresh would count as a change.
    pub fn omits_login;
    /// A subscription does not hold its event ID.
    pub fn omits_event_id;
}

crate::before_version! { 4:
    /// A leg does not follow its phone's other flow when a node is lost.
    pub(super) fn keeps_lost_flows;
}

crate::before_version! { 5:
    /// A binding does not name its browser session, and outlasts its credentials.
    pub fn predates_revocation;
    /// A subscription does not hold its source address.
    pub fn omits_subscriber_address;
    /// There is no `EventPackage::Features`.
    pub fn predates_feature_sync;
}

crate::before_version! { 6:
    /// A tenant that is restored from an archive loses all its bindings, and its recent emergency calls.
    pub(crate) fn restore_drops_bindings;
    /// Each refresh of a subscription is committed and audited, and changes its tenant.
    pub fn treats_subscriptions_as_config;
    /// The end of a lease removes all bindings on the node's connections, and walks the table to its slice.
    pub(super) fn handles_all_bindings_at_failover;
    /// Nothing is kept of a PBX's binding that is lost with a node.
    pub(super) fn forgets_lost_pbxs;
}

crate::before_version! { 7:
    /// The removal of a node also removes its UDP bindings, which another node could serve.
    pub(super) fn removes_udp_bindings_with_node;
    /// A binding does not say that it is behind a proxy, and a subscription has no path of its own.
    pub fn omits_proxies;
}
