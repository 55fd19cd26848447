//! JSON types for webhooks.

use serde::{Deserialize, Serialize};
use tandem_state::webhook::{Delivery, DeliveryState};
use tandem_state::{Event, State};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::EventView;

/// The `data` of a webhook's request: the event as the event stream shows it.
pub fn render_event(state: &State, event: &Event) -> serde_json::Value {
    serde_json::to_value(EventView::of(state, event)).unwrap_or_default()
}

/// The delivery of one event to a webhook, as of its last try.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookDeliveryView {
    /// Event ID. `null` for a test event. Example: `"120.0"`.
    pub event: Option<String>,
    /// Event name. The type of the event. Example: `"call.ringing"`.
    #[serde(rename = "type")]
    pub name: String,
    /// Time. The start of the last try.
    #[schema(format = DateTime)]
    pub at: String,
    /// State. The result so far.
    pub state: DeliveryState,
    /// HTTP status. The status of the last response. `null` if there was none. Example: `200`.
    pub status: Option<u16>,
    /// Tries. The number of requests for this event. Example: `1`.
    pub tries: u32,
    /// Error. Why the last try failed. `null` if it succeeded. Example: `"the request timed out"`.
    pub error: Option<String>,
    /// Duration. The time that the last try took, in milliseconds. Example: `42`.
    pub duration_ms: u32,
    /// Replay. Whether a replay sent the event.
    pub replay: bool,
}

impl From<&Delivery> for WebhookDeliveryView {
    fn from(delivery: &Delivery) -> WebhookDeliveryView {
        WebhookDeliveryView {
            event: delivery.event.map(|id| id.to_string()),
            name: delivery.name.clone(),
            at: rfc3339(delivery.at),
            state: delivery.state,
            status: delivery.status,
            tries: delivery.tries,
            error: Some(delivery.error.clone()).filter(|error| !error.is_empty()),
            duration_ms: delivery.duration_ms,
            replay: delivery.is_replay,
        }
    }
}

/// The progress of a webhook's deliveries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookStatusView {
    /// Pending events. The number of events that wait for delivery, without replays. Example: `0`.
    pub pending_events: u32,
    /// Pending replays. The number of replays that have not finished. Example: `0`.
    pub pending_replays: usize,
    /// Next try. The end of the back-off. `null` if no event is failing.
    #[schema(format = DateTime)]
    pub next_try_at: Option<String>,
    /// End of the overlap. Until then, requests also carry the previous secret's signature. `null` if they do not.
    #[schema(format = DateTime)]
    pub previous_secret_expires_at: Option<String>,
}

/// A webhook's signing secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookSecretView {
    /// Signing secret. Give it to the receiver's Standard Webhooks library.
    /// Example: `"whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3"`.
    pub secret: String,
}

/// The events that a webhook can subscribe to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EventTypesView {
    /// Event names. In alphabetical order. Example: `["call.answered", "call.created"]`.
    pub names: Vec<String>,
}
