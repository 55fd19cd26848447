//! Transcript events other than the phones' SIP messages: takeovers, resolved targets, pickup, DTMF and webhooks.

use tandem_callflow::Answer;
use tandem_media::plan::EndId;
use tandem_sip::transaction::ServerKey;
use tandem_state::{CallEpoch, LegDirection, LegId, NodeEpoch, NodeId, Party};

use super::harness::{Bench, first, recorded, way};
use super::phone::Words;
use super::record::Record;
use super::trunks::paid_line;
use crate::call::{Call, Input, Interrupted, Joiner, Sought, TakenLeg, Takeover};

impl Bench {
    /// The owner is lost, and the next node takes the call over from the replicated record.
    pub(super) fn moved(&mut self, is_proven: bool) {
        if self.record.as_ref().is_some_and(|record| record.call.bridge.is_empty()) {
            return self.moved_while_it_rang();
        }
        let Some(Record { call, legs, invite }) = &mut self.record else { return };
        let invite = invite.clone();
        (call.epoch, call.owner) = (CallEpoch(call.epoch.0 + 1), NodeId(call.owner.0 + 1));
        let node = call.owner;
        let host = format!("198.51.100.{node}", node = node.0);
        let rang = legs.values().filter(|leg| !call.bridge.contains_key(&leg.id));
        let rang = rang.map(|leg| (leg.clone(), way(node, &leg.flow))).collect();
        let legs =
            call.bridge.keys().filter_map(|leg| legs.get(leg)).zip(0..).map(|(record, nth)| TakenLeg {
                record: record.clone(),
                media: format!("{host}:{}", 40_000 + 2 * nth).parse().unwrap(),
                ways: vec![way(node, &record.flow)],
                line: None,
            });
        let (legs, settings): (Vec<TakenLeg>, _) = (legs.collect(), self.settings.clone());
        let call = call.clone();
        let beside = legs.iter().map(|leg| crate::call::beside(&leg.record.media.local_sdp).len()).sum();
        let spare = self.more_ends(beside);
        let takeover = Takeover {
            place: call.is_in_flow().then(|| (recorded(&call), "acme.example".into())),
            call,
            legs,
            node,
            node_epoch: NodeEpoch(1),
            is_proven,
            settings,
            invite,
            spare,
            heard: None,
            rang,
        };
        self.proposed.clear();
        self.call = Call::take_over(self.now(), takeover);
        self.collect();
    }

    /// Takeover of a ringing call: the next node rings each phone again on a new leg.
    pub(super) fn moved_while_it_rang(&mut self) {
        let Some(Record { call, legs, invite: Some(invite) }) = &mut self.record else { return };
        (call.epoch, call.owner) = (CallEpoch(call.epoch.0 + 1), NodeId(call.owner.0 + 1));
        let (call, invite, node) = (call.clone(), invite.clone(), call.owner);
        let rang = legs.values().filter(|leg| leg.direction == LegDirection::Out);
        let rang = rang.map(|leg| (leg.clone(), way(node, &leg.flow))).collect();
        for phone in self.phones.iter_mut().skip(1) {
            self.former.insert(phone.leg, phone.name.clone());
            phone.rung_anew(LegId(phone.leg.0 + 0x10));
        }
        let mut setup = self.setup(invite.clone(), ServerKey::of(&invite), 1);
        if call.is_in_flow() {
            (setup.place, setup.targets, setup.to) = (Some(recorded(&call)), Vec::new(), call.to.clone());
        }
        let lost = Interrupted { call, rang, is_caller_lost: false };
        self.proposed.clear();
        self.call = Call::dial_again(self.now(), setup, lost).ok();
        self.collect();
    }

    /// `found 102=102a,102b 103=`: resolves the extensions that a call flow rings to phones, each on a new leg. With
    /// `paid`, they are charged PSTN targets.
    pub(super) fn found(&mut self, words: &[&str]) {
        self.rung += 1;
        let mut sought = Vec::new();
        for (number, names) in words.iter().filter_map(|word| word.split_once('=')) {
            let mut phones = Vec::new();
            let is_flow = names == "flow";
            for name in names.split(',').filter(|name| !name.is_empty() && !is_flow) {
                let at = self.phone_at(name);
                let leg = LegId(self.phones[at].leg.0 + 0x100 * self.rung);
                self.former.insert(self.phones[at].leg, name.to_owned());
                self.phones[at].rung_anew(leg);
                let invite = self.phones[0].clone().try_request("INVITE", &Words::default()).unwrap();
                let targets = self.setup(invite.clone(), ServerKey::of(&invite), 1).targets;
                let line = words.contains(&"paid").then(paid_line);
                let mut phone =
                    targets.into_iter().find(|target| target.leg == leg).expect("the phone is a target");
                phone.target.line = line;
                phones.push(phone);
            }
            let to = Party { number: number.into(), name: String::new() };
            let (place, cause) = (first().filter(|_| is_flow), tandem_state::Cause::NotRegistered);
            sought.push(Sought { to, phones, place, cause });
        }
        self.input(Input::Found(sought));
    }

    pub(super) fn takes(&mut self, name: &str, words: &Words) {
        let at = self.phone_at(name);
        self.phones[at].calls_itself();
        let invite = self.phones[at].try_request("INVITE", words).unwrap();
        let key = ServerKey::of(&invite);
        self.keys.insert(key.clone(), name.to_owned());
        let (phone, number) = (&self.phones[at], u16::try_from(at).unwrap());
        let joiner = Joiner {
            leg: phone.leg,
            party: Party { number: name[..3].into(), name: String::new() },
            flow: self.flow(phone),
            sent_by: "198.51.100.1:5060".into(),
            media: (EndId(number.into()), ([198, 51, 100, 1], 40_000 + 2 * number).into()),
            invite,
            key,
            instead_of: words.value("of").map(|name| self.phones[self.phone_at(name)].leg),
        };
        self.input(Input::Joined(Box::new(joiner)));
    }

    pub(super) fn pressed(&mut self, name: &str, digit: &str) {
        let (end, digit) = (self.phone_at(name).try_into().map(EndId).unwrap(), digit.parse().unwrap());
        self.input(Input::Pressed { end, digit });
    }

    pub(super) fn server_says(&mut self, outcome: &str, values: &[&str]) {
        let values = values.iter().filter_map(|value| value.split_once('='));
        let values = values.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let answer = Answer { outcome: outcome.to_owned(), values };
        self.input(Input::ServerAnswered { number: self.asked, answer });
    }

    /// A phone registers again, which gives the call a new path to it.
    pub(super) fn is_back(&mut self, name: &str) {
        let phone = &self.phones[self.phone_at(name)];
        let (leg, way) = (phone.leg, way(NodeId(9), &self.flow(phone)));
        self.input(Input::Reachable { leg, way });
    }

    pub(super) fn loses_flow(&mut self, name: &str) {
        let phone = &self.phones[self.phone_at(name)];
        let (leg, ways) = (phone.leg, vec![way(NodeId(7), &self.flow(phone))]);
        self.input(Input::FlowLost { leg, ways });
    }
}
