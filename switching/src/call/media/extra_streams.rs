//! Lines beside the sound: pictures and text pass from phone to phone. Each has an end of its own in the media session, which the node
//! opens before the call is told of what wants it.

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

/// Ends of the media session that nobody uses, each with our RTP address.
pub(in crate::call) type Spare = Vec<(EndId, SocketAddr)>;

/// One line of a leg beside its sound.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct Beside {
    pub(in crate::call) which: Which,
    pub(in crate::call) end: EndId,
    pub(in crate::call) here: SocketAddr,
}

/// How many lines beside the sound can pass that this message describes.
pub fn lines_beside(message: &Message) -> usize {
    messages::description(message).map_or(0, |said| beside(&said).len())
}

/// The same of a description.
pub fn beside(said: &str) -> Vec<Which> {
    // Nearly all have one line.
    match said.matches("\nm=").count() {
        0 | 1 => Vec::new(),
        _ => Sdp::parse(said).map_or_else(|_| Vec::new(), |sdp| relay::lines_beside(&sdp)),
    }
}

impl Call {
    /// Holds back what needs more ends of the media session than there are, and asks for them. Gives back what is to be taken now.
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

    /// They are there, or there are no more: lines without one are declined.
    pub(in crate::call) fn ends_opened(&mut self, now: Now, ends: Spare) {
        self.spare.extend(ends);
        if let Some(input) = self.held_back.take() {
            self.take(now, *input);
        }
    }

    /// What is described here is to pass by this leg.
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

    /// Whoever hears the other one also sees and reads him.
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
    /// `None` where its far end has declined the line.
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
