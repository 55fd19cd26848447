//! The records of the archive's chat stream.

use tandem_encoding::Record;

use super::{ConversationKey, PhoneBody};
use crate::billing::money::Money;
use crate::ids::{ClusterTime, TenantId};

/// Names a message in the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct MessageId {
    /// See [`super::Conversation::thread`].
    #[n(1)]
    pub thread: u64,
    /// The message's number in its conversation, from 1.
    #[n(2)]
    pub number: u64,
}

/// A record of the chat stream.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ChatRecord {
    #[n(1)]
    Message(#[n(1)] ChatMessage),
    /// Replaces the SMS details of an earlier message.
    #[n(2)]
    Update(#[n(1)] SmsUpdate),
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChatMessage {
    #[n(1)]
    pub id: MessageId,
    #[n(2)]
    pub tenant: TenantId,
    #[n(3)]
    pub conversation: ConversationKey,
    #[n(4)]
    pub at: ClusterTime,
    /// The sending extension. It is empty for an inbound SMS, and for one that an API token sent.
    #[n(5)]
    pub from: String,
    /// The extension's name at that time.
    #[n(6)]
    pub from_name: String,
    #[n(7)]
    pub text: String,
    #[n(8)]
    pub sms: Option<SmsDetails>,
}

/// The latest SMS details of a message.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SmsUpdate {
    #[n(1)]
    pub id: MessageId,
    #[n(2)]
    pub sms: SmsDetails,
}

/// The parts, price and delivery state of an SMS.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SmsDetails {
    #[n(1)]
    pub parts: u32,
    /// The price of all parts in the account's currency, if the message is charged.
    #[n(2)]
    pub price: Option<Money>,
    #[n(3)]
    pub state: DeliveryState,
    /// The reason for [`DeliveryState::Failed`] or [`DeliveryState::Unknown`].
    #[n(4)]
    pub error: String,
    /// The charges that this record caused, by payer; negative for a refund. Reconciliation sums them.
    #[n(5)]
    pub bookings: Vec<(TenantId, Money)>,
}

/// The progress of an SMS.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum DeliveryState {
    /// No gateway has accepted the message yet.
    #[default]
    #[n(1)]
    Queued,
    /// A gateway has accepted the message.
    #[n(2)]
    Sent,
    /// A delivery receipt has confirmed the message.
    #[n(3)]
    Delivered,
    #[n(4)]
    Failed,
    /// The message is inbound.
    #[n(5)]
    Received,
    /// The gateway's response was lost. The message is not sent again.
    #[n(6)]
    Unknown,
}

/// A message to add to a conversation.
#[derive(Debug, Clone)]
pub struct NewMessage<'a> {
    pub tenant: TenantId,
    pub conversation: &'a ConversationKey,
    /// See [`ChatMessage::from`].
    pub from: &'a str,
    pub text: &'a str,
    pub sms: Option<SmsDetails>,
    /// The body for the recipient's phones, if it differs from the text.
    pub original: Option<&'a PhoneBody>,
}

impl NewMessage<'_> {
    pub(super) fn is_inbound(&self) -> bool {
        self.sms.as_ref().is_some_and(|sms| sms.state == DeliveryState::Received)
    }
}
