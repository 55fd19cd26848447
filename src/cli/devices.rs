//! `tandem devices`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Remote;

/// The subcommands of `tandem devices`.
#[derive(Debug, Subcommand)]
pub(crate) enum DevicesCommand {
    /// Create or update a desk phone for each row of a file. An invalid row rejects the whole file
    #[command(
        after_help = "Example:\n  tandem devices import phones.csv --tenant acme --vendor yealink --model t54w"
    )]
    Import {
        /// The CSV, XLSX or ZIP file, with the columns mac, vendor, model and extension. Only mac is required
        file: PathBuf,
        /// The tenant that owns the phones
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        usual: DeviceImportOptions,
        #[command(flatten)]
        remote: Remote,
    },
}

/// How to read a list of phones.
#[derive(Debug, Args)]
pub(crate) struct DeviceImportOptions {
    /// The vendor, for rows that have none
    #[arg(long, default_value = "")]
    pub(crate) vendor: String,
    /// The model, for rows that have none
    #[arg(long, default_value = "")]
    pub(crate) model: String,
    /// Map a field to a column's header or number; may be repeated. Fields: mac, vendor, model, extension, ignore.
    /// Options: sheet, file, encoding, struck
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// Show how the file is understood, without importing
    #[arg(long)]
    pub(crate) dry_run: bool,
}
