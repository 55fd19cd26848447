//! Words the failure of an order for its customer. The order itself stores no refusal's text (decision 0084).

use super::Order;
use super::fulfil::deliver_items;
use crate::apply::ApplyStep;
use crate::command::{Origin, Principal};
use crate::ids::{Incarnation, NodeId, TenantId};
use crate::outcome::{Refusal, stored};
use crate::tables::State;

impl Order {
    /// Finds the text by delivering the order to a copy of the state. If that has another outcome by now, the stored
    /// words remain.
    pub fn failure_text(&self, state: &State, tenant: TenantId) -> String {
        if !stored::is_abridged(&self.failure) {
            return self.failure.clone();
        }
        let origin = Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
        let (principal, position, now) = (&Principal::Node(origin.node), state.position, state.time);
        let mut step = ApplyStep { origin: &origin, principal, position, now, effects: Vec::new() };
        let mut copy = state.clone();
        let again = deliver_items(&mut copy, &mut step, tenant, self).err();
        match again.filter(|again| stored::quotation(&state.common, again) == self.failure) {
            Some(Refusal::Invalid { field, why }) => format!("{field}: {}", why.text().unwrap_or(&*why)),
            Some(Refusal::Conflict(why) | Refusal::PaymentRequired(why)) => {
                why.text().unwrap_or(&*why).to_owned()
            }
            Some(refusal) => refusal.to_string(),
            None => self.failure.clone(),
        }
    }
}
