//! Transcript events other than the phones' SIP messages: takeovers, resolved targets, pickup, DTMF and webhooks.

use std::sync::Arc;

use tandem_callflow::WebhookReply;
use tandem_media::plan::EndId;
use tandem_sip::transaction::ServerKey;
use tandem_state::{CallEpoch, Flow, LegDirection, LegId, NodeEpoch, NodeId, Party};

use super::harness::{Harness, first, restored_position, signalling_path};
use super::phone::Words;
use super::record::Record;
use super::trunks::{charged_trunk_line, trunk_line};
use crate::call::{
    Call, Consultation, FlowPosition, Input, InterruptedCall, Pickup, ResolvedTarget, Takeover, TakeoverLeg,
};
use crate::routing::diversion::Forwards;

fn forwarding_to_voicemail(number: &str) -> Option<FlowPosition> {
    let extension = serde_json::json!({"number": number, "forward": {"busy": "voicemail"}});
    FlowPosition::forwarding(&serde_json::from_value(extension).unwrap(), false)
}

impl Harness {
    /// The owner is lost, and the next node takes the call over from the replicated record.
    pub(super) fn take_over(&mut self, exit_confirmed: bool) {
        if self.record.as_ref().is_some_and(|record| record.call.bridge.is_empty()) {
            return self.take_over_ringing();
        }
        let Some(Record { call, legs, invite }) = &mut self.record else { return };
        let invite = invite.clone();
        (call.epoch, call.owner) = (CallEpoch(call.epoch.0 + 1), NodeId(call.owner.0 + 1));
        let node = call.owner;
        let host = format!("198.51.100.{node}", node = node.0);
        let ringing_legs = legs.values().filter(|leg| !call.bridge.contains_key(&leg.id));
        let ringing_legs = ringing_legs.map(|leg| (leg.clone(), signalling_path(node, &leg.flow))).collect();
        let legs =
            call.bridge.keys().filter_map(|leg| legs.get(leg)).zip(0..).map(|(record, nth)| TakeoverLeg {
                record: record.clone(),
                media: format!("{host}:{}", 40_000 + 2 * nth).parse().unwrap(),
                paths: vec![signalling_path(node, &record.flow)],
                trunk_line: None,
                teams: None,
                takes_tones: false,
            });
        let (legs, settings): (Vec<TakeoverLeg>, _) = (legs.collect(), self.settings.clone());
        let call = call.clone();
        let beside =
            legs.iter().map(|leg| crate::call::extra_streams_of(&leg.record.media.local_sdp).len()).sum();
        let spare_ends = self.more_ends(beside);
        let takeover = Takeover {
            position: call.is_in_flow().then(|| (restored_position(&call), "acme.example".into())),
            call,
            legs,
            node,
            node_epoch: NodeEpoch(1),
            exit_confirmed,
            settings,
            invite,
            spare_ends,
            is_at_limit: false,
            consultation: None,
            last_transferor: None,
            monitoring: None,
            ringing_legs,
        };
        self.proposed.clear();
        (self.call, self.over) = (Call::take_over(self.now(), takeover), false);
        self.collect();
    }

    /// Takeover of a ringing call: the next node rings each phone again on a new leg.
    pub(super) fn take_over_ringing(&mut self) {
        let Some(Record { call, legs, invite: Some(invite) }) = &mut self.record else { return };
        (call.epoch, call.owner) = (CallEpoch(call.epoch.0 + 1), NodeId(call.owner.0 + 1));
        let (call, invite, node) = (call.clone(), invite.clone(), call.owner);
        let ringing_legs = legs.values().filter(|leg| leg.direction == LegDirection::Out);
        let ringing_legs = ringing_legs.map(|leg| (leg.clone(), signalling_path(node, &leg.flow))).collect();
        for phone in self.phones.iter_mut().skip(1) {
            self.former_legs.insert(phone.leg, phone.name.clone());
            phone.reset_for_leg(LegId(phone.leg.0 + 0x10));
        }
        let mut setup = self.setup(invite.clone(), ServerKey::of(&invite), 1);
        if call.is_in_flow() {
            (setup.position, setup.targets, setup.to) =
                (Some(restored_position(&call)), Vec::new(), call.to.clone());
        }
        let lost = InterruptedCall { call, ringing_legs, is_caller_lost: false, is_at_limit: false };
        self.proposed.clear();
        self.call = Call::take_over_ringing(self.now(), setup, lost).ok();
        self.collect();
    }

    /// `found 102=102a,102b 103=`: resolves the extensions that a call flow rings to phones, each on a new leg. With
    /// `paid`, they are charged PSTN targets; with `ringing`, a consultation call rings them. `103=flow` is a call
    /// flow, and `103=forwarding` an extension that forwards to voicemail when it is busy. With `forwarded`, 102
    /// has forwarded the call to the first target, a mobile; with `impatient`, that target forwards to 104 after 5 s.
    pub(super) fn resolve_targets(&mut self, words: &[&str]) {
        self.dial_count += 1;
        let mut resolved: Vec<ResolvedTarget> = Vec::new();
        for (number, names) in words.iter().filter_map(|word| word.split_once('=')) {
            let mut phones = Vec::new();
            let is_mobile = resolved.is_empty() && words.contains(&"forwarded");
            let (is_flow, is_forwarded) = (names == "flow", names == "forwarding");
            for name in names.split(',').filter(|name| !name.is_empty() && !is_flow && !is_forwarded) {
                let at = self.phone_at(name);
                let leg = LegId(self.phones[at].leg.0 + 0x100 * self.dial_count);
                self.former_legs.insert(self.phones[at].leg, name.to_owned());
                self.phones[at].reset_for_leg(leg);
                let invite = self.phones[0].clone().try_request("INVITE", &Words::default()).unwrap();
                let targets = self.setup(invite.clone(), ServerKey::of(&invite), 1).targets;
                let line = words.contains(&"paid").then(charged_trunk_line);
                let mut phone =
                    targets.into_iter().find(|target| target.leg == leg).expect("the phone is a target");
                phone.target.trunk_line = line.or_else(|| is_mobile.then(|| trunk_line("first")));
                let no_answer = Some(("104".to_owned(), 5_000));
                phone.target.forwards = (resolved.is_empty() && words.contains(&"impatient"))
                    .then(|| Arc::new(Forwards { no_answer, ..Forwards::default() }));
                phones.push(phone);
            }
            let to = Party { number: number.into(), name: String::new() };
            let position = first()
                .filter(|_| is_flow)
                .or_else(|| forwarding_to_voicemail(number).filter(|_| is_forwarded));
            let consultation = words.contains(&"ringing").then_some(Consultation::Ringing);
            let forwarded_by = is_mobile.then(|| Party { number: "102".into(), name: String::new() });
            resolved.push(ResolvedTarget {
                forwarded_by,
                phones,
                position,
                consultation,
                ..ResolvedTarget::unreachable(to)
            });
        }
        self.input(Input::TargetsResolved(resolved));
    }

    /// `tenant {"announce_recording":true}`: gives the call these settings of its tenant.
    pub(super) fn follow_tenant(&mut self, settings: &str) {
        let mut state = crate::fixture::state().at_version(7);
        let mut tenant = serde_json::to_value(state.tenant(tandem_state::TenantId(1))).unwrap();
        tenant.as_object_mut().unwrap().append(&mut serde_json::from_str(settings).unwrap());
        let changes =
            vec![tandem_state::config::ConfigChange::tenant(serde_json::from_value(tenant).unwrap())];
        crate::fixture::apply(&mut state, 1_000, tandem_state::Command::Configure { changes });
        self.call.as_mut().unwrap().follow_tenant(&state);
    }

    pub(super) fn pick_up(&mut self, name: &str, words: &Words) {
        let at = self.phone_at(name);
        self.phones[at].become_caller();
        let invite = self.phones[at].try_request("INVITE", words).unwrap();
        let key = ServerKey::of(&invite);
        self.keys.insert(key.clone(), name.to_owned());
        let (phone, number) = (&self.phones[at], u16::try_from(at).unwrap());
        let flow = self.flow(phone);
        let pickup = Pickup {
            wants_srtp: false,
            takes_tones: false,
            teams: None,
            leg: phone.leg,
            party: Party { number: name[..3].into(), name: String::new() },
            flow: Flow { remote: if words.has("linked") { flow.local } else { flow.remote }, ..flow },
            sent_by: "198.51.100.1:5060".into(),
            media: (EndId(number.into()), ([198, 51, 100, 1], 40_000 + 2 * number).into()),
            invite,
            key,
            replaces_leg: words.value("of").map(|name| self.phones[self.phone_at(name)].leg),
        };
        self.input(Input::Pickup(Box::new(pickup)));
    }

    pub(super) fn send_dtmf(&mut self, name: &str, digit: &str) {
        let (end, digit) = (self.phone_at(name).try_into().map(EndId).unwrap(), digit.parse().unwrap());
        self.input(Input::Dtmf { end, digit });
    }

    pub(super) fn respond_to_webhook(&mut self, outcome: &str, values: &[&str]) {
        let values = values.iter().filter_map(|value| value.split_once('='));
        let values = values.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let answer = WebhookReply { outcome: outcome.to_owned(), values };
        self.input(Input::WebhookResponse { number: self.last_webhook, answer });
    }

    /// A phone registers again, which gives the call a new path to it.
    pub(super) fn register_again(&mut self, name: &str) {
        let phone = &self.phones[self.phone_at(name)];
        let (leg, path) = (phone.leg, signalling_path(NodeId(9), &self.flow(phone)));
        self.input(Input::Reachable { leg, path });
    }

    /// The node of a phone's flow is declared down, 2 s after it last renewed its lease.
    pub(super) fn lose_flow(&mut self, name: &str) {
        let phone = &self.phones[self.phone_at(name)];
        let (leg, paths) = (phone.leg, vec![signalling_path(NodeId(7), &self.flow(phone))]);
        self.input(Input::FlowLost { leg, paths, ago_ms: 2_000 });
    }
}
