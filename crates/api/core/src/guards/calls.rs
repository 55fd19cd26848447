//! The calls that a user may see.

use tandem_state::{Call, State};

pub fn involves(state: &State, call: &Call, extension: &str) -> bool {
    let mut legs = call.legs.iter().filter_map(|leg| state.calls.legs().get(leg));
    legs.any(|leg| leg.party.number == extension)
}
