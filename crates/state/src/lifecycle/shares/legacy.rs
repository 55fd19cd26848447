//! The rules of earlier state machine versions for shares.

crate::before_version! { 5:
    /// Only the cluster's limits bound a tenant's rows, and no reseller owns a part of the catalogue.
    pub fn predates_shares;
    /// A tick does not delete expired tokens.
    pub fn keeps_expired_tokens;
}

crate::before_version! { 7:
    /// A message is refused if others have filled the share while it was recorded.
    pub(super) fn refuses_admitted_messages;
}
