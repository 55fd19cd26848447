//! The present parties of a call, after any transfer, pickup or forwarding, and the interaction that joins a
//! conversation's calls. BLF and the list of active calls both follow from this.

use super::{Call, CallDirection, LegDirection, LegRecord, Party, legacy};
use crate::calls::Calls;
use crate::ids::{CallId, LegId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

impl State {
    /// Gives a call and the call of `leg` the interaction of the older one. Calls that were joined before follow.
    pub(crate) fn join_interaction(&mut self, call: CallId, leg: LegId) -> Outcome {
        let both = self.calls.active.get(&call).zip(self.calls.call_of(leg));
        let (one, other) = both.filter(|(one, other)| one.tenant == other.tenant).ok_or(Refusal::NoCall)?;
        let consultation = other.id;
        let (older, younger) = if one.start <= other.start { (one, other) } else { (other, one) };
        let (interaction, former) = (older.interaction, younger.interaction);
        let joined = self.calls.active.values().filter(|call| call.interaction == former);
        let joined: Vec<Call> = joined.cloned().collect();
        // An inbound call stays a call of its own in the history.
        let is_inbound =
            |call: &Call| call.direction == CallDirection::Inbound && call.own_interaction.is_none();
        let is_own = former != interaction
            && joined.iter().any(is_inbound)
            && !legacy::merges_inbound_calls(&self.common);
        for call in joined {
            let own_interaction = call.own_interaction.or(is_own.then_some(former));
            self.put_call(Call { interaction, own_interaction, ..call });
        }
        crate::recordings::conversation::inherit(self, call, consultation);
        Ok(Reply::Done)
    }
}

impl Calls {
    /// The present calling and called party. An original party that is still in the call keeps its side.
    pub fn present_parties<'a>(&'a self, call: &'a Call) -> (&'a Party, &'a Party) {
        let mut legs: Vec<&LegRecord> = call.bridge.keys().filter_map(|leg| self.legs.get(leg)).collect();
        legs.sort_by_key(|leg| {
            let number = &leg.party.number;
            (
                *number != call.from.number,
                *number == call.to.number,
                leg.answered,
                leg.direction != LegDirection::In,
            )
        });
        match legs[..] {
            [from, to] => (&from.party, &to.party),
            [alone] => (&alone.party, destination(call, &alone.party)),
            _ => (&call.from, &call.to),
        }
    }

    /// The party that a leg is connected to, or whose call it rings for.
    pub fn peer_party<'a>(&'a self, leg: &LegRecord) -> Option<&'a Party> {
        let call = self.active.get(&leg.call)?;
        let others = call.bridge.keys().filter(|other| **other != leg.id);
        let other = others.filter_map(|other| self.legs.get(other)).next();
        let caller = || {
            let mut legs = call.legs.iter().filter_map(|other| self.legs.get(other));
            legs.find(|other| other.direction == LegDirection::In && other.id != leg.id)
        };
        Some(match other.or_else(|| caller().filter(|_| call.bridge.is_empty())) {
            Some(other) if !other.party.number.is_empty() => &other.party,
            _ if call.bridge.contains_key(&leg.id) => destination(call, &leg.party),
            _ if leg.direction == LegDirection::In => &call.to,
            _ => &call.from,
        })
    }
}

/// The destination of a call's only party: the last call flow that answered it, such as a queue or a parking
/// slot.
fn destination<'a>(call: &'a Call, party: &Party) -> &'a Party {
    let open =
        call.attempts.values().rev().filter(|attempt| attempt.end.is_none() && !attempt.is_inbound_charge());
    let mut others = open.filter(|attempt| attempt.to.number != party.number && !attempt.is_stream());
    let answered = others.clone().find(|attempt| attempt.answer.is_some());
    answered.or_else(|| others.next()).map_or(&call.to, |attempt| &attempt.to)
}
