//! MWI (message waiting indication). Each node notifies the phones whose flows it holds.
//! [`tandem_switching::presence::mwi`] builds the NOTIFY.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_state::config::{Message, Rows};
use tandem_state::{Binding, State};
use tandem_switching::presence::{instant_message, mwi};
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::routing;

use crate::node::random;
use crate::presence::instant_messages;
use crate::sip::client::Client;

/// The delay before each copy of the NOTIFY. It is sent without a transaction, so a lost datagram is not retransmitted.
const TOLD: [Duration; 3] = [Duration::ZERO, Duration::from_secs(2), Duration::from_secs(8)];
/// Lets the 200 OK for the REGISTER reach the phone before the NOTIFY.
const AFTER_REGISTRATION: Duration = Duration::from_millis(200);

pub(crate) struct Mwi {
    client: Client,
    lit: Lit,
}

impl Mwi {
    pub(crate) fn new(client: Client) -> Mwi {
        Mwi { client, lit: Lit::default() }
    }
}

/// The phones whose MWI this node has turned on. If a phone is offline when its messages are deleted, it is notified
/// when it registers again.
#[derive(Default)]
struct Lit(Mutex<HashSet<BindingId>>);

/// The maximum number of phones remembered.
const LIT_MAX: usize = 100_000;

impl Lit {
    fn with<T>(&self, act: impl FnOnce(&mut HashSet<BindingId>) -> T) -> T {
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn told(&self, id: BindingId, is_lit: bool) {
        self.with(|lit| match is_lit && lit.len() < LIT_MAX {
            true => drop(lit.insert(id)),
            false => drop(lit.remove(&id)),
        });
    }
}

/// Notifies the phones of each mailbox whose messages have changed.
pub(crate) fn follow(mwi: &Arc<Mwi>, before: &Rows<Message>, now: &Rows<Message>) {
    for (tenant, number) in mwi::changed(before, now) {
        let mwi = Arc::clone(mwi);
        tokio::spawn(async move {
            for wait in TOLD {
                tokio::time::sleep(wait).await;
                let view = mwi.client.node.cluster.view();
                view.bindings_of(tenant, &number).for_each(|binding| tell(&mwi, &view, binding));
            }
        });
    }
}

/// Handles a registration: sends MWI if the mailbox has or had messages, and delivers pending instant messages. The MWI
/// state of a phone that is new to this node is unknown, so it is notified if its tenant has any voicemail.
pub(crate) fn registered(mwi: &Arc<Mwi>, id: &BindingId, is_new: bool) {
    let view = mwi.client.node.cluster.view();
    let has_texts = !instant_message::waiting(&view, id.tenant, &id.number).is_empty();
    let is_lit = || {
        mwi.lit.with(|lit| lit.contains(id)) || (is_new && view.all_of::<Message>(id.tenant).next().is_some())
    };
    if !has_texts && !mwi::is_needed(&view, id.tenant, &id.number) && !is_lit() {
        return;
    }
    let (mwi, row) = (Arc::clone(mwi), (id.tenant, id.number.clone(), id.key.clone()));
    tokio::spawn(async move {
        tokio::time::sleep(AFTER_REGISTRATION).await;
        let view = mwi.client.node.cluster.view();
        view.registrations.bindings.get(&row).into_iter().for_each(|binding| tell(&mwi, &view, binding));
        instant_messages::give(&mwi.client, &view, row.0, &row.1);
    });
}

/// Sends the NOTIFY if this node holds the phone's flow.
fn tell(mwi: &Mwi, view: &State, binding: &Binding) {
    let flow = &binding.spec.flow;
    if view.holder_of(flow) != mwi.client.node.id || !mwi.client.node.lease.holds() {
        return;
    }
    let (sent_by, token) = (routing::sent_by(view, flow), random());
    if let Some(notice) = mwi::notice(view, binding, &sent_by, &mwi.client.product, token) {
        mwi.lit.told(BindingId::of(binding), mwi::is_needed(view, binding.spec.tenant, &binding.spec.number));
        // An unreachable phone is notified when it registers.
        let _ = mwi.client.sockets.send_here(flow, notice.bytes().clone());
    }
}
