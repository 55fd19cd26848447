//! Executes the outputs of a binding's machine.

use std::sync::{Arc, Mutex, PoisonError};

use tandem_state::{Command, Flow, TenantId};
use tandem_switching::registrar::nat_keepalive;
use tandem_switching::registrar::registration::{self, BindingId};
use tandem_switching::{Now, Registration, routing};

use crate::node::random;
use crate::registrations::Registrations;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::Member;
use crate::supervision::slot::Slot;

/// The handles through which a binding's machine acts.
pub(crate) struct RegistrationPorts {
    pub(crate) registrations: Arc<Registrations>,
    pub(crate) id: Arc<BindingId>,
    flow: Mutex<Option<Flow>>,
}

impl Ports for RegistrationPorts {
    type Machine = Registration;
    const KIND: &'static str = "registration";
    /// Longer than the wait for a ping's response, and than a browser's time between pings.
    const HIBERNATES_BEYOND_MS: Option<u64> = Some(5_000);

    fn is_routine(input: &registration::Input) -> bool {
        use registration::Input::{PingAnswered, PingSkipped, Refreshed};
        matches!(input, PingAnswered | PingSkipped | Refreshed { .. })
    }

    fn now(&self) -> Now {
        self.registrations.client.node.now()
    }

    fn tenant(&self) -> TenantId {
        self.id.tenant
    }

    fn name(&self) -> String {
        self.id.number.clone()
    }

    fn on_finished(member: &Member<Self>) {
        super::on_finished(member);
    }

    fn execute(&self, slot: &Arc<Slot<Registration>>, output: registration::Output) {
        match output {
            registration::Output::Propose(command) => self.propose(slot, *command),
            registration::Output::Ping => self.ping(slot),
            registration::Output::PingTimeout => {
                metrics::counter!("tandem_qualify_unanswered_total").increment(1);
            }
        }
    }
}

impl RegistrationPorts {
    pub(crate) fn new(registrations: Arc<Registrations>, id: Arc<BindingId>) -> Self {
        RegistrationPorts { registrations, id, flow: Mutex::default() }
    }

    /// The flow to the phone.
    pub(crate) fn flow(&self) -> Option<Flow> {
        self.flow.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the flow to the phone.
    pub(crate) fn set_flow(&self, flow: Option<&Flow>) {
        let mut current = self.flow.lock().unwrap_or_else(PoisonError::into_inner);
        self.registrations.connections.moved(&self.id, current.as_ref(), flow);
        *current = flow.cloned();
    }

    fn propose(&self, slot: &Arc<Slot<Registration>>, command: Command) {
        let (registrations, slot) = (Arc::clone(&self.registrations), Arc::clone(slot));
        tokio::spawn(async move {
            let outcome = registrations.client.node.propose(command).await;
            slot.answer(registration::Input::Proposed(outcome));
        });
    }

    /// Sends an OPTIONS ping. Skips it if this node has no lease, or is overloaded by a registration storm.
    fn ping(&self, slot: &Arc<Slot<Registration>>) {
        match self.try_send_ping(Arc::clone(&self.id)) {
            true => metrics::counter!("tandem_qualify_asked_total").increment(1),
            false => {
                metrics::counter!("tandem_qualify_skipped_total").increment(1);
                slot.answer(registration::Input::PingSkipped);
            }
        }
    }

    fn try_send_ping(&self, id: Arc<BindingId>) -> bool {
        let registrations = &self.registrations;
        let now_ms = registrations.client.node.now().steady_ms;
        if !registrations.client.node.serves_phones() || registrations.admission.is_register_overloaded() {
            return false;
        }
        let view = registrations.client.node.cluster.view();
        let row = (id.tenant, id.number.clone(), id.key.clone());
        let binding = view.registrations.bindings().get(&row);
        let Some(binding) = binding
            .filter(|binding| view.nodes.holder_of(&binding.spec.flow) == registrations.client.node.id)
        else {
            return false;
        };
        let (sent_by, token) = (routing::sent_by(&view, &binding.spec.flow), random());
        let request = nat_keepalive::ping_bytes(binding, &sent_by, &registrations.client.product, token);
        let Some(request) = request.filter(|_| registrations.pings.begin(now_ms, token, id)) else {
            return false;
        };
        registrations.client.sockets.send_local(&binding.spec.flow, request).is_ok()
    }
}
