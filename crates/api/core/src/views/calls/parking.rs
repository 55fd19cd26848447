//! The JSON type of a parked call.

use serde::{Deserialize, Serialize};
use tandem_state::config::CodeTable;
use tandem_state::{Call, State};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A call that waits in a parking slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ParkedCallView {
    /// Slot. The feature code that retrieves the call. Example: `"*51"`.
    pub slot: String,
    /// Call ID. Tandem's ID of the call. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub call: String,
    /// Number. The number of the party that waits. Example: `"+442079460123"`.
    pub number: String,
    /// Name. The display name of the party that waits, or empty. Example: `"Ann"`.
    pub name: String,
    /// Parked by. The extension that parked the call, and that Tandem recalls. Example: `"101"`.
    pub parked_by: String,
    /// Parked since. When the call was parked.
    #[schema(format = DateTime)]
    pub since: String,
}

impl ParkedCallView {
    /// `None` if the call is not parked.
    pub fn of(state: &State, call: &Call) -> Option<ParkedCallView> {
        let (slot, parked_by) = call.program.parking()?;
        let slot = CodeTable::of(state, call.tenant).stored_slot_code(slot);
        let party = state.calls.party_in_flow(call);
        let parked = call.attempts.values().rev().find(|attempt| attempt.to.number == slot);
        Some(ParkedCallView {
            slot,
            call: call.id.to_string(),
            number: party.number.clone(),
            name: party.name.clone(),
            parked_by: parked_by.to_owned(),
            since: rfc3339(parked.map_or(call.start, |attempt| attempt.start)),
        })
    }
}
