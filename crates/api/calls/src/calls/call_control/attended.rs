//! Checks the consultation call of an attended transfer.

use tandem_api_core::problem::Problem;
use tandem_state::calls::{ControlAction, legacy};
use tandem_state::{LegDirection, LegRecord, message};

use super::order::ControlledCall;
use crate::calls::find_controllable;

const FIELD: &str = "consultation";

impl ControlledCall {
    /// The order that puts the transferee in the other party's place in the call with the ID `id`.
    pub(super) fn attended_transfer(
        &self,
        transferee: &[&LegRecord],
        id: &str,
        domain: String,
    ) -> Result<ControlAction, Problem> {
        let view = self.view();
        if legacy::predates_attended_orders(view) {
            return Err(Problem::conflict(message!(
                ask_provider,
                "attended transfers are available once all nodes are upgraded and the cluster has raised \
                 its version"
            )));
        }
        let call =
            find_controllable(&self.session, self.tenant(), id).ok().filter(|call| call.id != self.call.id);
        let call =
            call.ok_or_else(|| Problem::invalid(FIELD, "name another active call that you may control"))?;
        if view.is_emergency(call.tenant, &call.to.number) {
            return Err(Problem::conflict("call control does not act on an emergency call"));
        }
        let is_phone = |leg: &&LegRecord| {
            leg.trunk.is_empty() && !leg.is_transfer_link() && self.extension_at(leg).is_some()
        };
        let others = self.call.bridge.keys().filter(|id| transferee.iter().all(|leg| leg.id != **id));
        let transferor = others.filter_map(|id| view.calls.legs().get(id)).find(is_phone);
        let transferor = transferor.ok_or_else(|| {
            Problem::invalid("party", "name a party that is connected to an extension's phone")
        })?;
        let number = &transferor.party.number;
        // The caller of a call that still rings is not bridged yet.
        let takes_part = |leg: &LegRecord| {
            call.bridge.contains_key(&leg.id) || (call.bridge.is_empty() && leg.direction == LegDirection::In)
        };
        let mut legs = call.legs.iter().filter_map(|id| view.calls.legs().get(id)).filter(is_phone);
        let own = legs.find(|leg| leg.party.number == *number && takes_part(leg));
        let own = own.ok_or_else(|| {
            Problem::invalid(FIELD, message!(not_in_call, "extension {number} is not in that call"))
        })?;
        let to = view.calls.peer_party(own).unwrap_or(&call.to).number.clone();
        Ok(ControlAction::AttendedTransfer { consultation: own.id, to, domain })
    }
}
