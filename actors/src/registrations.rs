//! The bindings of this node: their machines, and the connections that reach them, so that one that closes is no walk over all.

pub(crate) mod options_pings;
pub(crate) mod phone_status;
pub(crate) mod ports;

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_state::{Binding, Flow};
use tandem_switching::Registration;
use tandem_switching::registrar::registration::{BindingId, Input};

use crate::node::random;
use crate::presence::mwi::{self, Mwi};
use crate::registrations::options_pings::Questions;
use crate::registrations::ports::RegistrationPorts;
use crate::sip::admission::Admission;
use crate::sip::client::Client;
use crate::supervision::handle::Supervision;
use crate::supervision::registry::{Member, Registry};
use crate::supervision::slot::Slot;

/// Which bindings each connection reaches.
#[derive(Default)]
pub(crate) struct Connections(Mutex<HashMap<Flow, BTreeSet<Arc<BindingId>>>>);

impl Connections {
    /// A binding is reached by `flow` from now on, and no more by its former one.
    pub(crate) fn moved(&self, id: &Arc<BindingId>, former: Option<&Flow>, flow: Option<&Flow>) {
        if former == flow {
            return;
        }
        let mut connections = self.lock();
        if let Some(former) = former
            && let Some(ids) = connections.get_mut(former)
        {
            ids.remove(id);
            if ids.is_empty() {
                connections.remove(former);
            }
        }
        if let Some(flow) = flow.filter(|flow| flow.is_connection()) {
            connections.entry(flow.clone()).or_default().insert(Arc::clone(id));
        }
    }

    fn over(&self, flow: &Flow) -> Vec<Arc<BindingId>> {
        self.lock().get(flow).into_iter().flatten().cloned().collect()
    }

    /// A change that is cut short by a panic leaves one binding out at most.
    fn lock(&self) -> MutexGuard<'_, HashMap<Flow, BTreeSet<Arc<BindingId>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) struct Registrations {
    pub(crate) client: Client,
    pub(crate) admission: Arc<Admission>,
    pub(crate) supervision: Arc<Supervision>,
    pub(crate) mwi: Arc<Mwi>,
    pub(crate) registry: Arc<Registry<Arc<BindingId>, RegistrationPorts>>,
    pub(crate) connections: Connections,
    /// The OPTIONS pings to phones that have no response yet.
    pub(crate) questions: Questions,
}

impl Registrations {
    /// The log has this binding of a flow of this node: its machine hears of it, and is made if there is none.
    pub(crate) fn hold(self: &Arc<Self>, binding: &Binding, granted_s: Option<u32>) {
        let (coarse_ms, input) = Registration::bound(self.client.node.now(), binding, granted_s);
        let id = Arc::new(BindingId::of(binding));
        let (member, is_new) = self.registry.obtain(&id, || {
            let (epoch, chance) = (self.client.node.cluster.node_epoch(), random());
            let machine = Registration::new(Arc::clone(&id), epoch, binding.revision, coarse_ms, chance);
            Member::new(machine, RegistrationPorts::new(Arc::clone(self), Arc::clone(&id)))
        });
        self.client.sockets.proved(&binding.spec.flow);
        member.ports.reached_by(Some(&binding.spec.flow));
        let _ = member.slot.send(input);
        // Not what comes with a lost node's address, or when this one begins to follow.
        if granted_s.is_some() {
            mwi::registered(&self.mwi, &id, true);
        }
        if is_new {
            self.supervision.adopt(member);
        }
    }

    /// A phone registered again, and nothing changed but its time.
    pub(crate) fn refreshed(self: &Arc<Self>, id: &BindingId, expires_s: u32) {
        mwi::registered(&self.mwi, id, false);
        if let Some(slot) = self.find_registration(id) {
            let _ = slot.send(Input::Refreshed { expires_s });
        }
    }

    pub(crate) fn find_registration(&self, id: &BindingId) -> Option<Arc<Slot<Registration>>> {
        self.registry.get(id).map(|member| member.slot)
    }

    /// All bindings of this node, with the flows by which they are reached.
    pub(crate) fn registration_flows(&self) -> Vec<(Arc<BindingId>, Flow)> {
        let flow = |id: Arc<BindingId>| Some((Arc::clone(&id), self.registry.get(&id)?.ports.flow()?));
        self.registry.ids().into_iter().filter_map(flow).collect()
    }

    /// A connection of this node closed, and with it the way to these phones.
    pub(crate) fn connection_closed(&self, flow: &Flow) {
        for slot in self.connections.over(flow).iter().filter_map(|id| self.find_registration(id)) {
            let _ = slot.send(Input::ConnectionClosed);
        }
    }
}

/// The binding's machine is finished; a newer one under the same id stays, and one that was told something in its last moment is
/// started again.
pub(crate) fn ended(member: &Member<RegistrationPorts>) {
    let (ports, slot) = (&member.ports, &member.slot);
    let registrations = &ports.registrations;
    if !registrations.registry.is_present(&ports.id, slot) {
        return;
    }
    if !slot.is_idle() {
        return registrations.supervision.adopt(member.clone());
    }
    if registrations.registry.remove(&ports.id, slot).is_some() {
        ports.reached_by(None);
    }
}
