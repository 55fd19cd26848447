//! The rules of earlier state machine versions for voicemail and chat.

crate::before_version! { 4:
    /// A new message has no event.
    pub(super) fn predates_voicemail_event;
    /// An instant message is a resource, which is stored only until a phone has it.
    pub fn predates_chat;
}

crate::before_version! { 5:
    /// There are no shared mailboxes, no greetings and no login by PIN.
    pub fn predates_mailboxes;
}
