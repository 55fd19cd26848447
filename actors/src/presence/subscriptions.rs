//! BLF subscriptions. [`tandem_switching::presence::blf`] builds the NOTIFY.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::Watch;
use tandem_state::{Flow, State, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::presence::blf::{self, Busy, Word};

use crate::sip::client::Client;

pub(crate) struct Watches {
    client: Client,
    told: Mutex<Told>,
}

#[derive(Default)]
struct Told {
    busy: Busy,
    /// The tenant and last CSeq of each subscription that this node has notified.
    last: HashMap<String, (TenantId, u32)>,
}

/// The interval between scans for expired subscriptions.
const LOOK: Duration = Duration::from_secs(10);
/// The maximum number of subscriptions that one Raft log entry removes.
const REMOVED_MAX: usize = 500;
/// Lets the response to the SUBSCRIBE reach the phone before the first NOTIFY.
const AFTER_ANSWER: Duration = Duration::from_millis(50);

impl Watches {
    pub(crate) fn new(client: Client) -> Watches {
        Watches { client, told: Mutex::default() }
    }

    fn with<T>(&self, act: impl FnOnce(&mut Told) -> T) -> T {
        act(&mut self.told.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Notifies the subscribers of each extension whose state has changed in this view.
pub(crate) fn follow(watches: &Watches, view: &Arc<State>) {
    for (tenant, id) in watches.with(|told| told.busy.follow(view)) {
        view.find::<Watch>(tenant, &id)
            .into_iter()
            .for_each(|watch| tell(watches, view, tenant, watch, None));
    }
}

/// Sends the NOTIFY that follows a new or refreshed subscription.
pub(crate) fn subscribed(watches: &Arc<Watches>, tenant: TenantId, watch: Watch, flow: Flow) {
    let watches = Arc::clone(watches);
    tokio::spawn(async move {
        tokio::time::sleep(AFTER_ANSWER).await;
        let view = watches.client.node.cluster.view();
        watches.with(|told| told.busy.follow(&view));
        tell(&watches, &view, tenant, &watch, Some(&flow));
    });
}

fn tell(watches: &Watches, view: &State, tenant: TenantId, watch: &Watch, asked_by: Option<&Flow>) {
    let known = watches.client.env.known(view);
    if !known.lease.holds {
        return;
    }
    let notice = watches.with(|told| {
        // Another node may have sent earlier NOTIFYs, so the CSeq is derived from the time to keep it increasing.
        let by_time = u32::try_from(known.now.cluster.since_ms(watch.since) / 10).unwrap_or(u32::MAX / 2);
        let cseq = told.last.get(&watch.id).map_or(1, |(_, last)| last + 1).max(by_time + 1);
        let word = Word { tenant, watch, asked_by, cseq };
        let notice = blf::notice(&known, &told.busy, word, &watches.client.product)?;
        told.last.insert(watch.id.clone(), (tenant, cseq));
        Some(notice)
    });
    if let Some((notice, under)) = notice.zip(known.lease.epoch) {
        watches.client.endpoints.tell(Input::Request { message: notice.message, flow: notice.flow, under });
    }
}

/// Handles the response to a NOTIFY. Certain failures end the subscription (RFC 6665 section 4.2.2).
pub(crate) fn answered(watches: &Arc<Watches>, answer: &Message) {
    let is_final = answer
        .status()
        .is_some_and(|status| matches!(status, 404 | 405 | 410 | 416 | 480..=485 | 489 | 501 | 604));
    let id = answer
        .header(tandem_sip::header::Header::From)
        .and_then(|from| NameAddr::parse(from).ok()?.tag().map(str::to_owned));
    let Some(id) = id.filter(|_| is_final) else { return };
    if let Some((tenant, _)) = watches.with(|told| told.last.remove(&id)) {
        watches.client.node.remove::<Watch>(vec![(tenant, id)]);
    }
}

/// The service that removes expired subscriptions. Only the leader proposes the removal.
pub(crate) async fn serve(watches: Arc<Watches>) {
    loop {
        tokio::time::sleep(LOOK).await;
        let view = watches.client.node.cluster.view();
        watches.with(|told| {
            told.last.retain(|id, (tenant, _)| view.config.watches.contains_key(&(*tenant, id.clone())))
        });
        if !watches.client.node.cluster.is_leader() {
            continue;
        }
        let now = watches.client.node.cluster.now();
        let over = view.config.watches.iter().filter(|(_, watch)| watch.until < now).take(REMOVED_MAX);
        let over = over.map(|(row, _)| row.clone()).collect();
        watches.client.node.remove::<Watch>(over);
    }
}
