//! The rules of earlier state machine versions for archived records.

crate::before_version! { 7:
    /// An audit record does not hold the client's address.
    pub fn omits_client;
}
