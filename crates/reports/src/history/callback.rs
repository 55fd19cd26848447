//! The later call that settles an unanswered one.

use tandem_state::calls::DecisionKind;
use tandem_state::{CallDirection, Cdr, ClusterTime, InteractionId, Party};

use super::{Interaction, decisions, is_accepted_outbound, is_unanswered_cause};
use crate::periods::DAY_MS;

/// A later call counts for this long.
pub const CALLBACK_WITHIN_MS: u64 = 7 * DAY_MS;

/// A call to the caller of an unanswered call, or a later call in which that caller got through.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Callback {
    pub interaction: InteractionId,
    pub at: ClusterTime,
    /// The party that called, or that answered the caller.
    pub by: Party,
    pub is_answered: bool,
    pub is_by_caller: bool,
}

impl Callback {
    /// The callback for `call`, if this CDR is one. The CDR must have the caller's number as a party.
    pub fn of(call: &Interaction, cdr: &Cdr) -> Option<Callback> {
        if cdr.interaction == call.id && cdr.call == call.first_call {
            return None;
        }
        let (interaction, at) = (cdr.interaction, cdr.start);
        let is_caller = |party: &Party| digits(party).eq(digits(&call.from));
        if cdr.direction == CallDirection::Outbound && is_caller(&cdr.to) {
            // A call that Tandem has refused never reached the caller's network.
            let has_left = cdr.answer.is_some() || !cdr.carriers.is_empty() || is_unanswered_cause(cdr.cause);
            let (by, is_answered) = (cdr.from.clone(), is_accepted_outbound(cdr));
            // The queue has called back, and then had no agent for the customer.
            let is_in_vain = is_answered && interaction == call.id;
            return (has_left && !is_in_vain).then_some(Callback {
                interaction,
                at,
                by,
                is_answered,
                is_by_caller: false,
            });
        }
        let summary = cdr.summary.as_deref().filter(|summary| summary.direction == CallDirection::Inbound)?;
        let calls_again = is_caller(summary.from.as_ref().unwrap_or(&cdr.from)) && at > call.start;
        let (_, first) =
            decisions(cdr).find(|(_, one)| calls_again && one.kind == DecisionKind::Connected)?;
        let name = if cdr.to.number == first.party { cdr.to.name.clone() } else { String::new() };
        let by = Party { number: first.party.clone(), name };
        Some(Callback { interaction, at, by, is_answered: true, is_by_caller: true })
    }
}

fn digits(party: &Party) -> impl Iterator<Item = char> {
    party.number.chars().filter(char::is_ascii_digit)
}
