//! Applies hold, mute and playback to a call's media plan.

use tandem_media::plan::{AudioSegment, Clip, EndId, MediaPlan, ProcessorPlan};

use crate::call::leg::Leg;
use crate::call::media::music_on_hold;
use crate::call::media::plan::MediaPlanner;

impl MediaPlanner<'_> {
    /// Changes the plan of a bridge or a call flow according to the parties' controls.
    pub(in crate::call) fn apply_controls(&self, plan: &mut MediaPlan) {
        if !self.legs.bridged_legs().any(|leg| leg.is_silenced() || leg.control.playback.is_some()) {
            return;
        }
        for leg in self.legs.bridged_legs() {
            let ends = plan.ends.iter_mut().filter(|end| end.end == leg.media.end);
            ends.for_each(|end| end.payloads = leg.payloads());
            if let Some(clip) = self.clip_for(leg) {
                plan.play_to(leg.media.end, clip);
            }
        }
        for leg in self.legs.bridged_legs().filter(|leg| leg.is_silenced()) {
            silence(plan, leg);
        }
    }

    fn clip_for(&self, leg: &Leg) -> Option<Clip> {
        let prompt = leg.control.playback.as_ref().map(|playback| Clip {
            id: self.control.playback_clip(self.legs, leg),
            segments: vec![AudioSegment { name: playback.prompt.clone(), samples: None }],
            repeats: playback.repeats,
        });
        prompt.or_else(|| leg.control.is_on_hold.then(music_on_hold))
    }
}

impl Leg {
    fn is_silenced(&self) -> bool {
        self.control.is_muted || self.control.is_on_hold
    }
}

/// Discards the party's audio, so that recordings and supervisors lack it too. Its peer is sent silence, because some
/// phones and carriers end a call that has no RTP.
fn silence(plan: &mut MediaPlan, leg: &Leg) {
    plan.detect_media_timeout = false;
    let is_held_stream =
        |end: EndId| leg.control.is_on_hold && leg.media.extra_streams.iter().any(|stream| stream.end == end);
    for end in &mut plan.ends {
        end.may_send &= end.end != leg.media.end && !is_held_stream(end.end);
        end.may_receive &= !is_held_stream(end.end);
    }
    let listeners: Vec<EndId> =
        plan.links.iter().filter(|link| link.from == leg.media.end).map(|link| link.to).collect();
    for to in listeners {
        plan.unlink(to);
        plan.processors.push(ProcessorPlan::Player { to, clip: None });
    }
}
