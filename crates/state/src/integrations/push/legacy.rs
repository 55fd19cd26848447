//! The rules of earlier state machine versions for push notifications.

crate::before_version! { 5:
    /// Push bindings do not count against `limits.registrations`.
    pub(super) fn exempts_sleeping_phones;
}
