//! One call machine with its phones and the messages in flight between them.

use std::collections::BTreeMap;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::*;
use tandem_switching::call::{Call, Effect, EndId, Input, Output, Settings, Setup, SetupTarget};
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::routing::Route;
use tandem_switching::{Machine, Now};

use super::kind_of;
use super::phone::{Next, Phone, delay};
use crate::world::random::Random;

/// A message in flight, or a phone's timer.
#[derive(Debug, Clone)]
enum Event {
    ToPhone(LegId, Message),
    ToCall(Box<Input>),
    Wake(LegId),
}

/// A call machine and its simulated environment.
#[derive(Debug)]
pub(super) struct SimulatedCall {
    machine: Call,
    phones: BTreeMap<LegId, Phone>,
    server_transactions: BTreeMap<ServerKey, LegId>,
    in_flight: BTreeMap<(u64, u64), Event>,
    sent: u64,
    flow: Flow,
    /// The call machine has sent a 200 for the caller's INVITE.
    answered_by_switch: bool,
    pub(super) proposals: Vec<Command>,
}

impl SimulatedCall {
    pub(super) fn begin(
        id: CallId,
        view: super::View<'_>,
        from: Party,
        route: Route,
        now: Now,
        random: &mut Random,
    ) -> Option<Self> {
        let mut caller = Phone::caller(LegId(random.id()), &from.number);
        let invite = caller.first_invite()?;
        let (key, flow) = (ServerKey::of(&invite), flow(view.node));
        let targets: Vec<SetupTarget> = (1..)
            .map(EndId)
            .zip(route.targets)
            .map(|(end, target)| setup_target(end, target, random))
            .collect();
        let callees = targets.iter().map(|target| Phone::callee(target.leg, &route.to.number));
        let phones: Vec<Phone> = std::iter::once(caller.clone()).chain(callees).collect();
        let setup = Setup {
            id,
            interaction: InteractionId(id.0),
            tenant: TenantId(1),
            domain: "acme.example".to_owned(),
            node: view.node,
            node_epoch: view.epoch(),
            direction: route.direction,
            from,
            to: route.to,
            invite,
            key: key.clone(),
            flow: flow.clone(),
            trunk_line: None,
            teams: None,
            sent_by: "127.0.0.1:5060".to_owned(),
            leg: caller.leg,
            media: ([127, 0, 0, 1], 40_000).into(),
            targets,
            spare_ends: Vec::new(),
            position: None,
            label: None,
            settings: Settings { ring_ms: 1_500, duration_max_ms: 3_000, ..Settings::default() },
            is_emergency: false,
            replicates_invite: false,
            wants_srtp: false,
            takes_tones: false,
            originate_to: None,
        };
        let machine = Call::new(now, setup).ok()?;
        let mut exchange = SimulatedCall {
            machine,
            phones: phones.into_iter().map(|phone| (phone.leg, phone)).collect(),
            server_transactions: [(key, caller.leg)].into(),
            in_flight: BTreeMap::new(),
            sent: 0,
            flow,
            answered_by_switch: false,
            proposals: Vec::new(),
        };
        exchange.schedule_early_end(now, random);
        exchange.execute_outputs(now, random);
        Some(exchange)
    }

    /// Sometimes schedules an early end: a CANCEL, an administrator's hangup or a media timeout.
    fn schedule_early_end(&mut self, now: Now, random: &mut Random) {
        let at = now.steady_ms + random.between(50, 1_500);
        let input = match random.between(0, 19) {
            0..=2 => Input::Cancelled,
            3 => Input::HangUp(Cause::AdminHangup),
            4 => Input::MediaTimeout { since_ms: 0 },
            _ => return,
        };
        self.schedule(at, Event::ToCall(Box::new(input)));
    }

    pub(super) fn is_finished(&self) -> bool {
        self.machine.is_finished() && self.proposals.is_empty()
    }

    /// Whether the call machine sent a 200 to the caller.
    pub(super) fn caller_was_answered(&self) -> bool {
        self.answered_by_switch
    }

    fn schedule(&mut self, at: u64, event: Event) {
        self.sent += 1;
        self.in_flight.insert((at, self.sent), event);
    }

    /// Delivers a proposal's outcome. The outcome of `EndCall` is sometimes lost, which makes the machine retry.
    pub(super) fn answered(&mut self, now: Now, command: &Command, outcome: Outcome, random: &mut Random) {
        let is_lost = matches!(command, Command::EndCall { .. }) && random.chance(200);
        let outcome = (!is_lost).then_some(outcome);
        self.machine.handle_input(now, Input::Proposed { kind: kind_of(command), outcome });
        self.execute_outputs(now, random);
    }

    /// Delivers all events that are due.
    pub(super) fn run(&mut self, now: Now, random: &mut Random) {
        while let Some(entry) = self.in_flight.first_entry() {
            let at = entry.key().0;
            if at > now.steady_ms {
                break;
            }
            match entry.remove() {
                Event::ToCall(input) => self.machine.handle_input(now, *input),
                Event::ToPhone(leg, message) => {
                    self.phone(leg, at, random, |phone, r| phone.on_message(&message, r))
                }
                Event::Wake(leg) => self.phone(leg, at, random, Phone::on_timer),
            }
            self.execute_outputs(now, random);
        }
        if self.machine.poll_timeout().is_some_and(|due| due <= now.steady_ms) {
            self.machine.handle_timeout(now);
            self.execute_outputs(now, random);
        }
    }

    fn phone(
        &mut self,
        leg: LegId,
        at: u64,
        random: &mut Random,
        act: impl FnOnce(&mut Phone, &mut Random) -> Vec<Next>,
    ) {
        let Some(phone) = self.phones.get_mut(&leg) else { return };
        let acts = act(phone, random);
        let cseq = phone.initial_invite_cseq();
        for next in acts {
            let (wait, event) = match next {
                Next::Respond(wait, message) => (wait, to_call(Input::Response { leg, message })),
                Next::Acknowledge(wait, message) => {
                    (wait, to_call(Input::Ack { leg, message, flow: self.flow.clone() }))
                }
                Next::Request(wait, message) => (wait, self.request(leg, message)),
                Next::Wake(wait) => (wait, Event::Wake(leg)),
                Next::Silent(wait) => {
                    (wait, to_call(Input::RequestTimeout { leg, method: Method::Invite, cseq }))
                }
            };
            self.schedule(at + wait, event);
        }
    }

    fn request(&mut self, leg: LegId, message: Message) -> Event {
        let (key, flow) = (ServerKey::of(&message), self.flow.clone());
        self.server_transactions.insert(key.clone(), leg);
        to_call(Input::Request { leg, key, message, flow })
    }

    fn execute_outputs(&mut self, now: Now, random: &mut Random) {
        while let Some(output) = self.machine.poll_output() {
            let at = now.steady_ms + delay(random);
            match output {
                Output::Respond { key, message } => {
                    let Some(leg) = self.server_transactions.get(&key).copied() else { continue };
                    let first = message.cseq().number == 1 && *message.method() == Method::Invite;
                    let is_2xx = message.status().is_some_and(|status| (200..300).contains(&status));
                    let is_caller = self.machine.leg_ids().next() == Some(leg);
                    self.answered_by_switch |= first && is_2xx && is_caller;
                    if !(is_2xx && *message.method() == Method::Invite && random.chance(100)) {
                        self.schedule(at, Event::ToPhone(leg, message));
                    }
                }
                Output::Request { message, .. } | Output::Effect(Effect::Send { message, .. }) => {
                    let leg = message.via_top().branch.and_then(DialogId::of_branch).map(LegId::from);
                    let lost = *message.method() == Method::Ack && random.chance(100);
                    if let Some(leg) = leg.filter(|_| !lost) {
                        self.schedule(at, Event::ToPhone(leg, message));
                    }
                }
                Output::Effect(Effect::Propose { command, .. }) => self.proposals.push(*command),
                Output::Effect(Effect::CloseMedia) => {
                    if random.chance(900) {
                        self.schedule(at, to_call(Input::MediaStats(Quality::default())));
                    }
                }
                // This workload has no takeovers, emergency calls or call flows.
                Output::Effect(_)
                | Output::Offer(_)
                | Output::Adopt { .. }
                | Output::Abandon
                | Output::Forward { .. }
                | Output::RegisterLeg(_) => {}
            }
        }
    }
}

fn to_call(input: Input) -> Event {
    Event::ToCall(Box::new(input))
}

fn setup_target(end: EndId, target: tandem_switching::routing::Target, random: &mut Random) -> SetupTarget {
    SetupTarget { leg: LegId(random.id()), end, media: ([127, 0, 0, 1], 40_002).into(), target }
}

pub(super) fn flow(node: NodeId) -> Flow {
    Flow {
        node,
        transport: Transport::Udp,
        local: ([127, 0, 0, 1], 5060).into(),
        remote: ([192, 0, 2, 1], 5060).into(),
        connection: 0,
    }
}
