//! JSON types for SMS.

use serde::{Deserialize, Serialize};
use tandem_state::Counterpart;
use tandem_state::config::{SmsGateway, SmsOptOut};
use tandem_state::messaging::chat::{ChatMessage, ConversationKey, DeliveryState, MessageId, SmsDetails};
use tandem_state::sms::segments::Segments;
use tandem_state::sms::{NewSms, SmsEvent};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::chat::{ChatSmsState, ChatSmsView};
use crate::time::rfc3339;
use crate::views::non_empty;

/// An SMS to or from one of a tenant's DIDs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SmsView {
    /// ID. Identifies the SMS in the cluster. Example: `"17-3"`.
    pub id: String,
    /// Sender. A number in E.164 form. An inbound SMS can also come from a short code or a name. Example:
    /// `"+442079460100"`.
    pub from: String,
    /// Recipient. A number in E.164 form. Example: `"+447700900123"`.
    pub to: String,
    /// State. The progress of the SMS. `received` marks an inbound one.
    pub state: ChatSmsState,
    /// Parts. The number of segments. Example: `1`.
    pub parts: u32,
    /// Text. The content. An event has it only for an inbound SMS. Example: `"Your table is ready"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Time. When Tandem accepted the SMS. Events omit it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub at: Option<String>,
    /// Extension. The author, unless a program sent the SMS. Events omit it. Example: `"101"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// Price. The price of all parts in the tenant's currency, if the SMS is charged. Example: `"0.04"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<String>,
    /// Error. Why the SMS failed, has an unknown outcome, or is still queued. Example: `"the carrier rejected the
    /// message"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// A number that gets no SMS from any of the tenant's DIDs.
#[derive(Debug, Serialize, ToSchema)]
pub struct SmsOptOutView {
    /// Number. The recipient, in E.164 form. Example: `"+447700900123"`.
    number: String,
    /// Time. When the number opted out.
    #[schema(format = DateTime)]
    at: String,
    /// DID. The DID that received the STOP, or `null` if an administrator added the number.
    /// Example: `"+442079460100"`.
    did: Option<String>,
}

impl SmsOptOutView {
    pub fn of(entry: &SmsOptOut) -> SmsOptOutView {
        SmsOptOutView { number: entry.number.clone(), at: rfc3339(entry.time), did: non_empty(&entry.did) }
    }
}

impl SmsView {
    fn new(id: MessageId, (did, remote): (String, String), details: SmsDetails) -> SmsView {
        let (from, to) = if details.state == DeliveryState::Received { (remote, did) } else { (did, remote) };
        let ChatSmsView { state, parts, price, error } = details.into();
        let id = format!("{}-{}", id.thread, id.number);
        SmsView { id, from, to, state, parts, text: None, at: None, extension: None, price, error }
    }

    /// `None` for a message that is not an SMS.
    pub fn of(state: &State, message: ChatMessage) -> Option<SmsView> {
        let ConversationKey::Sms { did, remote } = message.conversation else { return None };
        let mut details = message.sms?;
        if details.state == DeliveryState::Queued {
            details.error = gateway_error(state, message.id).unwrap_or_default();
        }
        Some(SmsView {
            text: Some(message.text),
            at: Some(rfc3339(message.at)),
            extension: Some(message.from).filter(|extension| !extension.is_empty()),
            ..SmsView::new(message.id, (did, remote), details)
        })
    }

    pub fn queued(id: MessageId, NewSms { did, remote, text, .. }: NewSms) -> SmsView {
        let details = SmsDetails { parts: Segments::of(&text).count(), ..SmsDetails::default() };
        SmsView { text: Some(text), ..SmsView::new(id, (did, remote), details) }
    }

    pub(crate) fn of_event(event: &SmsEvent) -> SmsView {
        let SmsEvent { id, did, remote, text, details } = event.clone();
        let text = (details.state == DeliveryState::Received).then_some(text);
        SmsView { text, ..SmsView::new(id, (did, remote), details) }
    }
}

fn gateway_error(state: &State, id: MessageId) -> Option<String> {
    let gateway = &state.sms.outbound().get(&id)?.gateway;
    let error =
        state.counterparts.errors().get(&Counterpart::of::<SmsGateway>(TenantId::PROVIDER, gateway))?;
    Some(error.text.clone())
}
