//! Call recording. The state machine decides whether a call is recorded, and the call records it in parts. In a
//! conference, the call of the longest-present participant records the room.
//!
//! [`Recorder`] holds the state. This file connects it to the call's legs and media plan.

mod recorder;

use tandem_media::plan::{EndId, ListenMode, MediaPlan, ProcessorPlan};
use tandem_state::bounds::truncate_party;
use tandem_state::config::{Recording, StoredAudio};
use tandem_state::event::RecordingEventKind;
use tandem_state::{LegDirection, LegId, Party};

use self::recorder::NewPart;
pub(in crate::call) use self::recorder::Recorder;
use crate::call::features::transfer::Transfers;
use crate::call::flow::FlowRunner;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::media::plan::MediaPlanner;
use crate::call::{Effect, Phase};
use crate::features::Request;
use crate::machine::Now;

impl MediaPlanner<'_> {
    /// The processor that records the caller's conference.
    pub(in crate::call) fn conference_recorder(&self) -> Option<ProcessorPlan> {
        let (recording, _) = self.recorder.part().filter(|(_, peer)| *peer == self.legs.caller.id)?;
        Some(ProcessorPlan::CallRecorder { of: [self.legs.caller.media.end, EndId::CONFERENCE], recording })
    }

    /// Adds the recorder and a pending announcement to the plan of a two-party call.
    pub(in crate::call) fn add_recording_to(&self, plan: &mut MediaPlan, peer: LegId) {
        let ends =
            self.recorder.channels(self.legs, peer).map(|id| self.legs.find_leg(id).map(|leg| leg.media.end));
        if let (Some((recording, _)), [Some(left), Some(right)]) = (self.recorder.part(), ends) {
            plan.processors.push(ProcessorPlan::CallRecorder { of: [left, right], recording });
        }
        let announcement =
            self.recorder.announcement().and_then(|(id, clip)| Some((self.legs.find_leg(id)?, clip)));
        if let Some((leg, clip)) = announcement.filter(|(leg, _)| leg.dialog.is_confirmed()) {
            // The other party would talk unheard.
            let other = ends
                .into_iter()
                .flatten()
                .find(|end| *end != leg.media.end && self.recorder.is_telling_both());
            other.into_iter().for_each(|end| plan.play_to(end, clip.clone()));
            plan.play_to(leg.media.end, clip);
        }
    }
}

/// A supervisor who barges in is recorded in the mix that the left party hears. If that party is the `agent`, or hears
/// music or a prompt, the left channel has the mix of the right party.
pub(in crate::call) fn keep_barge_in_recording(plan: &mut MediaPlan, agent: Option<EndId>) {
    let listener = |processor: &ProcessorPlan| match processor {
        ProcessorPlan::Participant { end, hears: ListenMode::All, .. } => Some(*end),
        _ => None,
    };
    let listeners: Vec<EndId> = plan.processors.iter().filter_map(listener).collect();
    for processor in &mut plan.processors {
        if let ProcessorPlan::CallRecorder { of: [left, right], .. } = processor
            && (listeners == [*right] || (agent == Some(*left) && listeners.contains(right)))
        {
            *left = EndId::CONFERENCE;
        }
    }
}

impl Legs {
    /// The legs in the left and the right channel. The original caller and callee keep theirs, although a call pull or
    /// a transfer swaps the roles of the legs.
    fn channels(&self, peer: LegId) -> [LegId; 2] {
        let (own, from, to) = (&self.caller.party.number, &self.info.from.number, &self.info.to.number);
        let is_peer_first = own == to || self.find_leg(peer).is_some_and(|peer| peer.party.number == *from);
        if own != from && is_peer_first { [peer, self.caller.id] } else { [self.caller.id, peer] }
    }

    fn party_numbers(&self, own: Option<LegId>, peer: LegId) -> [&str; 2] {
        [own.unwrap_or(self.caller.id), peer]
            .map(|id| self.find_leg(id).map_or("", |leg| leg.party.number.as_str()))
    }
}

impl Recorder {
    /// The recording of a linked call has changed, which one of this call's parties may have asked for.
    pub(in crate::call) fn on_notice(&mut self, legs: &mut Legs, decision: &RecordingEventKind) {
        if self.tell_requester(decision) {
            legs.request(Due::Media);
        }
    }

    pub(in crate::call) fn on_decision(&mut self, legs: &mut Legs, decision: RecordingEventKind) {
        // The keys are no code then, and may be a door phone's.
        if matches!(&decision, RecordingEventKind::Refused(why) if why == crate::features::recording::UNAVAILABLE)
        {
            return self.take_requester().into_iter().for_each(|id| legs.send_dtmf_to_peer(id, "*1"));
        }
        if self.apply_decision(decision) {
            legs.request(Due::Media);
        }
    }

    /// An extension pressed `*1`. A party on a trunk cannot control the recording.
    pub(in crate::call) fn toggle(&mut self, legs: &mut Legs, id: LegId) {
        let extension =
            legs.leg_mut(id).filter(|leg| leg.may_use_feature_codes()).map(|leg| leg.party.number.clone());
        if let Some(extension) = extension {
            self.requested_by(id);
            legs.emit(Request::ToggleRecording { extension });
        }
    }

    fn channels(&self, legs: &Legs, peer: LegId) -> [LegId; 2] {
        self.transferor().map_or_else(|| legs.channels(peer), |own| [own, peer])
    }

    /// Begins and ends parts to match the call's current parties.
    pub(in crate::call) fn update(
        &mut self,
        legs: &mut Legs,
        flow: &FlowRunner,
        transfers: &Transfers,
        now: Now,
    ) {
        let consulting = transfers.consulting_legs(legs);
        self.follow_transfer(transfers.is_announcing(), consulting.map(|[own, _]| own));
        let peer = match legs.phase {
            _ if !self.is_enabled() && !self.records_consultation() => None,
            Phase::Bridged { winner, .. } => Some(winner),
            _ => {
                consulting.map(|[_, target]| target).or_else(|| flow.conference(legs).map(|_| legs.caller.id))
            }
        };
        // The party behind a link changes with a transfer in the other call.
        if self.is_current(now, peer)
            && peer.is_none_or(|peer| self.has_parties(legs.party_numbers(self.transferor(), peer)))
        {
            return;
        }
        self.finish_part(legs);
        if let Some(peer) = peer {
            self.start_part(legs, flow, now, peer);
        }
        legs.request(Due::Media);
    }

    fn start_part(&mut self, legs: &mut Legs, flow: &FlowRunner, now: Now, peer: LegId) {
        let Some(part) = self.begin_part(now, legs.info.id, peer) else { return };
        let NewPart { recording, number, queue, interaction } = part;
        let conference = flow
            .conference(legs)
            .map(|conference| conference.0.split_once('/').map_or("", |(_, name)| name).to_owned());
        let party = |id: LegId| legs.find_leg(id).map(|leg| leg.party.to_party()).unwrap_or_default();
        let parties = match conference {
            Some(name) => [legs.caller.party.to_party(), Party { number: String::new(), name }],
            None => self.channels(legs, peer).map(party),
        };
        self.set_parties(legs.party_numbers(self.transferor(), peer));
        let is_called = |leg: &&Leg| {
            let is_outside = leg.is_trunk() && !leg.is_transfer_link() && !leg.may_use_feature_codes();
            is_outside && leg.direction == LegDirection::Out
        };
        // The previous owner has told the party.
        let is_resumed = legs.has_moved() && number == 0;
        let both = self.channels(legs, peer).into_iter().filter(|_| flow.conference(legs).is_none());
        for leg in both.filter_map(|id| legs.find_leg(id)).filter(is_called) {
            self.tell_called_party(leg.id, is_resumed);
        }
        let metadata = StoredAudio::Call(Recording {
            id: Recording::id_of(now.cluster, legs.info.id, legs.info.epoch, number),
            call: legs.info.id,
            interaction,
            start: now.cluster,
            parties: parties.each_ref().map(truncate_party).into(),
            queue,
            ..Recording::default()
        });
        legs.emit(Effect::Record { recording, epoch: legs.info.epoch, metadata: Box::new(metadata) });
    }

    pub(in crate::call) fn finish_part(&mut self, legs: &mut Legs) {
        if let Some(recording) = self.end_part() {
            legs.emit(Effect::RecordingEnded(recording));
        }
    }

    /// Reconnects the parties after an announcement. False if the clip was another one.
    pub(in crate::call) fn on_announcement_played(&mut self, legs: &mut Legs, clip: u32) -> bool {
        let is_announcement = self.on_played(clip);
        if is_announcement {
            legs.request(Due::Media);
        }
        is_announcement
    }
}
