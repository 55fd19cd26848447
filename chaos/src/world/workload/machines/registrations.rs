//! Sends REGISTER requests to a node, and runs the registration machines of its bindings.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_state::*;
use tandem_switching::registrar::registration::{BindingId, Connectivity, Input, Output};
use tandem_switching::registrar::{Change, Plan, RegistrarLimits, Source, plan};
use tandem_switching::requests::authentication::User;
use tandem_switching::{Machine, Now, Registration};

use super::EXTENSIONS;
use super::exchange::flow;
use crate::world::random::Random;
use crate::world::workload::View;

/// The registration machines of one node.
#[derive(Debug, Default)]
pub(super) struct Registrations {
    machines: BTreeMap<BindingId, Registration>,
    /// The expiry granted to each `Bind` that is in flight.
    granted: BTreeMap<(BindingId, u32), u32>,
    has_adopted: bool,
}

impl Registrations {
    pub(super) fn is_empty(&self) -> bool {
        self.machines.is_empty()
    }

    /// Passes a random REGISTER to the registrar, which decides by the node's replica.
    pub(super) fn register(
        &mut self,
        view: View<'_>,
        cseqs: &mut BTreeMap<(u64, u64), u32>,
        random: &mut Random,
    ) -> Vec<Command> {
        let (extension, phone) = (random.between(1, EXTENSIONS), random.between(1, 2));
        let cseq = cseqs.entry((extension, phone)).or_default();
        *cseq = if random.chance(50) { *cseq } else { *cseq + 1 };
        let Some(request) = request(extension, phone, *cseq, random) else { return Vec::new() };
        let party = Party { number: (100 + extension).to_string(), name: String::new() };
        let user = User { tenant: TenantId(1), domain: "acme.example".to_owned(), party };
        let (flow, bounds) =
            (flow(view.node), RegistrarLimits { expires_min_s: 1, ..RegistrarLimits::default() });
        let source = Source { user: &user, flow: &flow, node_epoch: view.epoch() };
        let now = Now { steady_ms: view.steady_ms, cluster: view.now, ..Now::default() };
        match plan(view.state, now, &bounds, &source, &request) {
            Plan::Refused { .. } | Plan::Unsupported { .. } => Vec::new(),
            Plan::Changes(changes) => {
                changes.into_iter().filter_map(|change| self.change(now, *cseq, change)).collect()
            }
        }
    }

    fn change(&mut self, now: Now, cseq: u32, change: Change) -> Option<Command> {
        match change {
            Change::Refresh { id, expires_s } => {
                self.machines.get_mut(&id)?.handle_input(now, Input::Refreshed { expires_s });
                None
            }
            Change::Bind { id, expires_s, command } => {
                self.granted.insert((id, cseq), expires_s);
                Some(*command)
            }
            Change::Unbind { command, .. } | Change::Push { command, .. } => Some(*command),
        }
    }

    /// Delivers a proposal's outcome.
    pub(super) fn answered(&mut self, view: View<'_>, now: Now, command: &Command, outcome: &Outcome) {
        match command {
            Command::Bind { binding, .. } => self.bound(view, now, binding, outcome),
            Command::Unbind { tenant, number, key, .. } => {
                let id = BindingId { tenant: *tenant, number: number.clone(), key: key.clone() };
                if let Some(machine) = self.machines.get_mut(&id) {
                    machine.handle_input(now, Input::Proposed(Some(outcome.clone())));
                }
            }
            _ => {}
        }
    }

    fn bound(&mut self, view: View<'_>, now: Now, spec: &NewBinding, outcome: &Outcome) {
        let id = id_of(spec);
        let granted = self.granted.remove(&(id.clone(), spec.cseq));
        let (Ok(Reply::Bound(revision)), Some(expires_s)) = (outcome, granted) else { return };
        let coarse_ms = now.steady_ms + spec.expires.since_ms(now.cluster);
        let made = || Registration::new(Arc::new(id.clone()), view.epoch(), *revision, coarse_ms, 0);
        let machine = self.machines.entry(id.clone()).or_insert_with(made);
        let (revision, expires_s, connectivity) = (*revision, Some(expires_s), Connectivity::Direct);
        machine.handle_input(now, Input::Bound { revision, expires_s, coarse_ms, connectivity });
    }

    /// On the first call after a start, adopts the bindings whose flows are on this node.
    pub(super) fn adopt(&mut self, view: View<'_>, now: Now) {
        if std::mem::replace(&mut self.has_adopted, true) {
            return;
        }
        for binding in view.state.registrations.bindings().values() {
            self.sync_binding(view, now, binding);
        }
    }

    /// Handles an applied event.
    pub(super) fn on_event(&mut self, view: View<'_>, now: Now, event: &EventKind) {
        match event {
            EventKind::RegistrationAdded(binding) | EventKind::RegistrationChanged(binding) => {
                self.sync_binding(view, now, binding);
            }
            EventKind::RegistrationRemoved(binding, _) => {
                let id = id_of(&binding.spec);
                let row = (id.tenant, id.number.clone(), id.key.clone());
                if !view.state.registrations.bindings().contains_key(&row) {
                    self.gone(now, &id);
                }
            }
            _ => {}
        }
    }

    /// Keeps a machine for a binding only on the node that holds its flow.
    fn sync_binding(&mut self, view: View<'_>, now: Now, binding: &Binding) {
        let id = id_of(&binding.spec);
        if binding.spec.flow.node != view.node {
            return self.gone(now, &id);
        }
        let coarse_ms = now.steady_ms + binding.spec.expires.since_ms(now.cluster);
        let made = || Registration::new(Arc::new(id.clone()), view.epoch(), binding.revision, coarse_ms, 0);
        let machine = self.machines.entry(id.clone()).or_insert_with(made);
        let (revision, expires_s, connectivity) = (binding.revision, None, Connectivity::Direct);
        machine.handle_input(now, Input::Bound { revision, expires_s, coarse_ms, connectivity });
    }

    fn gone(&mut self, now: Now, id: &BindingId) {
        if let Some(machine) = self.machines.get_mut(id) {
            machine.handle_input(now, Input::Gone);
        }
    }

    /// Runs the timers, and returns the machines' proposals.
    pub(super) fn run(&mut self, now: Now) -> Vec<Command> {
        let mut commands = Vec::new();
        for machine in self.machines.values_mut() {
            if machine.poll_timeout().is_some_and(|due| due <= now.steady_ms) {
                machine.handle_timeout(now);
            }
            while let Some(output) = machine.poll_output() {
                match output {
                    Output::Propose(command) => commands.push(*command),
                    // The simulated phones do not answer OPTIONS pings.
                    Output::Ping | Output::PingTimeout => {}
                }
            }
        }
        self.machines.retain(|_, machine| !machine.is_finished());
        commands
    }
}

fn id_of(spec: &NewBinding) -> BindingId {
    BindingId { tenant: spec.tenant, number: spec.number.clone(), key: spec.key.clone() }
}

fn request(extension: u64, phone: u64, cseq: u32, random: &mut Random) -> Option<Message> {
    let expires = if random.chance(200) { 0 } else { random.between(1, 2) };
    let user = 100 + extension;
    let text = format!(
        "REGISTER sip:acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{cseq}\r\n\
         From: <sip:{user}@acme.example>;tag=a\r\nTo: <sip:{user}@acme.example>\r\n\
         Call-ID: r{extension}x{phone}\r\nCSeq: {cseq} REGISTER\r\n\
         Contact: <sip:{user}@192.0.2.{phone}>;expires={expires}\r\nContent-Length: 0\r\n\r\n"
    );
    Message::parse(text.into()).ok()
}
