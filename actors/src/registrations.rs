//! The bindings whose flows this node holds: their machines, and an index by connection, so that a closed connection
//! needs no scan of all bindings.

pub(crate) mod options_pings;
pub(crate) mod phone_status;
pub(crate) mod ports;
pub(crate) mod propagation;
pub(crate) mod push;

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_state::{Binding, Flow};
use tandem_switching::Registration;
use tandem_switching::registrar::registration::{BindingId, Input};

use crate::node::random;
use crate::presence::mwi::{self, Mwi};
use crate::registrations::options_pings::PendingPings;
use crate::registrations::ports::RegistrationPorts;
use crate::sip::admission::Admission;
use crate::sip::client::Client;
use crate::supervision::handle::Supervision;
use crate::supervision::registry::{Member, Registry};
use crate::supervision::slot::Slot;

/// The bindings that each connection carries.
#[derive(Default)]
pub(crate) struct Connections(Mutex<HashMap<Flow, BTreeSet<Arc<BindingId>>>>);

impl Connections {
    /// Moves a binding from its former flow to `flow`.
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

    fn bindings_on(&self, flow: &Flow) -> Vec<Arc<BindingId>> {
        self.lock().get(flow).into_iter().flatten().cloned().collect()
    }

    /// A poisoned lock is safe to use: an interrupted change omits at most one binding.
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
    pub(crate) pings: PendingPings,
}

impl Registrations {
    /// Passes a committed binding to its machine, and creates the machine if there is none.
    pub(crate) fn on_bound(self: &Arc<Self>, binding: &Binding, granted_s: Option<u32>) {
        let (coarse_ms, input) = Registration::bound(self.client.node.now(), binding, granted_s);
        let id = Arc::new(BindingId::of(binding));
        let (member, is_new) = self.registry.get_or_insert_with(&id, || {
            let (epoch, seed) = (self.client.node.cluster.node_epoch(), random());
            let machine = Registration::new(Arc::clone(&id), epoch, binding.revision, coarse_ms, seed);
            Member::new(machine, RegistrationPorts::new(Arc::clone(self), Arc::clone(&id)))
        });
        self.client.sockets.mark_authenticated(&binding.spec.flow);
        member.ports.set_flow(Some(&binding.spec.flow));
        let _ = member.slot.send(input);
        // Only a REGISTER triggers MWI, not a binding inherited with a service address or found by reconciliation.
        if granted_s.is_some() {
            mwi::on_registered(&self.mwi, &id, true);
        }
        if is_new {
            self.supervision.adopt(member);
        }
    }

    /// Handles a re-REGISTER that changed only the expiry.
    pub(crate) fn on_refreshed(self: &Arc<Self>, id: &BindingId, expires_s: u32) {
        mwi::on_registered(&self.mwi, id, false);
        if let Some(slot) = self.find_registration(id) {
            let _ = slot.send(Input::Refreshed { expires_s });
        }
    }

    pub(crate) fn find_registration(&self, id: &BindingId) -> Option<Arc<Slot<Registration>>> {
        self.registry.get(id).map(|member| member.slot)
    }

    /// All bindings of this node, with their flows.
    pub(crate) fn registration_flows(&self) -> Vec<(Arc<BindingId>, Flow)> {
        let flow = |id: Arc<BindingId>| Some((Arc::clone(&id), self.registry.get(&id)?.ports.flow()?));
        self.registry.ids().into_iter().filter_map(flow).collect()
    }

    /// Notifies the bindings of a connection that has closed.
    pub(crate) fn on_connection_closed(&self, flow: &Flow) {
        for slot in self.connections.bindings_on(flow).iter().filter_map(|id| self.find_registration(id)) {
            let _ = slot.send(Input::ConnectionClosed);
        }
    }
}

/// Removes a finished machine. A newer machine with the same ID is left alone, and a machine that received an input
/// while it was stopping is restarted.
pub(crate) fn on_finished(member: &Member<RegistrationPorts>) {
    let (ports, slot) = (&member.ports, &member.slot);
    let registrations = &ports.registrations;
    if !registrations.registry.is_current(&ports.id, slot) {
        return;
    }
    if !slot.is_idle() {
        return registrations.supervision.adopt(member.clone());
    }
    if registrations.registry.remove(&ports.id, slot).is_some() {
        ports.set_flow(None);
    }
}
