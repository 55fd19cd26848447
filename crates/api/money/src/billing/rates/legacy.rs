//! The parts that earlier state machine versions cannot store of an imported rate sheet.

use tandem_api_core::problem::Problem;
use tandem_sheets::rates::{RateSheet, Version};
use tandem_state::{Refusal, State};

/// The state machine version that stores a deck's `import_map`.
const IMPORT_MAP_VERSION: u16 = 3;
/// The state machine version from which all nodes read rates that have names or conditions, or are barred.
const CONDITIONS_VERSION: u16 = 5;

/// During an upgrade, a node of the earlier release must be able to load the files, and price calls as the sheet does.
pub(super) fn fit_to_cluster(view: &State, sheet: &mut RateSheet) -> Result<(), Problem> {
    if view.apply_version >= CONDITIONS_VERSION {
        return Ok(());
    }
    let mut had_names = false;
    for Version { rates, .. } in std::iter::once(&mut sheet.first).chain(&mut sheet.later) {
        if rates.restricts_calls() {
            return Err(Refusal::NotInForce { needs: CONDITIONS_VERSION, current: view.apply_version }.into());
        }
        had_names |= rates.remove_names();
    }
    let note = "the names of the destinations are left out until all nodes are upgraded";
    sheet.report.notes.extend(had_names.then(|| note.into()));
    Ok(())
}

pub(super) fn check_import_map(view: &State) -> Result<(), Problem> {
    if view.apply_version < IMPORT_MAP_VERSION {
        return Err(Refusal::NotInForce { needs: IMPORT_MAP_VERSION, current: view.apply_version }.into());
    }
    Ok(())
}
