//! A committed entry that panics in `apply`. Every node meets it, also after each restart.
//!
//! The node halts before the entry. An operator can then list the entry's position in each node's data directory. There,
//! the commands that panic are replaced by an audit record, and the entry's other commands are applied.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::bounds::truncate;
use tandem_state::{Applied, Batch, Command, Proposal, State};
use tandem_storage::segment::{SegmentError, replace_file};

use crate::node::Node;

const FILE: &str = "refused-entries";
const PANIC_TEXT_MAX: usize = 200;

/// An entry that `apply` has panicked at.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("entry {position} of the Raft log ({commands}) panics: {panic}")]
pub struct FailedEntry {
    /// Its log position.
    pub position: u64,
    /// The names of the commands that panic.
    commands: String,
    panic: String,
}

/// The positions of the entries that an operator has refused.
#[derive(Debug, Clone, Default)]
pub(crate) struct RefusedEntries(BTreeSet<u64>);

impl RefusedEntries {
    pub(crate) fn load(data: &Path) -> Result<RefusedEntries, SegmentError> {
        let path = data.join(FILE);
        let text = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
            read => read.map_err(|error| SegmentError::io(&path, error))?,
        };
        let positions = text.split_whitespace().map(str::parse).collect::<Result<_, _>>();
        positions.map(RefusedEntries).map_err(|_| SegmentError::corrupt(&path, 0, "a line is not a number"))
    }

    pub(crate) fn contains(&self, position: u64) -> bool {
        self.0.contains(&position)
    }

    pub(crate) fn add(mut self, data: &Path, position: u64) -> Result<(), SegmentError> {
        self.0.insert(position);
        let text: String = self.0.iter().map(|position| format!("{position}\n")).collect();
        replace_file(&data.join(FILE), text.as_bytes())
    }

    /// Applies an entry. After a panic, `state` is reset to the result of `before`, which is the state before the entry.
    pub(crate) fn apply(
        &self,
        state: &mut State,
        (position, batch): (u64, &Batch),
        before: impl FnOnce() -> State,
    ) -> Result<Applied, FailedEntry> {
        let panic = match try_apply(state, position, batch) {
            Ok(applied) => return Ok(applied),
            Err(panic) => panic,
        };
        *state = before();
        let (harmless, commands) = without_panics(state.clone(), position, batch);
        let failed = FailedEntry { position, commands: commands.join(", "), panic };
        let mut after = state.clone();
        if self.contains(position)
            && let Ok(applied) = try_apply(&mut after, position, &harmless)
        {
            tracing::warn!(%failed, "refused a log entry, as an operator has ordered");
            *state = after;
            return Ok(applied);
        }
        Err(failed)
    }
}

#[cfg_attr(
    not(feature = "faults"),
    allow(clippy::let_and_return, reason = "a test build plants a bug in between")
)]
fn try_apply(state: &mut State, position: u64, batch: &Batch) -> Result<Applied, String> {
    let applied = catch_unwind(AssertUnwindSafe(|| {
        #[cfg(feature = "faults")]
        let batch = &*super::planted::with_bugs(batch);
        let applied = state.apply(position, batch);
        #[cfg(feature = "faults")]
        super::planted::panic_after(batch, &applied);
        applied
    }));
    applied.map_err(|panic| {
        let text =
            panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        truncate(text.unwrap_or("no message"), PANIC_TEXT_MAX).to_owned()
    })
}

/// The batch with an audit record in place of each command that panics, and the names of those commands. The record
/// keeps the request ID, so that a retry later in the log is taken for a duplicate.
fn without_panics(state: State, position: u64, batch: &Batch) -> (Batch, Vec<String>) {
    let each_alone = replace_commands(state.clone(), position, batch, false);
    // Commands can panic together, although none does alone.
    match try_apply(&mut state.clone(), position, &each_alone.0) {
        Ok(_) => each_alone,
        Err(_) => replace_commands(state, position, batch, true),
    }
}

fn replace_commands(mut state: State, position: u64, batch: &Batch, all: bool) -> (Batch, Vec<String>) {
    let (mut proposals, mut names) = (Vec::new(), Vec::new());
    for proposal in &batch.proposals {
        let (mut after, alone) =
            (state.clone(), Batch { stamp: batch.stamp, proposals: vec![proposal.clone()] });
        if !all && try_apply(&mut after, position, &alone).is_ok() {
            state = after;
            proposals.push(proposal.clone());
            continue;
        }
        let name = name_of(&proposal.command);
        let action = format!("{name} in entry {position} of the Raft log has panicked, and was refused");
        proposals.push(Proposal {
            idempotency: None,
            command: Command::Audit { action },
            ..proposal.clone()
        });
        names.push(name);
    }
    (Batch { stamp: batch.stamp, proposals }, names)
}

/// The name of the variant. Its fields stay out of alerts, because they can hold personal data.
fn name_of(command: &Command) -> String {
    format!("{command:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
}

/// Removes the refused entries from the log, so that a node that joins later gets a snapshot in their place.
pub(crate) async fn purge_refused(node: Arc<Node>, RefusedEntries(positions): RefusedEntries) {
    let Some(last) = positions.last() else { return };
    while let Err(why) = node.purge_log(last + 1).await {
        tracing::warn!(why, "cannot purge a refused entry from the Raft log; will retry");
        tokio::time::sleep(Duration::from_secs(10)).await;
    }
    if let Err(error) = tokio::fs::remove_file(node.data.join(FILE)).await {
        tracing::warn!(%error, "cannot delete the list of refused entries");
    }
}
