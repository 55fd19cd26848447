//! The expected view of devices and the API in a state of the model.

use std::ops::RangeInclusive;

use super::*;
use crate::calls::system::{AgentState, Blf, LineState};

#[derive(Debug, Clone)]
pub(in crate::calls) struct ExpectedLine {
    pub(in crate::calls) state: LineState,
    /// The numbers that the display may show. If there are none, any will do.
    pub(in crate::calls) shows: Vec<Target>,
}

/// Mirrors [`Observation`](crate::calls::system::Observation). A list holds the alternatives.
#[derive(Debug, Clone, Default)]
pub(in crate::calls) struct Expectation {
    pub(in crate::calls) lines: BTreeMap<Party, Vec<ExpectedLine>>,
    pub(in crate::calls) must_hear: BTreeSet<(Party, Party)>,
    pub(in crate::calls) may_hear: BTreeSet<(Party, Party)>,
    pub(in crate::calls) hear_music: BTreeSet<Party>,
    /// How many of a tenant's recordings have a party's voice. It is none if the party is not listed.
    pub(in crate::calls) recordings: BTreeMap<(Tenant, Party), RangeInclusive<usize>>,
    pub(in crate::calls) blf: BTreeMap<(Tenant, String), Vec<Blf>>,
    pub(in crate::calls) agents: BTreeMap<Number, AgentState>,
    pub(in crate::calls) slots: BTreeMap<Tenant, usize>,
    /// The statuses for those refusals whose status the manual names.
    pub(in crate::calls) statuses: Vec<(Party, &'static [u16])>,
    pub(in crate::calls) diversions: BTreeMap<Party, usize>,
    pub(in crate::calls) calls_begun: usize,
}

/// Whether audio must arrive, or may.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Bound {
    Must,
    May,
}

/// Audio passes at most this many links. That ends a circle of conferences.
const LINKS_MAX: u32 = 12;

impl Model {
    pub(in crate::calls) fn expectation(&self) -> Expectation {
        let mut expected = Expectation {
            agents: self.agents().into_iter().map(|agent| (agent, self.agent_state(agent))).collect(),
            slots: TENANTS.into_iter().map(|tenant| (tenant, self.slots(tenant))).collect(),
            statuses: self
                .notes
                .refusals
                .iter()
                .filter_map(|(to, why)| Some((*to, statuses(*to, *why)?)))
                .collect(),
            diversions: self.notes.diversions.clone(),
            calls_begun: self.notes.calls_begun,
            ..Expectation::default()
        };
        for call in self.calls.values() {
            call.legs().for_each(|leg| self.expect_line(&mut expected, call, leg));
            self.expect_recording(&mut expected, call);
        }
        for tenant in
            TENANTS.into_iter().filter(|tenant| !self.setup.is_offline(Party::Phone(supervisor_of(*tenant))))
        {
            for number in numbers(tenant, Kind::Extension).filter(|number| *number != supervisor_of(tenant)) {
                expected.blf.insert((tenant, number.to_string()), self.blf(number));
            }
            let slot = if self.parked_call(tenant).is_some() { Blf::Busy } else { Blf::Idle };
            expected.blf.insert((tenant, Target::Slot.dialled()), vec![slot]);
        }
        expected
    }

    fn expect_line(&self, expected: &mut Expectation, call: &Call, leg: &Leg) {
        let (End::Party(party) | End::Link { via: Some(party), .. }) = leg.end else { return };
        let state = call.line(leg).state;
        let is_party = call.parties().any(|own| own.id == leg.id);
        let shows = match call.peer_of(leg.id) {
            _ if party.carrier().is_some() => leg.caller_ids.clone(),
            // After a semi-attended transfer, the target may show the transferor until it answers.
            _ if state == LineState::Ringing
                && !leg.caller_ids.is_empty()
                && !call.caller.numbers.is_empty() =>
            {
                [leg.caller_ids.as_slice(), &call.caller.numbers].concat()
            }
            Some(peer) if is_party => peer.numbers.clone(),
            _ => Vec::new(),
        };
        // The carrier of a forwarded call holds nothing, and relays the state of one leg to the other.
        expected.lines.entry(party).or_default().push(ExpectedLine { state, shows });
        if leg.party().is_none() {
            return;
        }
        let others =
            |bound| self.output(call, leg, bound, LINKS_MAX).into_iter().filter(|other| *other != party);
        expected.must_hear.extend(others(Bound::Must).map(|speaker| (party, speaker)));
        expected.may_hear.extend(others(Bound::May).map(|speaker| (party, speaker)));
        let waits = matches!(call.stage, Stage::Queue { .. } | Stage::Parked { is_recalling: false, .. });
        let is_held = leg.is_held || call.peer_of(leg.id).is_some_and(|peer| peer.holds);
        if is_party && !leg.holds && (waits || is_held) {
            expected.hear_music.insert(party);
        }
    }

    /// The voices that enter a call at this leg.
    fn input(&self, leg: &Leg, bound: Bound, links: u32) -> BTreeSet<Party> {
        match leg.end {
            _ if leg.holds || leg.is_held || leg.is_muted || links == 0 => BTreeSet::new(),
            End::Party(party) => [party].into(),
            End::Link { other, .. } => {
                let far = self
                    .call_of(other)
                    .and_then(|call| Some((call, call.legs().find(|leg| leg.id == other)?)));
                far.map(|(call, leg)| self.output(call, leg, bound, links - 1)).unwrap_or_default()
            }
            End::Nobody => BTreeSet::new(),
        }
    }

    /// The voices that a call sends to this leg.
    fn output(&self, call: &Call, leg: &Leg, bound: Bound, links: u32) -> BTreeSet<Party> {
        if leg.holds || leg.is_held || call.parties().all(|own| own.id != leg.id) {
            return BTreeSet::new();
        }
        let input = |leg: &Leg| self.input(leg, bound, links);
        let mut voices: BTreeSet<Party> = match &call.stage {
            Stage::Talking(_) => call.peer_of(leg.id).map(input).unwrap_or_default(),
            Stage::Room(_) => {
                let others =
                    self.calls.values().filter(|other| other.stage == call.stage && other.id != call.id);
                others.flat_map(|other| input(&other.caller)).collect()
            }
            Stage::Monitor { leg, .. } => match (self.monitored_conversation(*leg), bound) {
                (Some(call), Bound::Must) if self.has_hold(call) => BTreeSet::new(),
                (Some(call), _) => call.parties().flat_map(input).collect(),
                (None, Bound::Must) => BTreeSet::new(),
                // At most what the agent says and hears while the agent waits.
                (None, Bound::May) => {
                    let call = self.call_of(*leg).into_iter();
                    let own = call.flat_map(|call| {
                        call.parties().filter(|own| own.id == *leg).map(move |own| (call, own))
                    });
                    own.flat_map(|(call, own)| {
                        [input(own), self.output(call, own, bound, links.saturating_sub(1))]
                    })
                    .flatten()
                    .collect()
                }
            },
            _ => BTreeSet::new(),
        };
        for (supervisor, agent, mode) in self.supervisors(call) {
            let is_meant = mode == Mode::Barge || (mode == Mode::Whisper && leg.extension() == Some(agent));
            if is_meant && (bound == Bound::May || (call.peer().is_some() && !self.has_hold(call))) {
                voices.extend(input(supervisor));
            }
        }
        voices
    }

    /// The supervisors who monitor this call.
    fn supervisors<'a>(&'a self, of: &'a Call) -> impl Iterator<Item = (&'a Leg, Number, Mode)> {
        self.calls.values().filter_map(|other| match other.stage {
            Stage::Monitor { leg, agent, mode } if of.parties().any(|own| own.id == leg) => {
                Some((&other.caller, agent, mode))
            }
            _ => None,
        })
    }

    /// A device that is held sends no audio, so it may be missing for supervisors and in recordings.
    fn has_hold(&self, call: &Call) -> bool {
        // A transferee stays on hold until the target answers.
        let is_transferred = |leg: &Leg| self.call_of(leg.id).is_some_and(|call| call.transfer.is_some());
        self.linked_legs(call).iter().any(|leg| leg.holds || is_transferred(leg))
    }

    fn expect_recording(&self, expected: &mut Expectation, call: &Call) {
        let records = |of| self.setup.has(&Setting::Record { of });
        let (must, may) = match call.stage {
            Stage::Room(room) if records(room) => (true, true),
            Stage::Talking(_) => (self.is_recorded(call), self.is_recorded(call)),
            // The manual does not say whether a recording goes on while its party waits, or is in a conference.
            Stage::Room(room) => {
                let is_recorded =
                    |other: &Call| other.recording.is_on || other.caller.extension().is_some_and(records);
                (
                    false,
                    self.calls.values().any(|other| other.stage == Stage::Room(room) && is_recorded(other)),
                )
            }
            _ => (false, call.recording.is_on),
        };
        let voices = |bound| call.parties().flat_map(move |leg| self.input(leg, bound, LINKS_MAX));
        let barging = |bound| {
            let is_heard = bound == Bound::May || call.peer().is_some();
            let barging = self.supervisors(call).filter(move |(.., mode)| is_heard && *mode == Mode::Barge);
            barging.flat_map(move |(leg, ..)| self.input(leg, bound, LINKS_MAX))
        };
        // A supervisor who barges in on two held parties talks to nobody.
        let has_listener = call.parties().any(|leg| !leg.is_held);
        let certain = voices(Bound::Must).chain(barging(Bound::Must).filter(|_| has_listener));
        let certain: BTreeSet<Party> = certain.filter(|_| must && !self.has_hold(call)).collect();
        let transferor = call.transfer.iter().flat_map(|transfer| &transfer.leg);
        let transferor = transferor.flat_map(|leg| self.input(leg, Bound::May, LINKS_MAX));
        for party in voices(Bound::May)
            .chain(barging(Bound::May))
            .chain(transferor)
            .filter(|_| may)
            .collect::<BTreeSet<Party>>()
        {
            let count = expected.recordings.entry((call.tenant, party)).or_insert(0..=0);
            *count = count.start() + usize::from(certain.contains(&party))..=count.end() + 1;
        }
    }

    fn blf(&self, extension: Number) -> Vec<Blf> {
        let lines = || self.calls.values().flat_map(|call| call.legs().map(|leg| call.line(leg)));
        let states: Vec<LineState> =
            lines().filter(|line| line.leg.extension() == Some(extension)).map(|line| line.state).collect();
        let is_dnd = self.setup.has(&Setting::Dnd { of: extension });
        match states.iter().max() {
            Some(LineState::Connected | LineState::Holding) => vec![Blf::Busy],
            Some(_) if is_dnd => vec![Blf::Ringing, Blf::Busy],
            Some(_) => vec![Blf::Ringing],
            None => vec![if is_dnd { Blf::Busy } else { Blf::Idle }],
        }
    }
}

fn statuses(to: Party, why: Failure) -> Option<&'static [u16]> {
    match why {
        Failure::Busy => Some(&[486]),
        Failure::Declined => Some(&[603]),
        Failure::Loop => Some(&[480, 482, 486]),
        Failure::Limit if to.carrier().is_some() => Some(&[480, 486]),
        Failure::Limit | Failure::NoAnswer | Failure::Unreachable => None,
    }
}
