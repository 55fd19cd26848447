//! The calls of one conversation. An attended transfer can leave two calls that a *link* joins: a dialog from one call
//! to the other. They take one slot of the tenant's limit, have one recording, and are listed once (decision 0088).
//!
//! All of this follows from the legs, so a transfer that fails or a node that dies leaves nothing to undo.

use std::collections::BTreeSet;

use super::{Call, CallDirection, CallPhase, Calls, LegDirection, LegRecord, legacy};
use crate::config::Common;
use crate::ids::{LegId, TenantId};
use crate::registrations::Transport;
use crate::tables::Counts;

/// The most linked calls that share a slot. Each transfer can add a call, and the tables must stay bounded.
const CALLS_PER_SLOT: u32 = 8;

/// A call and the calls that links connect it to.
#[derive(Debug)]
pub struct Conversation<'a> {
    /// Oldest first.
    calls: Vec<&'a Call>,
    /// False while the call at the other end of a link has not committed that link.
    is_whole: bool,
}

impl<'a> Conversation<'a> {
    /// Oldest first.
    pub fn calls(&self) -> &[&'a Call] {
        &self.calls
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.is_whole
    }

    /// Whether two parties talk with each other through these calls.
    pub(crate) fn is_connected(&self) -> bool {
        let is_bridge =
            |call: &&Call| call.phase >= CallPhase::Answered && !call.is_in_flow() && call.is_bridged();
        self.is_whole && self.calls.iter().all(is_bridge)
    }

    /// The legs between the two parties. Empty unless they are connected.
    pub(crate) fn connected_legs(&self) -> BTreeSet<LegId> {
        let calls = if self.is_connected() { self.calls.as_slice() } else { &[] };
        calls.iter().flat_map(|call| call.bridge.keys().copied()).collect()
    }
}

impl LegRecord {
    /// Whether the leg is a link to another call of the same tenant. A link is a dialog of a node with itself. That of
    /// an on-net call is addressed to the node, and not to the domain in its Call-ID.
    pub fn is_transfer_link(&self) -> bool {
        let (local, remote) = (self.flow.local, self.flow.remote);
        let is_own_host =
            remote.ip() == local.ip() || (local.ip().is_unspecified() && remote.ip().is_loopback());
        if self.flow.transport != Transport::Udp || remote.port() != local.port() || !is_own_host {
            return false;
        }
        let to = if self.direction == LegDirection::In { &self.dialog.local } else { &self.dialog.remote };
        self.dialog.call_id.split_once('@').is_some_and(|(_, domain)| to.contains(&format!("@{domain}>")))
    }
}

impl Calls {
    pub fn conversation<'a>(&'a self, call: &'a Call) -> Conversation<'a> {
        let (mut calls, mut is_whole, mut next) = (vec![call], true, 0);
        while let Some(call) = calls.get(next).copied() {
            let legs = call.bridge.keys().filter_map(|leg| self.legs.get(leg));
            for link in legs.filter(|leg| leg.is_transfer_link()) {
                match self.call_behind(link).filter(|other| other.tenant == call.tenant) {
                    Some(other) if calls.iter().all(|known| known.id != other.id) => calls.push(other),
                    Some(_) => {}
                    None => is_whole = false,
                }
            }
            next += 1;
        }
        calls.sort_by_key(|call| (call.start, call.id));
        Conversation { calls, is_whole }
    }

    /// Whether a call of the same interaction has a link that leads nowhere, or that `former` has taken off its bridge.
    pub(crate) fn has_lost_link(&self, call: &Call, former: &Call) -> bool {
        call.interaction == former.interaction && {
            let Conversation { calls, is_whole } = self.conversation(call);
            let has = |all: &[&Call], one: &Call| all.iter().any(|other| other.id == one.id);
            !is_whole || (has(&calls, former) && !has(&self.conversation(former).calls, call))
        }
    }

    /// Whether a forward of this extension has led to a party of a linked call.
    pub(crate) fn is_forwarded_behind_link(&self, call: &Call, extension: &str) -> bool {
        let others = self.conversation(call).calls.into_iter().filter(|other| other.id != call.id);
        let mut legs = others.flat_map(|other| other.bridge.keys()).filter_map(|leg| self.legs.get(leg));
        legs.any(|leg| leg.forwarders().iter().any(|forwarder| forwarder == extension))
    }

    /// The call at the other end of a link. The link's Call-ID begins with the ID of the leg that sent the INVITE.
    fn call_behind(&self, link: &LegRecord) -> Option<&Call> {
        match link.direction {
            LegDirection::In => self.call_of(link.dialog.call_id.split_once('@')?.0.parse().ok()?),
            LegDirection::Out => self.calls_by_sip_call_id(&link.dialog.call_id).next(),
        }
    }

    /// Whether the call stands for its conversation in a list. Of connected calls, the oldest does.
    pub fn is_listed(&self, call: &Call) -> bool {
        let conversation = self.conversation(call);
        !conversation.is_connected() || conversation.calls.first().is_some_and(|first| first.id == call.id)
    }

    /// Whether the call's conversation is being recorded, by this call or by a linked one.
    pub fn is_recorded(&self, call: &Call) -> bool {
        let is_running = |call: &&Call| call.recording.as_ref().is_some_and(|status| status.since.is_some());
        self.conversation(call).calls.iter().any(is_running)
    }

    /// The slots of `limits.calls` that the tenant uses.
    pub fn slots_of(&self, common: &Common, tenant: TenantId) -> u32 {
        let calls = self.count_of(tenant);
        if legacy::counts_links_as_calls(common) {
            return calls;
        }
        calls.saturating_sub(self.links.count(&tenant)).max(calls.div_ceil(CALLS_PER_SLOT))
    }

    /// Whether `number` takes part in this call only through a link, so that another call has its dialog.
    pub(crate) fn is_behind_link(&self, call: &Call, number: &str) -> bool {
        let mut legs = call.legs.iter().filter_map(|leg| self.legs.get(leg));
        legs.any(|leg| leg.party.number == number && leg.is_transfer_link())
    }

    /// Notes that the extension that placed an internal call has left it by a transfer. The legs must be stored.
    pub(super) fn note_callers_departure(&self, common: &Common, call: &mut Call) {
        let is_placed = call.direction == CallDirection::Internal && call.scheduled_call.is_empty();
        if !legacy::ignores_callers_departure(common) && is_placed && !call.bridge.is_empty() {
            let mut legs = call.legs.iter().filter_map(|leg| self.legs.get(leg));
            call.is_left_by_caller = !legs.any(|leg| leg.party.number == call.from.number);
        }
    }
}

#[cfg(test)]
pub(crate) mod tests;
