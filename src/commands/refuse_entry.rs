//! `tandem node refuse-entry`: offline recovery from an entry of the Raft log that panics.

use std::path::Path;

use tandem_cluster::RefuseEntryError;

use super::owner::switch_to_owner;
use crate::config::Config;
use crate::failure::refused;
use crate::output::{escape_controls, print, progress};

pub(super) async fn run(config: &Path, position: u64) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    switch_to_owner(&config.data)?;
    let found = tandem_cluster::refuse_entry(&config.data_directory(), position).await.map_err(with_hint)?;
    if let Some(entry) = found {
        progress(&escape_controls(&entry.to_string()));
    }
    print(&format!("{} will refuse the commands that panic in entry {position}\n", config.name))?;
    progress("next: run this command on each other node, and then start the nodes");
    Ok(())
}

fn with_hint(error: RefuseEntryError) -> anyhow::Error {
    let hint = match &error {
        RefuseEntryError::Directory(_) => "the node must be stopped, and its data directory intact",
        RefuseEntryError::Applied(_) => {
            "check the position; if it is right, keep this node stopped and rebuild it: `tandem runbook apply-failed`"
        }
        RefuseEntryError::Other(_) => "give the position that the alert `apply_failed` names",
    };
    refused(error.to_string(), hint)
}
