//! Tells a PBX with a channel limit about the end of a call only once its channel is free. A dialler places its next
//! call as soon as it hears of that end, and would find the channel still taken.

use super::legs::Legs;
use super::{Call, Creation, Output, Phase};
use crate::machine::Now;

/// How long the messages wait for the commit at most. The PBX would retransmit its BYE after 500 ms.
const HOLD_MS: u64 = 400;

/// The last messages to a PBX, while the end of the call is being committed.
#[derive(Debug, Clone, Default)]
pub(super) struct ChannelRelease {
    held: Vec<Output>,
    until_ms: Option<u64>,
}

impl ChannelRelease {
    /// Holds or releases messages, after each input and timer.
    pub(super) fn update(&mut self, legs: &mut Legs, now: Now) {
        if !matches!(legs.phase, Phase::Ending { .. } | Phase::Over) {
            return;
        }
        let until_ms = *self.until_ms.get_or_insert(now.steady_ms.saturating_add(HOLD_MS));
        if legs.phase == Phase::Over && !legs.is_end_committed {
            // The call belongs to another node.
            return self.held.clear();
        }
        if legs.is_end_committed || legs.creation != Creation::Created || now.steady_ms >= until_ms {
            return self.held.drain(..).rev().for_each(|output| legs.outputs.push_front(output));
        }
        let all = std::iter::once(&legs.caller).chain(&legs.callees);
        for pbx in all.filter(|leg| leg.route.has_channel_limit() && !leg.is_trunk()) {
            let is_for_pbx = |output: &Output| match output {
                Output::Respond { message, .. } | Output::Request { message, .. } => {
                    message.call_id() == pbx.dialog.call_id
                }
                _ => false,
            };
            let (held, others): (Vec<Output>, Vec<Output>) = legs.outputs.drain(..).partition(is_for_pbx);
            self.held.extend(held);
            legs.outputs = others.into();
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.until_ms.filter(|_| !self.held.is_empty())
    }
}

impl Call {
    /// Notes that the caller is a PBX with a channel limit.
    pub(crate) fn note_callers_channel_limit(&mut self) {
        self.legs.caller.route.note_channel_limit();
    }
}
