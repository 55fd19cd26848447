//! The commands of the trash.

use clap::{Args, Subcommand};

use super::Remote;

/// The subcommands of `tandem trash`.
#[derive(Debug, Subcommand)]
pub(crate) enum TrashCommand {
    /// List the deleted tenants and resources, newest first
    #[command(after_help = "Example:\n  tandem trash list --tenant acme")]
    List {
        /// Only this tenant's resources. A tenant token needs it
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Restore entries with their audio, newest first, so that each finds what it refers to
    #[command(after_help = "Example:\n  tandem trash restore 17")]
    Restore {
        #[command(flatten)]
        entries: TrashEntries,
        /// Restore without the resources that conflict, such as a DID that was ported out. They are deleted for good
        #[arg(long)]
        skip_conflicts: bool,
    },
    /// Delete entries and their audio for good
    #[command(after_help = "Example:\n  tandem trash purge 17")]
    Purge(TrashEntries),
}

#[derive(Debug, Args)]
pub(crate) struct TrashEntries {
    /// The IDs, from `tandem trash list`
    #[arg(required = true, value_name = "ID")]
    pub(crate) ids: Vec<u64>,
    /// The entries' tenant. A tenant token needs it
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
