//! Call recording. The state machine decides whether a call is recorded, and the call records it in parts. In a
//! conference, the call of the longest-present participant records the room.
//!
//! [`Recorder`] holds the state. This file connects it to the call's legs and media plan.

mod recorder;

use tandem_media::plan::{EndId, MediaPlan, ProcessorPlan};
use tandem_state::bounds::truncate_party;
use tandem_state::config::{Recording, StoredAudio};
use tandem_state::event::RecordingEventKind;
use tandem_state::{LegId, Party};

use self::recorder::NewPart;
pub(in crate::call) use self::recorder::Recorder;
use crate::call::leg::Stage;
use crate::call::{Call, Effect, Phase};
use crate::features::Request;
use crate::machine::Now;

impl Call {
    pub(in crate::call) fn on_recording_decision(&mut self, decision: RecordingEventKind) {
        if self.recorder.apply_decision(decision) {
            self.set_media();
        }
    }

    /// An extension pressed `*1`. A party on a trunk cannot control the recording.
    pub(in crate::call) fn toggle_recording(&mut self, id: LegId) {
        let extension =
            self.leg_mut(id).filter(|leg| leg.may_use_feature_codes()).map(|leg| leg.party.number.clone());
        if let Some(extension) = extension {
            self.recorder.requested_by(id);
            self.emit(Request::ToggleRecording { extension });
        }
    }

    /// Begins and ends parts to match the call's current parties.
    pub(in crate::call) fn update_recording(&mut self, now: Now) {
        let peer = match self.phase {
            _ if !self.recorder.is_enabled() => None,
            Phase::Bridged { winner, .. } => Some(winner),
            _ => self.conference().map(|_| self.caller.id),
        };
        if self.recorder.is_current(now, peer) {
            return;
        }
        self.end_recording_part();
        if let Some(peer) = peer {
            self.begin_recording_part(now, peer);
        }
        self.set_media();
    }

    fn begin_recording_part(&mut self, now: Now, peer: LegId) {
        let Some(part) = self.recorder.begin_part(now, self.id, peer) else { return };
        let NewPart { recording, number, queue, interaction } = part;
        let conference = self
            .conference()
            .map(|conference| conference.0.split_once('/').map_or("", |(_, name)| name).to_owned());
        let callee = match conference {
            Some(name) => Party { number: String::new(), name },
            None => self.leg_mut(peer).map(|leg| leg.party.clone()).unwrap_or_default(),
        };
        let metadata = StoredAudio::Call(Recording {
            id: Recording::id_of(now.cluster, self.id, self.epoch, number),
            call: self.id,
            interaction,
            start: now.cluster,
            parties: [&self.caller.party, &callee].map(truncate_party).into(),
            queue,
            ..Recording::default()
        });
        self.emit(Effect::Record { recording, epoch: self.epoch, metadata: Box::new(metadata) });
    }

    pub(in crate::call) fn end_recording_part(&mut self) {
        if let Some(recording) = self.recorder.end_part() {
            self.emit(Effect::RecordingEnded(recording));
        }
    }

    /// The processor that records the caller's conference.
    pub(in crate::call) fn conference_recorder(&self) -> Option<ProcessorPlan> {
        let (recording, _) = self.recorder.part().filter(|(_, peer)| *peer == self.caller.id)?;
        Some(ProcessorPlan::CallRecorder { of: [self.caller.media.end, EndId::CONFERENCE], recording })
    }

    /// Adds the recorder and a pending announcement to the plan of a two-party call.
    pub(in crate::call) fn add_recording_to(&self, plan: &mut MediaPlan, peer: LegId) {
        let ends = [self.caller.id, peer].map(|id| self.find_leg(id).map(|leg| leg.media.end));
        if let (Some((recording, _)), [Some(left), Some(right)]) = (self.recorder.part(), ends) {
            plan.processors.push(ProcessorPlan::CallRecorder { of: [left, right], recording });
        }
        let announcement =
            self.recorder.announcement().and_then(|(id, clip)| Some((self.find_leg(id)?, clip)));
        if let Some((leg, clip)) = announcement.filter(|(leg, _)| leg.stage == Stage::Confirmed) {
            plan.play_to(leg.media.end, clip);
        }
    }

    /// Reconnects the parties after an announcement. False if the clip was another one.
    pub(in crate::call) fn on_announcement_played(&mut self, clip: u32) -> bool {
        let is_announcement = self.recorder.on_played(clip);
        if is_announcement {
            self.set_media();
        }
        is_announcement
    }
}
