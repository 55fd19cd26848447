//! The rules of earlier state machine versions for outcomes.

crate::before_version! { 5:
    /// A refusal is stored with its text.
    pub(super) fn stores_refusal_texts;
}
