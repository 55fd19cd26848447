//! Bugs of `apply` that a test plants. Test builds only.
//!
//! `apply` panics at a command whose debug form contains the text in `TANDEM_APPLY_PANICS`. It leaves out one that
//! contains the text in `TANDEM_APPLY_IGNORES`, so that a node diverges from those without that variable.

use std::borrow::Cow;
use std::sync::LazyLock;

use tandem_state::{Applied, Batch, Command, Reply};

static PANICS: LazyLock<Option<String>> = LazyLock::new(|| std::env::var("TANDEM_APPLY_PANICS").ok());
static IGNORES: LazyLock<Option<String>> = LazyLock::new(|| std::env::var("TANDEM_APPLY_IGNORES").ok());

fn has(command: &Command, text: &Option<String>) -> bool {
    text.as_ref().is_some_and(|text| format!("{command:?}").contains(text))
}

/// Like a real bug, this one spares the retry of a refused command, which only gets the refusal's outcome again.
pub(super) fn panic_after(batch: &Batch, applied: &Applied) {
    let mut executed =
        batch.proposals.iter().zip(&applied.outcomes).filter(|(_, got)| **got != Ok(Reply::Done));
    assert!(!executed.any(|(proposal, _)| has(&proposal.command, &PANICS)), "a planted bug");
}

pub(super) fn with_bugs(batch: &Batch) -> Cow<'_, Batch> {
    if IGNORES.is_none() {
        return Cow::Borrowed(batch);
    }
    let mut batch = batch.clone();
    for proposal in batch.proposals.iter_mut().filter(|proposal| has(&proposal.command, &IGNORES)) {
        proposal.command = Command::Tick;
    }
    Cow::Owned(batch)
}
