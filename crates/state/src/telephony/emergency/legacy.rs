//! The rules of earlier state machine versions for emergency calls.

crate::before_version! { 5:
    /// Emergency calls and their failures are not stored.
    pub fn predates_call_records;
    /// Only a number in `dial_rules.emergency`, dialled without a prefix, is an emergency number.
    pub(super) fn knows_only_listed_numbers;
    /// An address is registered when its number is delivered, and the result is not stored.
    pub fn registers_only_with_order;
}

crate::before_version! { 6:
    /// The default emergency numbers depend on the calling code alone, and most codes have only 112.
    pub(super) fn knows_no_regions;
    /// A stored emergency call has only the time at which it was stored.
    pub(super) fn predates_start_times;
    /// A suspended tenant cannot call a free service number.
    pub(crate) fn suspends_free_services;
}
