//! The rules of earlier state machine versions for tenants, users and devices.

crate::before_version! { 3:
    /// A calendar does not store its last error.
    pub fn omits_calendar_error;
    /// A phone's key cannot hold a parking slot or another feature code.
    pub(super) fn refuses_code_keys;
}

crate::before_version! { 5:
    /// Resources have no display names, and tenants and users no language.
    pub fn predates_display_names;
    /// Users have no recovery codes.
    pub fn predates_recovery_codes;
    /// A token does not store its creator.
    pub fn omits_token_creator;
}

crate::before_version! { 6:
    /// Tenants and devices have no transport, and devices no managed security.
    pub(super) fn predates_phone_security;
}

crate::before_version! { 7:
    /// An extension does not remember the forwards that its user has replaced or switched off.
    pub fn forgets_forwards;
    /// There are no feature codes for a phone test and an attended transfer.
    pub fn predates_phone_test;
}
