//! BLF subscriptions. [`tandem_switching::presence::blf`] builds the NOTIFY.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::Subscription;
use tandem_state::{ClusterTime, Flow, State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::blf::{self, BusyExtensions, NotifyParams};

use crate::sip::client::Client;

pub(crate) struct Subscriptions {
    client: Client,
    state: Mutex<NotifierState>,
}

#[derive(Default)]
struct NotifierState {
    busy: BusyExtensions,
    /// The last NOTIFY of each subscription that this node has notified.
    last: HashMap<String, SentNotify>,
}

#[derive(Clone, Copy)]
struct SentNotify {
    tenant: TenantId,
    cseq: u32,
    /// The document's version. `None` if another node may have notified the phone since.
    version: Option<u32>,
    /// The subscription's expiry at that time. A refresh at another node changes it.
    until: ClusterTime,
}

/// The interval between scans for expired subscriptions.
const SCAN_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum number of subscriptions that one Raft log entry removes.
const REMOVED_MAX: usize = 500;
/// A subscription that is younger than this, in units of 10 ms, has not been refreshed yet.
const NEW_SUBSCRIPTION_TICKS: u32 = 500;
/// Lets the response to the SUBSCRIBE reach the phone before the first NOTIFY.
const FIRST_NOTIFY_DELAY: Duration = Duration::from_millis(50);

impl Subscriptions {
    pub(crate) fn new(client: Client) -> Subscriptions {
        Subscriptions { client, state: Mutex::default() }
    }

    fn with<T>(&self, act: impl FnOnce(&mut NotifierState) -> T) -> T {
        act(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Notifies the subscribers of each extension whose state has changed in this view.
pub(crate) fn on_state_changed(subscriptions: &Subscriptions, view: &Arc<State>) {
    for (tenant, id) in subscriptions.with(|state| state.busy.follow(view)) {
        view.find::<Subscription>(tenant, &id)
            .into_iter()
            .for_each(|subscription| notify(subscriptions, view, tenant, subscription, None));
    }
}

/// Sends the NOTIFY that follows a new or refreshed subscription.
pub(crate) fn on_subscribed(
    subscriptions: &Arc<Subscriptions>,
    tenant: TenantId,
    subscription: Subscription,
    flow: Flow,
) {
    let subscriptions = Arc::clone(subscriptions);
    tokio::spawn(async move {
        tokio::time::sleep(FIRST_NOTIFY_DELAY).await;
        let view = subscriptions.client.node.cluster.view();
        subscriptions.with(|state| state.busy.follow(&view));
        notify(&subscriptions, &view, tenant, &subscription, Some(&flow));
    });
}

fn notify(
    subscriptions: &Subscriptions,
    view: &State,
    tenant: TenantId,
    subscription: &Subscription,
    subscribe_flow: Option<&Flow>,
) {
    let ctx = subscriptions.client.env.context(view);
    if !ctx.lease.is_valid {
        return;
    }
    let request = subscriptions.with(|state| {
        // Another node may have sent earlier NOTIFYs, so the CSeq is derived from the time to keep it increasing.
        let by_time =
            u32::try_from(ctx.now.cluster.since_ms(subscription.since) / 10).unwrap_or(u32::MAX / 2);
        let last = state.last.get_mut(&subscription.id);
        let cseq = last.as_ref().map_or(1, |last| last.cseq + 1).max(by_time + 1);
        // Versions count from 0 (RFC 4235 section 4.1). After a change of node, the CSeq is a safe higher one.
        let is_refreshed_here = subscribe_flow.is_some();
        let version = match last {
            Some(last) => {
                last.version.take().filter(|_| is_refreshed_here || last.until == subscription.until)
            }
            None => None,
        };
        let is_first = is_refreshed_here
            && by_time < NEW_SUBSCRIPTION_TICKS
            && !state.last.contains_key(&subscription.id);
        let version = version.map_or(if is_first { 0 } else { cseq }, |version| version + 1);
        let params = NotifyParams { tenant, subscription, subscribe_flow, cseq, version };
        let request = blf::build_notify(&ctx, &state.busy, params, &subscriptions.client.product)?;
        let sent = SentNotify { tenant, cseq, version: Some(version), until: subscription.until };
        state.last.insert(subscription.id.clone(), sent);
        Some(request)
    });
    if let Some((request, lease_epoch)) = request.zip(ctx.lease.epoch) {
        subscriptions.client.endpoints.send(Input::Request {
            message: request.message,
            flow: request.flow,
            under: lease_epoch,
        });
    }
}

/// Handles the response to a NOTIFY. Certain failures end the subscription (RFC 6665 section 4.2.2).
pub(crate) fn on_response(subscriptions: &Arc<Subscriptions>, response: &Message) {
    let ends_subscription = response
        .status()
        .is_some_and(|status| matches!(status, 404 | 405 | 410 | 416 | 480..=485 | 489 | 501 | 604));
    let id = response
        .header(tandem_sip::header::Header::From)
        .and_then(|from| NameAddr::parse(from).ok()?.tag().map(str::to_owned));
    let Some(id) = id.filter(|_| ends_subscription) else { return };
    if let Some(SentNotify { tenant, .. }) = subscriptions.with(|state| state.last.remove(&id)) {
        subscriptions.client.node.remove::<Subscription>(vec![(tenant, id)]);
    }
}

/// The service that removes expired subscriptions. Only the leader proposes the removal.
pub(crate) async fn serve(subscriptions: Arc<Subscriptions>) {
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        let view = subscriptions.client.node.cluster.view();
        subscriptions.with(|state| {
            state.last.retain(|id, sent| view.config().watches.contains_key(&(sent.tenant, id.clone())))
        });
        if !subscriptions.client.node.cluster.is_leader() {
            continue;
        }
        let now = subscriptions.client.node.cluster.now();
        let expired = view
            .config()
            .watches
            .iter()
            .filter(|(_, subscription)| subscription.until < now)
            .take(REMOVED_MAX);
        let expired = expired.map(|(row, _)| row.clone()).collect();
        subscriptions.client.node.remove::<Subscription>(expired);
    }
}
