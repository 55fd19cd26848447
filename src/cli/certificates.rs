//! The commands for certificates by ACME.

use clap::{Args, Subcommand};

use super::Remote;

/// The arguments of `tandem certificates`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct CertificatesArgs {
    #[command(subcommand)]
    pub(crate) action: Option<CertificatesCommand>,
    /// List only this tenant's names, with those that it could request. A tenant token needs it
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Subcommand)]
pub(crate) enum CertificatesCommand {
    /// Have the cluster order and renew a certificate for a name
    #[command(after_help = "Example:\n  tandem certificates add acme.example.com --tenant acme")]
    Add(CertificateName),
    /// Order a new certificate now, also during a back-off
    #[command(after_help = "Example:\n  tandem certificates renew n1.example.net")]
    Renew(CertificateName),
    /// Delete a name's certificate, and order no further one
    #[command(after_help = "Example:\n  tandem certificates remove acme.example.com --tenant acme")]
    Remove(CertificateName),
}

#[derive(Debug, Args)]
pub(crate) struct CertificateName {
    /// The DNS name
    pub(crate) name: String,
    /// The name's tenant. Omit it for a name of the provider
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
