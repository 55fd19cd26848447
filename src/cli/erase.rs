//! The options of `tandem erase` and `tandem export-person`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum PersonCommand {
    /// Erase one person's number, names, messages and audio. Without --yes, only show what would go
    #[command(after_help = "Example:\n  tandem erase --tenant acme --number +442079460321 --yes")]
    Erase {
        #[command(flatten)]
        person: PersonArgs,
        /// Erase the data. This cannot be undone
        #[arg(long)]
        yes: bool,
        /// Wait until the data has left the disks of all nodes
        #[arg(long, requires = "yes")]
        wait: bool,
    },
    /// List a tenant's erasures, with the progress of each node
    #[command(after_help = "Example:\n  tandem erasures --tenant acme")]
    Erasures {
        /// The tenant's name
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Write one person's data, including audio, to a ZIP file
    #[command(after_help = "Example:\n  tandem export-person --tenant acme --number +442079460321 dana.zip")]
    ExportPerson {
        #[command(flatten)]
        person: PersonArgs,
        /// The file to write; it must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct PersonArgs {
    /// The tenant that has the data
    #[arg(long)]
    pub(crate) tenant: String,
    /// The person's extension, or phone number in any usual spelling
    #[arg(long)]
    pub(crate) number: String,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
