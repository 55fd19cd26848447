//! The calls of this node: how their machines begin, and how they are let go when the log gives them away or ends them.

pub(crate) mod drain;
pub(crate) mod hangup;
pub(crate) mod media_events;
pub(crate) mod ports;
pub(crate) mod scheduled;
pub(crate) mod takeover;
pub(crate) mod webhooks;

use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock};

use tandem_state::{CallId, Cause};
use tandem_switching::endpoint::{self, Abandoned};
use tandem_switching::requests::task::WriteCdr;
use tandem_switching::{Call, Machine, Now, call};
use tandem_transport::rtp::SessionId;

use crate::calls::webhooks::Servers;
use crate::environment::Environment;
use crate::media::Media;
use crate::node::LocalNode;
use crate::sip::mailboxes::Endpoints;
use crate::sip::sockets::Sockets;
use crate::sip::tasks::{self, Tasks};
use crate::supervision::handle::Supervision;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::{Member, Registry};
use crate::supervision::slot::Slot;
use ports::CallPorts;

/// Calls taken over that have had legs whose phones did not know it yet.
#[derive(Default)]
pub(crate) struct Adrift(RwLock<BTreeSet<CallId>>);

impl Adrift {
    pub(crate) fn insert(&self, call: CallId) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(call);
    }

    pub(crate) fn all(&self) -> Vec<CallId> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).iter().copied().collect()
    }

    pub(crate) fn remove(&self, call: CallId) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).remove(&call);
    }
}

pub(crate) struct Calls {
    pub(crate) node: Arc<LocalNode>,
    pub(crate) env: Arc<Environment>,
    pub(crate) sockets: Arc<Sockets>,
    pub(crate) endpoints: Arc<Endpoints>,
    pub(crate) tasks: Arc<Tasks>,
    pub(crate) supervision: Arc<Supervision>,
    pub(crate) media: Media,
    pub(crate) webhooks: Servers,
    pub(crate) settings: call::Settings,
    pub(crate) registry: Arc<Registry<CallId, CallPorts>>,
    pub(crate) adrift: Adrift,
}

impl Calls {
    /// Takes a new call into the registry and has it started.
    pub(crate) fn start_call(&self, call: Call, ports: CallPorts) {
        let (id, dialogs) = (call.id(), call.dialogs().collect());
        self.sockets.trace.call(id, call.dialogs().collect());
        let member = Member::new(call, ports);
        self.env.dialogs.insert(dialogs, &member.slot);
        self.registry.insert(id, member.clone());
        self.supervision.adopt(member);
    }

    pub(crate) fn call(&self, id: CallId) -> Option<Arc<Slot<Call>>> {
        self.registry.get(&id).map(|member| member.slot)
    }

    /// The call whose media a session carries.
    pub(crate) fn call_of_session(&self, session: SessionId) -> Option<(CallId, Arc<Slot<Call>>)> {
        let member = self.registry.find(|member| member.ports.media.id() == session)?;
        Some((member.ports.call, member.slot))
    }

    /// The calls that the log has, as far as their machines know.
    pub(crate) fn recorded_calls(&self) -> Vec<CallId> {
        let is_recorded = |id: &CallId| self.call(*id).is_some_and(|slot| slot.with(Call::is_recorded));
        self.registry.ids().into_iter().filter(is_recorded).collect()
    }

    /// Takes a machine and its media from the registry; one that has taken its place stays.
    pub(crate) fn let_go(&self, slot: &Arc<Slot<Call>>) {
        let (id, dialogs) = slot.with(|call| (call.id(), call.dialogs().collect::<Vec<_>>()));
        dialogs.into_iter().for_each(|dialog| self.env.dialogs.forget(dialog, slot));
        if let Some(member) = self.registry.remove(&id, slot) {
            self.adrift.remove(id);
            member.ports.close();
        }
    }

    /// The log ended calls without this node: their machines end, nobody is told, and their media stops. The endpoints are told
    /// once, for they look through all their transactions.
    pub(crate) fn lose_calls(&self, ids: impl IntoIterator<Item = CallId>) {
        let mut abandoned = Abandoned::default();
        for (id, slot) in ids.into_iter().filter_map(|id| Some((id, self.call(id)?))) {
            if slot.with(Call::is_frozen) {
                tracing::info!(call = %id, "the call is handed over");
                metrics::counter!("tandem_calls_handed_over_total").increment(1);
            } else {
                tracing::warn!(call = %id, "the log has ended this call without this node, or gave it to another: it is dropped");
                metrics::counter!("tandem_calls_lost_total").increment(1);
            }
            let waited = slot.answer_instead(call::Input::Lost);
            abandoned.requests.extend(waited.into_iter().filter_map(|input| match input {
                call::Input::Request { key, .. } => Some(key),
                _ => None,
            }));
            abandoned.dialogs.extend(slot.with(|call| call.dialogs().collect::<Vec<_>>()));
        }
        if !abandoned.dialogs.is_empty() {
            self.endpoints.tell(endpoint::Input::Abandon(abandoned));
        }
    }

    /// Writes the CDR of a call that has no machine (any more), until the log has it.
    pub(crate) fn end_in_log(&self, call: CallId) {
        let errand = self.env.decide(|known| WriteCdr::of_ended(known, call));
        tasks::run(&self.tasks, Box::new(errand));
    }
}

/// Ends a call whose machine panics again and again: what it still says is sent, then its CDR is made without it.
pub(crate) fn abandon(member: &Member<CallPorts>) {
    let (slot, ports) = (&member.slot, &member.ports);
    for output in last_words(slot, ports.now(), Cause::Internal) {
        match output {
            call::Output::Do(call::Chore::Propose { .. }) | call::Output::Listen(_) => {}
            signalling => ports.carry_out(slot, signalling),
        }
    }
    CallPorts::ended(member);
    ports.calls.end_in_log(ports.call);
}

/// What a machine that can't be trusted any more says at its end, as far as it still lets itself be ended.
fn last_words(slot: &Slot<Call>, now: Now, cause: Cause) -> Vec<call::Output> {
    let mut machine = slot.machine();
    let ended = std::panic::catch_unwind(std::panic::AssertUnwindSafe(move || {
        machine.handle_input(now, call::Input::HangUp(cause));
        std::iter::from_fn(|| machine.poll_output()).collect()
    }));
    ended.unwrap_or_default()
}
