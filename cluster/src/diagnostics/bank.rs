//! `doctor`'s check of the bank accounts. A missing statement is no fault of the cluster, so it is only a warning.

use tandem_state::State;
use tandem_state::commerce::bank::differences;

use super::doctor::{Finding, Level};

const CHECK: &str = "bank";
/// The limit on differences that the finding describes.
const LISTED_MAX: usize = 5;

/// `None` until a statement is imported.
pub(super) fn finding(view: &State) -> Option<Finding> {
    view.commerce.bank_books().keys().next()?;
    let found = differences(view);
    if found.is_empty() {
        return Some(Finding::ok(
            CHECK,
            "each account equals its statements, and suspense its unassigned lines",
        ));
    }
    let named = Vec::from_iter(found.into_iter().take(LISTED_MAX)).join("; ");
    let advice = "import the missing statement, or mark a line as a duplicate: `tandem runbook books-differ`";
    Some(Finding::bad(CHECK, Level::Warning, named, advice))
}
