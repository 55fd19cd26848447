//! `tandem node move-data`: moves a stopped node's data directory.

use std::path::Path;

use tandem_cluster::{MoveError, StartError};

use crate::failure::refused;
use crate::output::{print, progress};

pub(super) fn run(from: &Path, to: &Path) -> anyhow::Result<()> {
    tandem_cluster::move_data(from, to).map_err(|error| refused(problem(&error), advice(&error)))?;
    let (from, to) = (from.display(), to.canonicalize()?);
    print(&format!("moved {from} to {}\n", to.display()))?;
    progress(&format!(
        "next: set `data = {to:?}` under [node] in tandem.toml, or mount the new disk at the old path, and start \
         the node.\nNo node starts on the files in {from} again. Delete them once the node is up."
    ));
    Ok(())
}

fn problem(error: &MoveError) -> String {
    match error {
        // The error's own text advises initialising a new node there, which is wrong for a move.
        MoveError::Source(StartError::NotPrepared(path)) => format!("{path} is not a node's data directory"),
        error => error.to_string(),
    }
}

fn advice(error: &MoveError) -> &'static str {
    match error {
        MoveError::Source(StartError::InUse(_)) => "stop the node first; nothing was moved",
        MoveError::Source(StartError::Moved { .. }) => {
            "start the node from that directory; if the move was interrupted, repeat it with that target"
        }
        MoveError::Source(_) => "name the node's current data directory first; nothing was moved",
        MoveError::Target(_) | MoveError::Nested(_) => {
            "name an empty or new directory outside the data directory; nothing was moved"
        }
        MoveError::Copy { .. } => "nothing was moved: the node still runs from its old directory",
        MoveError::Incomplete(_) => "keep both directories, fix the cause, and run the same command again",
    }
}
