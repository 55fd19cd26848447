//! The delivery log: each webhook's last finished deliveries.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::Counterpart;
use crate::bounds::{NAME_MAX, truncate};
use crate::cursors::Cursors;
use crate::event::EventId;
use crate::ids::{ClusterTime, TenantId};
use crate::webhook::{Webhook, Webhooks};

pub(super) const DELIVERIES_KEPT: usize = 50;
const ERROR_BYTES_MAX: usize = 200;

/// The state of a delivery: `delivered` (the receiver responded with 2xx), `retrying`, `skipped` (an administrator
/// gave up on the event) or `failed` (a test event, which is not retried).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = WebhookDeliveryState)]
pub enum DeliveryState {
    #[default]
    #[n(1)]
    Delivered,
    #[n(2)]
    Retrying,
    #[n(3)]
    Skipped,
    #[n(4)]
    Failed,
}

/// The delivery of one event, as of its last try.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Delivery {
    /// `None` for a test event.
    #[n(1)]
    pub event: Option<EventId>,
    /// The event's name.
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub at: ClusterTime,
    #[n(4)]
    pub state: DeliveryState,
    /// The HTTP status, if there was a response.
    #[n(5)]
    pub status: Option<u16>,
    #[n(6)]
    pub tries: u32,
    /// Empty after a success.
    #[n(7)]
    pub error: String,
    #[n(8)]
    pub duration_ms: u32,
    #[n(9)]
    pub is_replay: bool,
}

impl Delivery {
    pub(crate) fn bounded(&self) -> Delivery {
        let (name, error) = (truncate(&self.name, NAME_MAX), truncate(&self.error, ERROR_BYTES_MAX));
        Delivery { name: name.to_owned(), error: error.to_owned(), ..*self }
    }
}

/// A webhook's last deliveries, the oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct DeliveryLog {
    #[n(1)]
    pub deliveries: Vec<Delivery>,
}

impl Webhooks {
    /// A webhook's failing events, and then its finished deliveries, the newest first.
    pub fn deliveries_of<'a>(
        &'a self,
        cursors: &'a Cursors,
        owner: TenantId,
        name: &str,
    ) -> impl Iterator<Item = &'a Delivery> + use<'a> {
        let backlogs = cursors.backlogs_of(&Counterpart::of::<Webhook>(owner, name));
        let failing = backlogs.filter_map(|(_, backlog)| backlog.failing.as_ref());
        let log = self.logs.get(&(owner, name.to_owned()));
        failing.chain(log.into_iter().flat_map(|log| log.deliveries.iter().rev()))
    }

    pub(super) fn log_deliveries(
        &mut self,
        owner: TenantId,
        name: &str,
        new: impl IntoIterator<Item = Delivery>,
    ) {
        let mut new = new.into_iter().peekable();
        if new.peek().is_none() {
            return;
        }
        let log = Arc::make_mut(self.logs.entry((owner, name.to_owned())).or_default());
        log.deliveries.extend(new.map(|delivery| delivery.bounded()));
        log.deliveries.drain(..log.deliveries.len().saturating_sub(DELIVERIES_KEPT));
    }
}
