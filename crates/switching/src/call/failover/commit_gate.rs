//! Holds a call's SIP messages until its record is committed (decision 0021).
//!
//! A proposal can die with its node. A successor can repeat most steps, but it cannot bring back a party that a
//! transfer has released or replaced. So nobody hears of a transfer before every successor would know of it.

use std::collections::VecDeque;

use tandem_sip::method::Method;

use crate::call::leg::Leg;
use crate::call::{Effect, Output};
use crate::machine::Now;

/// The longest wait for a commit. It is shorter than each timer that supervises a held request.
const WAIT_MAX_MS: u64 = 500;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct CommitGate {
    closed_until_ms: Option<u64>,
    held: Vec<Output>,
}

impl CommitGate {
    /// Holds the messages of the present input, and those after it.
    pub(in crate::call) fn close(&mut self, now: Now) {
        self.closed_until_ms.get_or_insert(now.steady_ms.saturating_add(WAIT_MAX_MS));
    }

    /// Closes the gate if one of the outputs rings a party.
    pub(in crate::call) fn close_for_invites(&mut self, now: Now, outputs: &VecDeque<Output>) {
        let rings = |output: &Output| matches!(output, Output::Request { message, .. } if *message.method() == Method::Invite && message.to().tag().is_none());
        if outputs.iter().any(rings) {
            self.close(now);
        }
    }

    /// Takes the messages out of the outputs, or puts the held ones back before them. Returns true if it has let a BYE
    /// go, whose leg can now leave the record.
    pub(in crate::call) fn pass(
        &mut self,
        now: Now,
        outputs: &mut VecDeque<Output>,
        awaits_commit: bool,
    ) -> bool {
        let Some(until_ms) = self.closed_until_ms else { return false };
        if outputs.contains(&Output::Abandon) {
            self.held.clear();
        }
        if awaits_commit && now.steady_ms < until_ms {
            let (held, others): (VecDeque<Output>, _) = outputs.drain(..).partition(waits);
            self.held.extend(held);
            *outputs = others;
            return false;
        }
        std::mem::take(self).held.into_iter().rev().for_each(|output| outputs.push_front(output));
        outputs.iter().any(|output| call_id_of_bye(output).is_some())
    }

    /// Whether the leg's BYE waits. The leg then stays in the record, so that a successor sends another.
    pub(in crate::call) fn holds_bye(&self, leg: &Leg, outputs: &VecDeque<Output>) -> bool {
        let mut ended = self.held.iter().chain(outputs).filter_map(call_id_of_bye);
        self.closed_until_ms.is_some() && ended.any(|call_id| call_id == leg.dialog.call_id)
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.closed_until_ms
    }
}

fn call_id_of_bye(output: &Output) -> Option<&str> {
    let Output::Request { message, .. } = output else { return None };
    (*message.method() == Method::Bye).then(|| message.call_id())
}

fn waits(output: &Output) -> bool {
    match output {
        // No successor could send a replaced caller its 487, and a link replaces that caller again if need be.
        Output::Respond { message, .. } => message.status() != Some(487),
        Output::Request { .. } | Output::Effect(Effect::Send { .. }) => true,
        _ => false,
    }
}
