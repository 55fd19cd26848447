//! Streams besides the main audio, such as video and real-time text, which are relayed between phones. Each needs its
//! own media end, which the node opens before the call handles the input that needs it.

use std::net::SocketAddr;

use tandem_media::plan::{EndId, EndPlan, Link, MediaKind, MediaPlan};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::relay::{self, StreamId};
use tandem_sip::sdp::{Media, Sdp};
use tandem_state::LegId;

use super::payload;
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::media::plan::MediaPlanner;
use crate::call::signalling::messages;
use crate::call::{Call, Effect, Input};
use crate::machine::Now;

/// Unused media ends, each with its local RTP address.
pub(in crate::call) type SpareEnds = Vec<(EndId, SocketAddr)>;

/// A leg's `m=` line other than its main audio.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct ExtraStream {
    pub(in crate::call) which: StreamId,
    pub(in crate::call) end: EndId,
    pub(in crate::call) local_address: SocketAddr,
}

/// The number of relayable extra streams in this message's SDP.
pub fn count_extra_streams(message: &Message) -> usize {
    messages::sdp_text(message).map_or(0, |remote| extra_streams_of(&remote).len())
}

/// The relayable extra streams in an SDP.
pub fn extra_streams_of(remote: &str) -> Vec<StreamId> {
    // Fast path: most sessions have one `m=` line.
    match remote.matches("\nm=").count() {
        0 | 1 => Vec::new(),
        _ => Sdp::parse(remote).map_or_else(|_| Vec::new(), |sdp| relay::extra_streams(&sdp)),
    }
}

impl Legs {
    fn missing_ends(&mut self, id: LegId, lines: &[StreamId]) -> usize {
        let Some(leg) = self.leg_mut(id) else { return 0 };
        lines.iter().filter(|which| !leg.media.extra_streams.iter().any(|line| line.which == **which)).count()
    }

    /// Assigns a spare media end to each extra stream in this SDP that has none on leg `id`.
    pub(in crate::call) fn assign_extra_streams(&mut self, id: LegId, remote: &str) {
        if self.spare_ends.is_empty() {
            return;
        }
        for which in extra_streams_of(remote) {
            let is_new = self.missing_ends(id, std::slice::from_ref(&which)) > 0;
            let Some((end, local_address)) = self.spare_ends.pop_if(|_| is_new) else { continue };
            if let Some(leg) = self.leg_mut(id) {
                leg.media.extra_streams.push(ExtraStream { which, end, local_address });
            }
        }
    }
}

impl MediaPlanner<'_> {
    /// Links the extra streams of the caller and `callee` in the media plan.
    pub(in crate::call) fn plan_extra_streams(&self, plan: &mut MediaPlan, callee: &Leg) {
        for line in &self.legs.caller.media.extra_streams {
            let other = callee.media.extra_streams.iter().find(|other| other.which == line.which);
            let Some(other) = other else { continue };
            let ends = [self.legs.caller.extra_stream_plan(line), callee.extra_stream_plan(other)];
            let [Some(one), Some(other)] = ends else { continue };
            plan.links.push(Link { from: one.end, to: other.end });
            plan.links.push(Link { from: other.end, to: one.end });
            plan.ends.extend([one, other]);
        }
    }
}

impl Call {
    /// Defers an input that needs more media ends than are spare, and requests them. Returns the input if it can be
    /// handled at once.
    pub(in crate::call) fn defer_if_short_of_ends(&mut self, input: Input) -> Option<Input> {
        let wanted = match &input {
            Input::Request { leg, message, .. }
                if matches!(message.method(), Method::Invite | Method::Update) =>
            {
                self.legs.peer_of(*leg).map_or(0, |peer| {
                    let lines =
                        messages::sdp_text(message).map_or_else(Vec::new, |remote| extra_streams_of(&remote));
                    self.legs.missing_ends(*leg, &lines) + self.legs.missing_ends(peer, &lines)
                })
            }
            Input::TargetsResolved(sought) => {
                let phones: usize = sought.iter().map(|sought| sought.phones.len()).sum();
                let lines = self.legs.caller.media.remote.text().map_or_else(Vec::new, extra_streams_of);
                phones * lines.len() + self.legs.missing_ends(self.legs.caller.id, &lines)
            }
            _ => 0,
        };
        if wanted <= self.legs.spare_ends.len() || self.deferred_input.is_some() {
            return Some(input);
        }
        self.deferred_input = Some(Box::new(input));
        self.legs.emit(Effect::OpenEnds(wanted - self.legs.spare_ends.len()));
        None
    }

    /// Resumes the deferred input. Streams that still have no media end are declined.
    pub(in crate::call) fn on_ends_opened(&mut self, now: Now, ends: SpareEnds) {
        self.legs.spare_ends.extend(ends);
        self.offers.stream_renewal.on_ends_opened();
        if let Some(input) = self.deferred_input.take() {
            self.dispatch(now, *input);
        }
    }
}

/// The `m=` line of an extra stream.
pub(super) fn find_line<'a>(sdp: &'a Sdp, which: &StreamId) -> Option<&'a Media> {
    relay::other_lines(sdp).into_iter().find(|(stream, _)| stream == which).map(|(_, line)| line)
}

impl Leg {
    /// Returns `None` if the peer has declined the stream.
    fn extra_stream_plan(&self, line: &ExtraStream) -> Option<EndPlan> {
        let their_sdp = self.media.remote.parsed()?;
        let remote = find_line(their_sdp, &line.which).filter(|remote| remote.port != 0)?;
        let ours = self.media.local.parsed()?;
        let codecs = find_line(ours, &line.which).filter(|ours| ours.port != 0)?.codecs().into_iter();
        let carries = if remote.is_fax() { MediaKind::Datagrams } else { MediaKind::VideoOrText };
        let plan = EndPlan {
            carries,
            payloads: codecs.map(payload).collect(),
            ..EndPlan::symmetric(line.end, None)
        };
        Some(self.with_remote_media(plan, their_sdp, remote))
    }
}
