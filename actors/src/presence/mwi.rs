//! Message lamps: each node tells the phones that it reaches. What is told is in [`tandem_switching::presence::mwi`].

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

/// A change is told so often, after these times: it goes over UDP, and nobody repeats it.
const TOLD: [Duration; 3] = [Duration::ZERO, Duration::from_secs(2), Duration::from_secs(8)];
/// A phone hears that it is registered before it hears of messages.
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

/// The phones that this node has told of messages: their lamps may be on. A phone that was away when its messages were deleted hears so
/// when it is back.
#[derive(Default)]
struct Lit(Mutex<HashSet<BindingId>>);

/// So many are remembered.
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

/// Tells the phones of those whose messages have changed.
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

/// A phone has registered: it is told if there are messages, or were, and gets its texts. Of one that is new here nobody knows what it
/// shows, which matters only where there is voicemail.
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

/// Each phone is told by the node that holds its flow.
fn tell(mwi: &Mwi, view: &State, binding: &Binding) {
    let flow = &binding.spec.flow;
    if view.holder_of(flow) != mwi.client.node.id || !mwi.client.node.lease.holds() {
        return;
    }
    let (sent_by, token) = (routing::sent_by(view, flow), random());
    if let Some(notice) = mwi::notice(view, binding, &sent_by, &mwi.client.product, token) {
        mwi.lit.told(BindingId::of(binding), mwi::is_needed(view, binding.spec.tenant, &binding.spec.number));
        // A phone that can't be reached is told when it registers.
        let _ = mwi.client.sockets.send_here(flow, notice.bytes().clone());
    }
}
