//! The rules of earlier state machine versions for erasure.

crate::before_version! { 5:
    /// E-mails with voicemail to the person's addresses stay in the outbox.
    pub(super) fn keeps_queued_voicemail;
    /// A person's data does not include numbers dialled within feature codes.
    pub(super) fn ignores_feature_codes;
}

crate::before_version! { 6:
    /// An erasure deletes the person's SMS opt-out.
    pub fn lifts_opt_outs;
}

crate::before_version! { 7:
    /// An imported record stays whole until all that were written before it have expired.
    pub(super) fn keeps_imports;
}
