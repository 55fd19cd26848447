//! The JSON type for an item that a webhook, a CRM or a CDR feed has refused.

use serde::{Deserialize, Serialize};
use tandem_state::config::Kind;
use tandem_state::outbox::{Skipped, SkippedItem, Task};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// The type of a receiver: a `webhook` gets events, a `crm` calls, and a `cdr_feed` CDRs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReceiverKind {
    Webhook,
    Crm,
    CdrFeed,
}

/// An item that was skipped, so that its receiver could get the later ones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SkippedDeliveryView {
    /// ID. Identifies the item in the cluster. Later items have higher IDs. Example: `17`.
    pub id: u64,
    /// Tenant. The owner of the receiver, or `null` for the provider. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Kind. The type of the receiver. Example: `"webhook"`.
    pub kind: ReceiverKind,
    /// Receiver. The name of the webhook, CRM or CDR feed. Example: `"billing"`.
    pub receiver: String,
    /// Item. The ID of the event, the call or the CDR. Example: `"120.0"`.
    pub item: String,
    /// Event. The name of a webhook's event, or `null`. Example: `"call.ended"`.
    pub event: Option<String>,
    /// Skipped. When the item was skipped.
    #[schema(format = DateTime)]
    pub at: String,
    /// Error. Why the last try failed. `null` if the text named a person who was erased.
    /// Example: `"the server responded with 422 Unprocessable Entity"`.
    pub error: Option<String>,
    /// Retrying. A retry is queued or under way.
    pub retrying: bool,
}

impl SkippedDeliveryView {
    pub fn of(state: &State, id: u64, skipped: &Skipped) -> SkippedDeliveryView {
        let Skipped { receiver, item, label, at, error } = skipped;
        let kind = match receiver.kind {
            Kind::Crm => ReceiverKind::Crm,
            Kind::CdrFeed => ReceiverKind::CdrFeed,
            _ => ReceiverKind::Webhook,
        };
        let (item, event) = match item {
            SkippedItem::Event(event) => (event.to_string(), Some(label.clone())),
            SkippedItem::Cdrs { .. } => (label.clone(), None),
        };
        SkippedDeliveryView {
            id,
            tenant: (receiver.tenant != TenantId::PROVIDER).then(|| state.tenant_name(receiver.tenant)),
            kind,
            receiver: receiver.key.clone(),
            item,
            event,
            at: rfc3339(*at),
            error: Some(error.clone()).filter(|error| !error.is_empty()),
            retrying: state.outbox.tasks().contains_key(&Task::Redelivery(receiver.tenant, id)),
        }
    }
}
