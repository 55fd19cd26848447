//! MWI (message waiting indication). [`flow_from`] chooses the node for each phone.
//! [`tandem_switching::presence::mwi`] builds the NOTIFY.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_state::shares::Share;
use tandem_state::{Binding, State};
use tandem_switching::presence::{flow_from, instant_message, mwi};
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::routing;

use crate::node::random;
use crate::presence::instant_messages;
use crate::sip::client::Client;

/// The delay before each copy of the NOTIFY. It is sent without a transaction, so a lost datagram is not retransmitted.
const NOTIFY_DELAYS: [Duration; 3] = [Duration::ZERO, Duration::from_secs(2), Duration::from_secs(8)];
/// Lets the 200 OK for the REGISTER reach the phone before the NOTIFY.
const AFTER_REGISTRATION: Duration = Duration::from_millis(200);

pub(crate) struct Mwi {
    client: Client,
    active: ActiveIndicators,
}

impl Mwi {
    pub(crate) fn new(client: Client) -> Mwi {
        Mwi { client, active: ActiveIndicators::default() }
    }
}

/// The phones whose MWI this node has turned on. If a phone is offline when its messages are deleted, it is notified
/// when it registers again.
#[derive(Default)]
struct ActiveIndicators(Mutex<HashSet<BindingId>>);

/// The maximum number of phones remembered.
const ACTIVE_MAX: usize = 100_000;

impl ActiveIndicators {
    fn with<T>(&self, act: impl FnOnce(&mut HashSet<BindingId>) -> T) -> T {
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn set(&self, id: BindingId, is_active: bool) {
        self.with(|active| match is_active && active.len() < ACTIVE_MAX {
            true => drop(active.insert(id)),
            false => drop(active.remove(&id)),
        });
    }
}

/// Notifies the phones of each mailbox whose messages have changed.
pub(crate) fn on_messages_changed(mwi: &Arc<Mwi>, before: &mwi::Mailboxes, now: &mwi::Mailboxes) {
    for (tenant, number) in now.changed_since(before) {
        let mwi = Arc::clone(mwi);
        tokio::spawn(async move {
            for wait in NOTIFY_DELAYS {
                tokio::time::sleep(wait).await;
                let view = mwi.client.node.cluster.view();
                view.registrations
                    .bindings_of(tenant, &number)
                    .for_each(|binding| notify(&mwi, &view, binding));
            }
        });
    }
}

/// Handles a registration: sends MWI if the mailbox has or had messages, and delivers pending instant messages. The MWI
/// state of a phone that is new to this node is unknown, so it is notified if its tenant has any voicemail.
pub(crate) fn on_registered(mwi: &Arc<Mwi>, id: &BindingId, is_new: bool) {
    let view = mwi.client.node.cluster.view();
    let has_texts = !instant_message::undelivered(&view, id.tenant, &id.number).is_empty();
    let is_active = || {
        mwi.active.with(|active| active.contains(id))
            || (is_new && Share::Voicemail.used_by(&view, id.tenant) > 0)
    };
    if !has_texts && !mwi::is_needed(&view, id.tenant, &id.number) && !is_active() {
        return;
    }
    let (mwi, row) = (Arc::clone(mwi), (id.tenant, id.number.clone(), id.key.clone()));
    tokio::spawn(async move {
        tokio::time::sleep(AFTER_REGISTRATION).await;
        let view = mwi.client.node.cluster.view();
        view.registrations.bindings().get(&row).into_iter().for_each(|binding| notify(&mwi, &view, binding));
        instant_messages::deliver(&mwi.client, &view, row.0, &row.1);
    });
}

/// Sends the NOTIFY if this node serves the phone.
fn notify(mwi: &Mwi, view: &State, binding: &Binding) {
    let flow = flow_from(&mwi.client.env.context(view), binding).filter(|_| mwi.client.node.lease.holds());
    let Some(flow) = &flow else { return };
    let (sent_by, token) = (routing::sent_by(view, flow), random());
    if let Some(request) = mwi::notify(view, binding, &sent_by, &mwi.client.product, token) {
        mwi.active
            .set(BindingId::of(binding), mwi::is_needed(view, binding.spec.tenant, &binding.spec.number));
        // An unreachable phone is notified when it registers.
        let _ = mwi.client.sockets.send_local(flow, request.bytes().clone());
    }
}
