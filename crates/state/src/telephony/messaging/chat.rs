//! Chat between extensions, in groups, and with outside numbers by SMS.
//!
//! Messages are records of the archive's chat stream. The state keeps only what must be agreed on: each conversation's
//! message count, and each member's read position. A member sees the messages that were sent since it joined, so an
//! extension that is created again starts without history.

mod action;
mod group;
mod legacy;
mod members;
mod message;
mod phones;
mod post;
#[cfg(test)]
mod tests;

use std::fmt;

use tandem_encoding::Record;

use crate::config::{Common, Kind, check_e164, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub(crate) use action::is_chat;
pub use action::{ChatAction, ChatEvent, ChatEventKind, SendChat};
pub use group::ChatGroup;
pub use message::{ChatMessage, ChatRecord, DeliveryState, MessageId, NewMessage, SmsDetails, SmsUpdate};
pub use phones::PhoneBody;

/// The bytes of a message that an extension sends.
pub const TEXT_BYTES_MAX: usize = crate::bounds::INSTANT_MESSAGE_BYTES_MAX;
/// The messages that an extension can send in a minute.
pub const MESSAGES_PER_MINUTE_MAX: u32 = 120;
/// The name of that limit in a refusal.
pub const RATE_LIMIT: &str = "chat messages per minute";
/// The conversations of a tenant.
pub const CONVERSATIONS_MAX: usize = 20_000;

subject_tables! {
    /// The replicated tables of the chat.
    pub struct Chat {
        stored {
            40 conversations: OrdMap<(TenantId, ConversationKey), Conversation> =>
                Owner::Key(|tenant| (tenant, ConversationKey::FIRST)),
                Bound::Rule("a tenant has at most CONVERSATIONS_MAX"),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// By tenant, extension and conversation.
            41 memberships: OrdMap<(TenantId, String, ConversationKey), Membership> =>
                Owner::Key(|tenant| (tenant, String::new(), ConversationKey::FIRST)),
                Bound::Follows(Share::Extensions),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// By tenant and extension.
            42 senders: OrdMap<(TenantId, String), RateWindow> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::Stays("the rows last for a short time");
        }
    }
}

impl Subject for Chat {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        match change.removes(Kind::Tenant) {
            true => self.remove_chat(change.owner),
            false => self.follow_chat(common, change.owner, change.kind, change.key),
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, person: &Person) {
        self.close_conversations(person.tenant, |key| person.is_side_of(key));
    }

    fn shift_times(&mut self, common: &Common, by_ms: i64) {
        if !legacy::keeps_windows_in_place(common) {
            self.senders.shift_times(by_ms);
        }
    }
}

/// The latest minute in which an extension sent messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct RateWindow {
    #[n(1)]
    pub since: ClusterTime,
    #[n(2)]
    pub messages: u32,
}

/// The parties of a conversation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum ConversationKey {
    /// Two extensions, in ascending order.
    #[n(1)]
    Direct(#[n(1)] String, #[n(2)] String),
    /// The members of a [`ChatGroup`].
    #[n(2)]
    Group(#[n(1)] String),
    /// One of the tenant's DIDs and an outside party.
    #[n(3)]
    Sms {
        #[n(1)]
        did: String,
        /// A number in E.164 form, a short code, or an alphanumeric sender.
        #[n(2)]
        remote: String,
    },
}

impl ConversationKey {
    /// The smallest value, for range scans.
    const FIRST: ConversationKey = ConversationKey::Direct(String::new(), String::new());

    pub fn direct(one: &str, other: &str) -> ConversationKey {
        ConversationKey::Direct(one.min(other).to_owned(), one.max(other).to_owned())
    }

    pub fn sms(did: &str, remote: &str) -> ConversationKey {
        ConversationKey::Sms { did: did.to_owned(), remote: remote.to_owned() }
    }

    /// Parses a conversation's ID: `direct:101:102`, `group:sales` or `sms:DID:NUMBER`.
    pub fn parse(id: &str) -> Option<ConversationKey> {
        match id.split_once(':')? {
            ("direct", both) => both.split_once(':').map(|(one, other)| ConversationKey::direct(one, other)),
            ("group", name) => {
                check_name("name", name).ok().map(|()| ConversationKey::Group(name.to_owned()))
            }
            ("sms", both) => {
                let (did, remote) = both.split_once(':')?;
                (check_e164("did", did).is_ok() && !remote.is_empty())
                    .then(|| ConversationKey::sms(did, remote))
            }
            _ => None,
        }
    }
}

impl fmt::Display for ConversationKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConversationKey::Direct(one, other) => write!(f, "direct:{one}:{other}"),
            ConversationKey::Group(name) => write!(f, "group:{name}"),
            ConversationKey::Sms { did, remote } => write!(f, "sms:{did}:{remote}"),
        }
    }
}

/// A conversation that has messages.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Conversation {
    /// The archive sequence number of the first message. It names the conversation in the archive, so a later
    /// conversation with the same key has a history of its own.
    #[n(1)]
    pub thread: u64,
    /// The number of messages, which is also the number of the last one.
    #[n(2)]
    pub messages: u64,
    #[n(3)]
    pub last_at: ClusterTime,
    /// The extensions that have a [`Membership`].
    #[n(4)]
    pub members: Vec<String>,
}

/// An extension's place in a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Membership {
    /// The number of messages that were sent before the extension joined. It cannot read those.
    #[n(1)]
    pub joined_after: u64,
    /// The number of the last message that the extension has read.
    #[n(2)]
    pub read: u64,
}

impl Membership {
    pub fn unread(self, conversation: &Conversation) -> u64 {
        conversation.messages.saturating_sub(self.read)
    }
}
