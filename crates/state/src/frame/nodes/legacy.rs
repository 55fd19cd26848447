//! The rules of earlier state machine versions for idempotency keys.

crate::before_version! { 5:
    /// There is no `Command::StoreResponse` and no `Command::LockKey`.
    pub fn predates_stored_responses;
}
