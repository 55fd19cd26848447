//! JSON types for the chat.

use serde::{Deserialize, Serialize};
use tandem_state::config::{ChatGroup, Extension};
use tandem_state::messaging::chat::{ChatMessage, ConversationKey, DeliveryState, SmsDetails};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// The chat of the token's extension.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChatView {
    /// Extension. The extension as which the token chats. `null` if it has none in this tenant. Example: `"101"`.
    pub extension: Option<String>,
    /// Unread messages. The sum over all conversations. Example: `3`.
    pub unread: u64,
    /// SMS numbers. The DIDs from which the extension can send SMS. Example: `["+442079460100"]`.
    pub sms_numbers: Vec<String>,
    /// Currency. The currency of the SMS prices. Example: `"GBP"`.
    pub currency: String,
}

/// Whether a person can be reached: `on_call`, `do_not_disturb`, `online` (a phone is registered) or `offline`. The
/// first that applies counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChatPresence {
    OnCall,
    DoNotDisturb,
    Online,
    Offline,
}

/// An extension, as a partner in the chat.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChatPersonView {
    /// Extension. The extension's number. Example: `"102"`.
    pub extension: String,
    /// Name. The extension's display name. Empty if it has none. Example: `"Ben"`.
    pub name: String,
    /// Presence. Whether the person can be reached.
    pub presence: ChatPresence,
}

impl ChatPersonView {
    pub fn of(state: &State, tenant: TenantId, of: &Extension, is_on_call: bool, now: ClusterTime) -> Self {
        let presence = if is_on_call {
            ChatPresence::OnCall
        } else if of.is_dnd(now, "") {
            ChatPresence::DoNotDisturb
        } else if state.registrations.bindings_of(tenant, &of.number).next().is_some() {
            ChatPresence::Online
        } else {
            ChatPresence::Offline
        };
        ChatPersonView { extension: of.number.clone(), name: of.name.clone(), presence }
    }
}

/// The type of a conversation: `direct` between two extensions, `group`, or `sms` with an outside number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ConversationKind {
    Direct,
    Group,
    Sms,
}

/// A conversation, as one of its members sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConversationView {
    /// ID. `direct:EXTENSION:EXTENSION`, `group:NAME` or `sms:DID:NUMBER`. Example: `"direct:101:102"`.
    pub id: String,
    /// Kind. The type of conversation.
    pub kind: ConversationKind,
    /// Partner. The other extension, the group's name, or the outside number. Example: `"102"`.
    pub partner: String,
    /// Title. The partner's display name, or else the same as `partner`. Example: `"Ben"`.
    pub title: String,
    /// DID. For SMS, the tenant's own number. Example: `"+442079460100"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub did: Option<String>,
    /// Members. The extensions that receive the next message. Empty if the other extension was removed.
    /// Example: `["101", "102"]`.
    pub members: Vec<String>,
    /// Unread messages. The number of messages after the read position. Example: `2`.
    pub unread: u64,
    /// Last message. Absent if the member can read none yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_message: Option<ChatMessageView>,
}

impl ConversationView {
    /// The conversation without its last message.
    pub fn of(state: &State, tenant: TenantId, own: &str, key: &ConversationKey) -> ConversationView {
        let (kind, partner, title, did) = match key {
            ConversationKey::Direct(one, other) => {
                let partner = if one == own { other } else { one };
                (ConversationKind::Direct, partner, state.extension(tenant, partner).map(|of| &of.name), None)
            }
            ConversationKey::Group(name) => (
                ConversationKind::Group,
                name,
                state.find::<ChatGroup>(tenant, name).map(|of| &of.title),
                None,
            ),
            ConversationKey::Sms { did, remote } => {
                let contact = state.crms.contact_with_number(&state.common, tenant, remote);
                let name = contact.map(|of| if of.name.is_empty() { &of.company } else { &of.name });
                (ConversationKind::Sms, remote, name, Some(did.clone()))
            }
        };
        let readable = state.chat.readable_conversation(&state.common, tenant, own, key);
        ConversationView {
            id: key.to_string(),
            kind,
            partner: partner.clone(),
            title: title.filter(|title| !title.is_empty()).unwrap_or(partner).clone(),
            did,
            members: state.chat_members(tenant, key),
            unread: readable.map_or(0, |(conversation, membership)| membership.unread(conversation)),
            last_message: None,
        }
    }
}

/// A message in a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChatMessageView {
    /// Number. The message's position in its conversation, from 1. Example: `12`.
    pub number: u64,
    /// Time. When Tandem received the message.
    #[schema(format = DateTime)]
    pub at: String,
    /// Sender. The sending extension. `null` for an inbound SMS, and for one that a program sent. Example: `"101"`.
    pub from: Option<String>,
    /// Sender's name. The extension's display name at that time. Empty if there was none. Example: `"Ann"`.
    pub from_name: String,
    /// Text. The content of the message. Example: `"Lunch at one?"`.
    pub text: String,
    /// SMS. The parts, price and delivery state, if the message is an SMS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sms: Option<ChatSmsView>,
}

impl From<ChatMessage> for ChatMessageView {
    fn from(message: ChatMessage) -> ChatMessageView {
        ChatMessageView {
            number: message.id.number,
            at: rfc3339(message.at),
            from: Some(message.from).filter(|from| !from.is_empty()),
            from_name: message.from_name,
            text: message.text,
            sms: message.sms.map(ChatSmsView::from),
        }
    }
}

/// The progress of an SMS. An outbound one is `queued`, `sent` once a gateway has accepted it, and then `delivered` or
/// `failed`. It is `unknown` if the gateway's answer was lost. An inbound one is `received`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChatSmsState {
    Queued,
    Sent,
    Delivered,
    Failed,
    Unknown,
    Received,
}

/// The details of a message that is an SMS.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChatSmsView {
    /// State. The progress of the SMS.
    pub state: ChatSmsState,
    /// Parts. The number of segments. Example: `1`.
    pub parts: u32,
    /// Price. The price of all parts in the tenant's currency, if the SMS is charged. Example: `"0.04"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<String>,
    /// Error. Why the SMS failed. Example: `"unknown subscriber"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl From<SmsDetails> for ChatSmsView {
    fn from(sms: SmsDetails) -> ChatSmsView {
        let state = match sms.state {
            DeliveryState::Queued => ChatSmsState::Queued,
            DeliveryState::Sent => ChatSmsState::Sent,
            DeliveryState::Delivered => ChatSmsState::Delivered,
            DeliveryState::Failed => ChatSmsState::Failed,
            DeliveryState::Unknown => ChatSmsState::Unknown,
            DeliveryState::Received => ChatSmsState::Received,
        };
        let error = Some(sms.error).filter(|error| !error.is_empty());
        ChatSmsView { state, parts: sms.parts, price: sms.price.map(|price| price.to_string()), error }
    }
}

/// The place of a message that was accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SentChatView {
    /// Conversation. The conversation's ID, with an outside number in E.164 form. Example: `"direct:101:102"`.
    pub conversation: String,
    /// Number. The message's position in the conversation. Example: `13`.
    pub number: u64,
}
