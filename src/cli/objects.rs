//! The commands for a tenant's prompts and other files.

use std::path::PathBuf;

use clap::Subcommand;

use super::Remote;

/// The subcommands of `tandem objects`.
#[derive(Debug, Subcommand)]
pub(crate) enum ObjectsCommand {
    /// Upload a file. Call flows refer to it as `prompt: NAME`. Audio is WAV, MP3, M4A, OGG or FLAC, up to 128 MiB
    /// and 15 minutes. A fax is a PDF, up to 32 MiB and 200 pages
    #[command(after_help = "Example:\n  tandem objects put --tenant acme our-menu menu.wav")]
    Put {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The name to store it under, such as our-menu. The name of a built-in prompt (welcome, goodbye, ...)
        /// overrides that prompt
        name: String,
        /// The file to upload
        file: PathBuf,
        #[command(flatten)]
        remote: Remote,
    },
    /// Download a file
    #[command(after_help = "Example:\n  tandem objects get --tenant acme our-menu copy.wav")]
    Get {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The file's name, from `tandem objects list`
        name: String,
        /// The path to write to. If omitted, writes to standard output
        file: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List a tenant's files
    #[command(after_help = "Example:\n  tandem objects list --tenant acme")]
    List {
        /// The tenant that owns the files
        #[arg(long)]
        tenant: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Delete a file; refused while a call flow refers to it
    #[command(after_help = "Example:\n  tandem objects remove --tenant acme our-menu")]
    Remove {
        /// The tenant that owns the file
        #[arg(long)]
        tenant: String,
        /// The file's name, from `tandem objects list`
        name: String,
        #[command(flatten)]
        remote: Remote,
    },
}
