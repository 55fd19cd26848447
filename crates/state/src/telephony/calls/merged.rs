//! Recognises a merged INVITE (RFC 3261 section 8.2.2.2) whose copies have reached different nodes. Neither node knows
//! of the other's copy until its call is committed, so the Raft log decides.

use super::{Call, Calls, LegDirection, LegRecord, legacy};
use crate::config::Common;
use crate::ids::CallEpoch;
use crate::outcome::Refusal;

/// A proxy sends the copies of a fork at once. A later one is its failover from a node that did not respond.
const COPIES_WITHIN_MS: u64 = 1_000;
const MERGED: &str = "a call with this INVITE";

impl Refusal {
    /// The refusal of a call whose INVITE has begun a call at another node.
    pub fn merged_invite() -> Refusal {
        Refusal::Exists(MERGED.to_owned())
    }
}

impl Calls {
    /// Whether another node has begun a call with a copy of the INVITE that begins `call`, which has these legs.
    pub(super) fn has_copy_of(&self, common: &Common, call: &Call, legs: &[LegRecord]) -> bool {
        let caller =
            legs.iter().find(|leg| leg.direction == LegDirection::In && !leg.dialog.call_id.is_empty());
        let Some(own) = caller.map(|leg| &leg.dialog).filter(|_| !legacy::admits_merged_requests(common))
        else {
            return false;
        };
        self.calls_by_sip_call_id(&own.call_id).any(|other| {
            let mut dialogs = other.legs.iter().filter_map(|leg| self.legs.get(leg)).map(|leg| &leg.dialog);
            other.owner != call.owner
                && other.epoch == CallEpoch(1)
                && other.start.0.abs_diff(call.start.0) <= COPIES_WITHIN_MS
                && (other.tenant, &other.to.number) == (call.tenant, &call.to.number)
                // The same bytes are a retransmission, whose first node has failed.
                && other.invite != call.invite
                && dialogs.any(|dialog| {
                    (&dialog.call_id, &dialog.remote, dialog.remote_cseq) == (&own.call_id, &own.remote, own.remote_cseq)
                })
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::calls::Invite;
    use crate::fixture::*;
    use crate::*;

    /// The outcome of call `id`, which node `id` begins with an INVITE that has this CSeq.
    fn begin(state: &mut State, id: u8, cseq: u32) -> Outcome {
        let mut caller = leg(u128::from(id) + 10, id.into());
        (caller.dialog.call_id, caller.dialog.remote_cseq) = ("forked".to_owned(), cseq);
        let mut command =
            create_call_with(id.into(), CallChange { legs: vec![caller], ..CallChange::default() });
        if let Command::CreateCall { invite, .. } = &mut command {
            *invite = Some(Invite::from(&[id][..]));
        }
        run(state, propose(id.into(), 900, command)).outcomes.remove(0)
    }

    #[test]
    fn the_second_copy_of_an_invite_begins_no_call_at_another_node() {
        for (version, cseq, is_merged) in [(5, 1, true), (5, 2, false), (4, 1, false)] {
            let mut state = started().at_version(version);
            begin(&mut state, 1, 1).unwrap();
            assert_eq!(begin(&mut state, 2, cseq).err(), is_merged.then(Refusal::merged_invite));
        }
    }
}
