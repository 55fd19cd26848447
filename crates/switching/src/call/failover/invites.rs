//! Holds a leg's INVITE until a proposal with that leg and CSeq has been made. A successor can cancel only the INVITEs
//! that the replicated state describes. Any other would ring beside the successor's own until its `Expires`.

use tandem_sip::message::Message;
use tandem_state::{LegId, LegRecord};

use super::takeover::is_answered;
use crate::call::leg::{Leg, SignallingPath};
use crate::call::legs::{Due, Legs};
use crate::call::{Creation, Output, Phase};
use crate::features::linked_calls::is_loopback_flow;
use crate::machine::Now;

/// How long a successor waits before it dials a link or a carrier again. The call behind the former link, or one that
/// the carrier has forwarded back, ends meanwhile. Otherwise the new one would count beside it against the tenant's
/// limit, and loop detection would take it for a second round.
const LINK_PAUSE_MS: u64 = 500;
/// The same if the carrier had answered, or the tenant has no slot to spare. The carrier's BYE or CANCEL for a call
/// that it has forwarded back may go to the lost node. That call ends only with a retransmission or a repeated
/// re-INVITE.
const CARRIER_PAUSE_MS: u64 = 2_000;
/// The same when another tenant's party is released, refuses or hangs up. Its call needs only a commit to end.
const ON_NET_PAUSE_MS: u64 = 40;
/// How long a transferee's INVITEs wait for the CANCELs of the consultation call whose step it starts again. A phone
/// without call waiting would otherwise be busy with that call.
const CONSULTATION_PAUSE_MS: u64 = 200;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct HeldInvites {
    /// The legs whose last INVITE is in no proposal.
    unproposed: Vec<LegId>,
    held: Vec<(LegId, Output)>,
    /// Until when the INVITEs of links and carriers wait.
    paused_until_ms: Option<u64>,
    /// Those of phones wait too.
    pauses_phones: bool,
}

impl HeldInvites {
    /// Notes that a proposal describes all ringing legs.
    pub(in crate::call) fn note_proposed(&mut self) {
        self.unproposed.clear();
    }

    pub(in crate::call) fn pause_links(&mut self, now: Now) {
        self.pause_for(now, LINK_PAUSE_MS);
    }

    /// Waits for the end of a call that a carrier may have forwarded back on one of the previous owner's legs.
    pub(in crate::call) fn pause_carriers(
        &mut self,
        now: Now,
        previous: &[(LegRecord, SignallingPath)],
        is_at_limit: bool,
    ) {
        let is_carrier = |leg: &LegRecord| !leg.trunk.is_empty() && !is_loopback_flow(&leg.flow);
        if previous.iter().any(|(leg, _)| is_carrier(leg) && (is_at_limit || is_answered(leg))) {
            self.pause_for(now, CARRIER_PAUSE_MS);
        }
    }

    pub(in crate::call) fn pause_for_consultation(&mut self, now: Now) {
        self.pause_for(now, CONSULTATION_PAUSE_MS);
        self.pauses_phones = true;
    }

    fn pause_for(&mut self, now: Now, ms: u64) {
        self.paused_until_ms = self.paused_until_ms.max(Some(now.steady_ms.saturating_add(ms)));
    }

    /// Drops a leg's held INVITE. True if there was one: the leg then needs no CANCEL.
    pub(in crate::call) fn discard(&mut self, id: LegId) -> bool {
        self.held.extract_if(.., |(leg, _)| *leg == id).count() > 0
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.paused_until_ms.filter(|_| !self.held.is_empty())
    }

    fn is_idle(&self) -> bool {
        self.unproposed.is_empty() && self.held.is_empty() && self.paused_until_ms.is_none()
    }

    fn must_wait(&self, leg: &Leg) -> bool {
        let is_carrier = leg.trunk().is_some_and(|line| line.emergency.is_none());
        let is_paused = leg.is_link() || is_carrier || (self.pauses_phones && !leg.is_trunk());
        self.unproposed.contains(&leg.id) || (self.paused_until_ms.is_some() && is_paused)
    }
}

fn sends_invite(output: &Output, leg: &Leg) -> bool {
    let invite = leg.pending_invite().map(Message::bytes);
    matches!(output, Output::Request { message, .. } if Some(message.bytes()) == invite)
}

impl Legs {
    /// Notes that a leg has a new INVITE. An emergency call waits for no proposal.
    pub(in crate::call) fn note_invite(&mut self, id: LegId) {
        if self.info.replicates_invite && !self.info.is_emergency && !self.is_emergency_leg(id) {
            self.held_invites.discard(id);
            self.held_invites.unproposed.push(id);
        }
    }

    /// Pauses the next INVITEs if the leg that is about to end leads to another tenant.
    pub(in crate::call) fn pause_after_on_net_leg(&mut self, now: Now, id: LegId) {
        let has_call = |leg: &Leg| leg.is_open_attempt() || leg.dialog.is_confirmed();
        if self.find_leg(id).is_some_and(|leg| has_call(leg) && leg.is_link() && !leg.is_transfer_link()) {
            self.held_invites.pause_for(now, ON_NET_PAUSE_MS);
        }
    }

    /// Asks for a checkpoint if an INVITE needs one.
    pub(in crate::call) fn propose_invites(&mut self) {
        let is_ringing = |id: &LegId| self.find_leg(*id).and_then(Leg::pending_invite).is_some();
        let can_checkpoint = self.creation == Creation::Created
            && matches!(self.phase, Phase::Dialling { .. } | Phase::InFlow { .. } | Phase::Bridged { .. });
        if can_checkpoint && self.held_invites.unproposed.iter().any(is_ringing) {
            self.request(Due::Checkpoint(None));
        }
    }

    /// Takes the INVITEs that must wait out of the outputs, and sends those that need wait no longer.
    pub(in crate::call) fn hold_or_send_invites(&mut self, now: Now) {
        let Legs { held_invites: invites, callees, outputs, phase, .. } = self;
        if invites.is_idle() {
            return;
        }
        invites.paused_until_ms.take_if(|until_ms| *until_ms <= now.steady_ms);
        invites.pauses_phones &= invites.paused_until_ms.is_some();
        let mut held = std::mem::take(&mut invites.held);
        for leg in callees.iter_mut().filter(|_| *phase != Phase::Over) {
            let waiting = held.extract_if(.., |(_, output)| sends_invite(output, leg)).next();
            if invites.must_wait(leg) {
                let queued = outputs.iter().position(|output| sends_invite(output, leg));
                let queued = queued.and_then(|at| outputs.remove(at)).map(|output| (leg.id, output));
                if let Some(invite) = queued.or(waiting) {
                    leg.invite.suspend_timer();
                    invites.held.push(invite);
                }
            } else if let Some((_, invite)) = waiting {
                leg.invite.start_timer(now);
                outputs.push_back(invite);
            }
        }
    }
}
