//! BLF subscriptions. [`tandem_switching::presence::blf`] builds the NOTIFY.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::Subscription;
use tandem_state::{Flow, State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::blf::{self, BusyExtensions, NotifyParams, Orphans};
use tandem_switching::presence::numbering::Trigger;

use crate::sip::client::Client;

pub(crate) struct Subscriptions {
    client: Client,
    /// Its lock also keeps the NOTIFYs of a subscription in the order of their numbers.
    busy: Mutex<BusyExtensions>,
    /// The subscriptions whose NOTIFY was due while this node had no lease. One task empties it.
    owed: Mutex<BTreeSet<(TenantId, String)>>,
}

/// The interval between scans for expired subscriptions.
const SCAN_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum number of subscriptions that one Raft log entry removes.
const REMOVED_MAX: usize = 500;
/// The subscriptions that one scan visits.
const SCANNED_MAX: usize = 5_000;
/// Lets the response to the SUBSCRIBE reach the phone before the first NOTIFY.
const FIRST_NOTIFY_DELAY: Duration = Duration::from_millis(50);
/// Lets the re-INVITEs of a lost node's calls finish before its phones get their NOTIFYs.
const ORPHANS_DELAY: Duration = Duration::from_millis(500);
/// The pause after each slice of those NOTIFYs, so that they and their responses fill no queue.
const ORPHANS_PAUSE: Duration = Duration::from_millis(20);
/// The owed NOTIFYs between two such pauses.
const OWED_SLICE: usize = 100;
/// How often owed NOTIFYs look for a lease.
const LEASE_POLL: Duration = Duration::from_millis(200);

impl Subscriptions {
    pub(crate) fn new(client: Client) -> Subscriptions {
        Subscriptions { client, busy: Mutex::default(), owed: Mutex::default() }
    }

    fn with<T>(&self, act: impl FnOnce(&mut BusyExtensions) -> T) -> T {
        act(&mut self.busy.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Notifies the subscribers of each extension whose state has changed in this view.
pub(crate) fn on_state_changed(subscriptions: &Arc<Subscriptions>, view: &Arc<State>) {
    follow(subscriptions, view, None);
}

/// The caller notifies the subscription `except` itself.
fn follow(subscriptions: &Arc<Subscriptions>, view: &Arc<State>, except: Option<&str>) {
    let (changed, losses) = subscriptions.with(|busy| (busy.follow(view), busy.take_orphans()));
    for (tenant, id) in changed.into_iter().filter(|(_, id)| Some(id.as_str()) != except) {
        notify_of_change(subscriptions, view, tenant, &id);
    }
    for orphans in losses {
        tokio::spawn(notify_orphans(Arc::clone(subscriptions), orphans));
    }
}

async fn notify_orphans(subscriptions: Arc<Subscriptions>, mut orphans: Orphans) {
    tokio::time::sleep(ORPHANS_DELAY).await;
    loop {
        let Some(found) = orphans.next_slice(&subscriptions.client.node.cluster.view()) else { return };
        for (tenant, id) in found {
            // The view of the slice may be older than the subscriber's last NOTIFY by now.
            notify_of_change(&subscriptions, &subscriptions.client.node.cluster.view(), tenant, &id);
        }
        tokio::time::sleep(ORPHANS_PAUSE).await;
    }
}

/// Nothing else would repeat the NOTIFY, and a BLF key would be wrong until its next change.
fn owe(subscriptions: &Arc<Subscriptions>, view: &State, tenant: TenantId, id: &str) {
    let mut owed = subscriptions.owed.lock().unwrap_or_else(PoisonError::into_inner);
    if owed.is_empty() {
        tokio::spawn(notify_owed(Arc::clone(subscriptions)));
    }
    if owed.len() > 2 * view.config().watches.len() {
        owed.retain(|row| view.config().watches.contains_key(row));
    }
    owed.insert((tenant, id.to_owned()));
}

async fn notify_owed(subscriptions: Arc<Subscriptions>) {
    let node = &subscriptions.client.node;
    loop {
        tokio::time::sleep(ORPHANS_PAUSE).await;
        while !node.lease.holds() {
            tokio::time::sleep(LEASE_POLL).await;
        }
        let (slice, is_last) = {
            let mut owed = subscriptions.owed.lock().unwrap_or_else(PoisonError::into_inner);
            (std::iter::from_fn(|| owed.pop_first()).take(OWED_SLICE).collect::<Vec<_>>(), owed.is_empty())
        };
        for (tenant, id) in slice {
            notify_of_change(&subscriptions, &node.cluster.view(), tenant, &id);
        }
        if is_last {
            return;
        }
    }
}

fn notify_of_change(subscriptions: &Arc<Subscriptions>, view: &State, tenant: TenantId, id: &str) {
    if let Some(subscription) = view.find::<Subscription>(tenant, id) {
        notify(subscriptions, view, tenant, subscription, None, Trigger::Changed);
    }
}

/// Sends the NOTIFY that follows a new or refreshed subscription.
pub(crate) fn on_subscribed(
    subscriptions: &Arc<Subscriptions>,
    tenant: TenantId,
    subscription: Subscription,
    flow: Flow,
    trigger: Trigger,
) {
    let subscriptions = Arc::clone(subscriptions);
    tokio::spawn(async move {
        tokio::time::sleep(FIRST_NOTIFY_DELAY).await;
        let view = subscriptions.client.node.cluster.view();
        // This view may be newer than the follower's, whose next one would then not show its changes.
        follow(&subscriptions, &view, Some(subscription.id()));
        notify(&subscriptions, &view, tenant, &subscription, Some(&flow), trigger);
    });
}

fn notify(
    subscriptions: &Arc<Subscriptions>,
    view: &State,
    tenant: TenantId,
    subscription: &Subscription,
    subscribe_flow: Option<&Flow>,
    trigger: Trigger,
) {
    let ctx = subscriptions.client.env.context(view);
    let Some(lease_epoch) = ctx.lease.epoch.filter(|_| ctx.lease.is_valid) else {
        return owe(subscriptions, view, tenant, subscription.id());
    };
    let request = subscriptions.with(|busy| {
        let mut sent = subscriptions.client.env.sent_notifies();
        let next = sent.next((tenant, subscription), trigger, (ctx.now.cluster, lease_epoch));
        let (cseq, version, expires) = (next.numbers.cseq, next.numbers.version, next.expires);
        let params = NotifyParams { tenant, subscription, subscribe_flow, cseq, version, expires };
        let request = blf::build_notify(&ctx, busy, params, &subscriptions.client.product)?;
        sent.record(subscription.id(), next);
        Some(request)
    });
    if let Some(request) = request {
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
    let tenant = subscriptions.client.env.sent_notifies().remove(&id);
    if let Some(tenant) = tenant {
        subscriptions.client.node.remove::<Subscription>(vec![(tenant, id)]);
    }
}

/// The service that removes expired subscriptions. Each node removes those that it has granted. The leader goes through
/// all in slices, for those whose node has restarted or gone.
pub(crate) async fn serve(subscriptions: Arc<Subscriptions>) {
    let (Client { node, env, .. }, mut after) = (&subscriptions.client, Bound::Unbounded);
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        let (view, now) = (node.cluster.view(), node.cluster.now());
        // Without a lease, the view may lack a refresh at another node.
        let mut expired = match node.lease.holds() {
            true => env.sent_notifies().take_expired(&view, now, SCANNED_MAX),
            false => Vec::new(),
        };
        if node.cluster.is_leader() {
            let slice: Vec<_> =
                view.config().watches.range((after, Bound::Unbounded)).take(SCANNED_MAX).collect();
            after = slice
                .get(SCANNED_MAX - 1)
                .map_or(Bound::Unbounded, |(row, _)| Bound::Excluded((*row).clone()));
            expired.extend(slice.into_iter().filter(|(_, one)| one.until < now).map(|(row, _)| row.clone()));
        }
        expired.chunks(REMOVED_MAX).for_each(|rows| node.remove::<Subscription>(rows.to_vec()));
    }
}
