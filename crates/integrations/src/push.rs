//! Sends push notifications for calls through Web Push, APNs and FCM.

mod apns;
mod encryption;
mod fcm;
mod keys;
mod web;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::Serialize;
use tandem_state::Counterpart;
use tandem_state::TenantId;
use tandem_state::config::{PushKind, PushService};
use tandem_state::push::PushAddress;

use crate::access_token::TokenCache;
use crate::clients::Clients;
use crate::{Egress, RemoteError};

pub use keys::{KeyError, prepare_keys};

/// The time for one notification, including a login.
const TIMEOUT: Duration = Duration::from_secs(8);
const RESPONSE_BYTES_MAX: usize = 16 * 1024;
/// The most notifications that one tenant has in flight at a node.
const IN_FLIGHT_MAX: usize = 500;

/// The content of a notification. All values are strings, as FCM requires.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Notification {
    /// Tandem's call ID. A phone can get a second notification with the same ID after a failover.
    pub call: String,
    /// The `Call-ID` of the INVITE.
    pub sip_call_id: String,
    /// The caller's number, or `anonymous`.
    pub caller: String,
    pub caller_name: String,
    /// The extension that the phone registers as.
    pub extension: String,
    /// How many seconds the call waits for the phone.
    pub wait_seconds: String,
}

/// The result of a notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delivery {
    Accepted,
    /// The push service no longer knows the phone.
    DeadToken,
    Failed,
}

/// One notification with everything that its service's client needs.
struct Push<'a> {
    egress: &'a Egress,
    tokens: &'a TokenCache,
    apns_clients: &'a Clients<[String; 2]>,
    tenant: TenantId,
    service: &'a PushService,
    address: &'a PushAddress,
    notification: &'a Notification,
}

impl Push<'_> {
    fn now_s(&self) -> u64 {
        self.egress.cluster().now().0 / 1_000
    }

    /// The service's URL without a final slash, or the vendor's.
    fn base_url<'a>(&'a self, usual: &'a str) -> &'a str {
        if self.service.url.is_empty() { usual } else { self.service.url.trim_end_matches('/') }
    }
}

/// A node's sender of push notifications.
#[derive(Default)]
pub struct PushSender {
    tokens: TokenCache,
    /// By team and key ID. Apple ties a connection to the first key that it sees there.
    apns_clients: Clients<[String; 2]>,
    in_flight: Mutex<BTreeMap<TenantId, usize>>,
}

impl PushSender {
    /// Sends a notification, and reports the result for the tenant.
    pub async fn send(
        &self,
        egress: &Egress,
        tenant: TenantId,
        address: &PushAddress,
        notification: &Notification,
    ) -> Delivery {
        let service =
            egress.cluster().view().find::<PushService>(TenantId::PROVIDER, &address.service).cloned();
        let Some(service) = service else { return Delivery::Failed };
        let (tokens, apns_clients) = (&self.tokens, &self.apns_clients);
        let push = Push { egress, tokens, apns_clients, tenant, service: &service, address, notification };
        let result = self.send_within_limits(&push).await;
        egress.report(
            Counterpart::of::<PushService>(tenant, &service.name),
            result.as_ref().err().map(|error| error.text.as_str()),
        );
        let (delivery, label) = match result {
            Ok(Delivery::Accepted) => (Delivery::Accepted, "accepted"),
            Ok(Delivery::DeadToken) => (Delivery::DeadToken, "dead_token"),
            Ok(Delivery::Failed) | Err(_) => (Delivery::Failed, "failed"),
        };
        metrics::counter!("tandem_push_notifications_total", "kind" => service.kind.name(), "result" => label).increment(1);
        delivery
    }

    async fn send_within_limits(&self, push: &Push<'_>) -> Result<Delivery, RemoteError> {
        let _slot =
            self.enter(push.tenant).ok_or("too many notifications are waiting for the push service")?;
        let sent = async {
            match push.service.kind {
                PushKind::Webpush => web::send(push).await,
                PushKind::Apns => apns::send(push).await,
                PushKind::Fcm => fcm::send(push).await,
            }
        };
        tokio::time::timeout(TIMEOUT, sent).await.map_err(|_| "the push service did not respond in time")?
    }

    fn enter(&self, tenant: TenantId) -> Option<InFlight<'_>> {
        let mut counts = self.in_flight();
        let count = counts.entry(tenant).or_default();
        (*count < IN_FLIGHT_MAX).then(|| {
            *count += 1;
            InFlight(self, tenant)
        })
    }

    fn in_flight(&self) -> MutexGuard<'_, BTreeMap<TenantId, usize>> {
        self.in_flight.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Counts a notification until it is dropped.
struct InFlight<'a>(&'a PushSender, TenantId);

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        let mut counts = self.0.in_flight();
        let others = counts.remove(&self.1).unwrap_or_default().saturating_sub(1);
        counts.extend((others > 0).then_some((self.1, others)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_with_too_many_notifications_in_flight_delays_no_other() {
        let sender = PushSender::default();
        let taken: Vec<_> = (0..=IN_FLIGHT_MAX).filter_map(|_| sender.enter(TenantId(1))).collect();
        assert_eq!(taken.len(), IN_FLIGHT_MAX);
        assert!(sender.enter(TenantId(2)).is_some());
        drop(taken);
        assert!(sender.in_flight().is_empty());
    }
}
