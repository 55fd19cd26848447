//! Streams besides the main audio, such as video and real-time text, which are relayed between phones. Each needs its
//! own media end, which the node opens before the call handles the input that needs it.

use std::net::SocketAddr;

use tandem_media::plan::{Carries, EndId, EndPlan, Link, MediaPlan};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::relay::{self, Which};
use tandem_sip::sdp::{Media, Sdp};
use tandem_state::LegId;

use super::payload;
use crate::call::leg::Leg;
use crate::call::signalling::messages;
use crate::call::{Call, Chore, Input};
use crate::machine::Now;

/// Unused media ends, each with its local RTP address.
pub(in crate::call) type Spare = Vec<(EndId, SocketAddr)>;

/// A leg's `m=` line other than its main audio.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct Beside {
    pub(in crate::call) which: Which,
    pub(in crate::call) end: EndId,
    pub(in crate::call) here: SocketAddr,
}

/// The number of relayable extra streams in this message's SDP.
pub fn lines_beside(message: &Message) -> usize {
    messages::description(message).map_or(0, |said| beside(&said).len())
}

/// The relayable extra streams in an SDP.
pub fn beside(said: &str) -> Vec<Which> {
    // Fast path: most sessions have one `m=` line.
    match said.matches("\nm=").count() {
        0 | 1 => Vec::new(),
        _ => Sdp::parse(said).map_or_else(|_| Vec::new(), |sdp| relay::lines_beside(&sdp)),
    }
}

impl Call {
    /// Defers an input that needs more media ends than are spare, and requests them. Returns the input if it can be
    /// handled at once.
    pub(in crate::call) fn unless_short_of_ends(&mut self, input: Input) -> Option<Input> {
        let wanted = match &input {
            Input::Request { leg, message, .. }
                if matches!(message.method(), Method::Invite | Method::Update) =>
            {
                self.peer_of(*leg).map_or(0, |peer| {
                    let lines = messages::description(message).map_or_else(Vec::new, |said| beside(&said));
                    self.missing(*leg, &lines) + self.missing(peer, &lines)
                })
            }
            Input::Found(sought) => {
                let phones: usize = sought.iter().map(|sought| sought.phones.len()).sum();
                let lines = self.caller.media.remote.as_deref().map_or_else(Vec::new, beside);
                phones * lines.len() + self.missing(self.caller.id, &lines)
            }
            _ => 0,
        };
        if wanted <= self.spare.len() || self.held_back.is_some() {
            return Some(input);
        }
        self.held_back = Some(Box::new(input));
        self.put(Chore::OpenEnds(wanted - self.spare.len()));
        None
    }

    fn missing(&mut self, id: LegId, lines: &[Which]) -> usize {
        let Some(leg) = self.leg(id) else { return 0 };
        lines.iter().filter(|which| !leg.media.lines.iter().any(|line| line.which == **which)).count()
    }

    /// Resumes the deferred input. Streams that still have no media end are declined.
    pub(in crate::call) fn ends_opened(&mut self, now: Now, ends: Spare) {
        self.spare.extend(ends);
        if let Some(input) = self.held_back.take() {
            self.take(now, *input);
        }
    }

    /// Assigns a spare media end to each extra stream in this SDP that has none on leg `id`.
    pub(in crate::call) fn give_lines(&mut self, id: LegId, said: &str) {
        if self.spare.is_empty() {
            return;
        }
        for which in beside(said) {
            let is_new = self.missing(id, std::slice::from_ref(&which)) > 0;
            let Some((end, here)) = self.spare.pop_if(|_| is_new) else { continue };
            if let Some(leg) = self.leg(id) {
                leg.media.lines.push(Beside { which, end, here });
            }
        }
    }

    /// Links the extra streams of the caller and `callee` in the media plan.
    pub(in crate::call) fn plan_lines(&self, plan: &mut MediaPlan, callee: &Leg) {
        for line in &self.caller.media.lines {
            let other = callee.media.lines.iter().find(|other| other.which == line.which);
            let Some(other) = other else { continue };
            let ends = [self.caller.line_plan(line), callee.line_plan(other)];
            let [Some(one), Some(other)] = ends else { continue };
            plan.links.push(Link { from: one.end, to: other.end });
            plan.links.push(Link { from: other.end, to: one.end });
            plan.ends.extend([one, other]);
        }
    }
}

impl Beside {
    fn said_in<'a>(&self, sdp: &'a Sdp) -> Option<&'a Media> {
        relay::others(sdp).into_iter().find(|(which, _)| *which == self.which).map(|(_, line)| line)
    }
}

impl Leg {
    /// Returns `None` if the peer has declined the stream.
    fn line_plan(&self, line: &Beside) -> Option<EndPlan> {
        let read = |text: &Option<std::sync::Arc<str>>| Sdp::parse(text.as_deref()?).ok();
        let theirs = read(&self.media.remote)?;
        let said = line.said_in(&theirs).filter(|said| said.port != 0)?;
        let ours = read(&self.media.local)?;
        let codecs = line.said_in(&ours)?.codecs().into_iter();
        let carries = if said.is_fax() { Carries::Datagrams } else { Carries::Beside };
        let plan = EndPlan {
            carries,
            payloads: codecs.map(payload).collect(),
            ..EndPlan::symmetric(line.end, None)
        };
        Some(self.described(plan, &theirs, said))
    }
}
