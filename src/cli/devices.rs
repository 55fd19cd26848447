//! `tandem devices`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Remote;

/// The subcommands of `tandem devices`.
#[derive(Debug, Subcommand)]
pub(crate) enum DevicesCommand {
    /// Create or update a desk phone for each row of a CSV file. An invalid row rejects the whole file
    #[command(
        after_help = "Example:\n  tandem devices import phones.csv --tenant acme --vendor yealink --model t54w"
    )]
    Import {
        /// The CSV file, with the columns mac, vendor, model and extension. Only mac is required
        file: PathBuf,
        /// The tenant that owns the phones
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        usual: DeviceDefaults,
        #[command(flatten)]
        remote: Remote,
    },
}

/// Defaults for columns that the file lacks.
#[derive(Debug, Args)]
pub(crate) struct DeviceDefaults {
    /// The vendor, for rows that have none
    #[arg(long, default_value = "")]
    pub(crate) vendor: String,
    /// The model, for rows that have none
    #[arg(long, default_value = "")]
    pub(crate) model: String,
}
