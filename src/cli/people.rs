//! `tandem people`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Remote;

/// The subcommands of `tandem people`.
#[derive(Debug, Subcommand)]
pub(crate) enum PeopleCommand {
    /// Create an extension, a user and voicemail for each row of a file. An invalid row rejects the whole file
    #[command(after_help = "Example:\n  tandem people import staff.xlsx --tenant acme --dry-run")]
    Import {
        /// The CSV, XLSX or ZIP file, with the columns extension, name, e-mail and, optionally, MAC, model, DID and
        /// location
        file: PathBuf,
        /// The tenant that the people belong to
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        options: PeopleImportOptions,
        #[command(flatten)]
        remote: Remote,
    },
}

/// How to import a list of people.
#[derive(Debug, Args)]
pub(crate) struct PeopleImportOptions {
    /// Map a field to a column's header or number; may be repeated. Fields: extension, name, first_name, last_name,
    /// email, mac, vendor, model, did, location, ignore. Options: sheet, file, encoding, struck
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// Show how the file is understood, without importing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Send no welcome e-mails
    #[arg(long)]
    pub(crate) no_mail: bool,
}
