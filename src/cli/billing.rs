//! Accounts, prices, invoices, and why a call costs what it does.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use tandem_state::billing::money::Money;

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum AccountCommand {
    /// The tenant has paid
    #[command(after_help = "Example:\n  tandem account top-up acme 25.00 --reason 'transfer 4711'")]
    TopUp(EntryArgs),
    /// Give money back
    #[command(
        after_help = "Example:\n  tandem account refund acme 0.40 --reason 'one-way sound' --cdr 0123456789abcdef0123456789abcdef-1"
    )]
    Refund(EntryArgs),
    /// Put a balance right, upwards or downwards
    #[command(after_help = "Example:\n  tandem account adjust acme -3.50 --reason 'entered twice'")]
    Adjust(EntryArgs),
    /// Rate calls by the present price lists, where they were charged by wrong ones
    #[command(
        after_help = "Example:\n  tandem account rerate acme --since 2026-12-01 --reason 'list of November' --dry-run"
    )]
    Rerate {
        /// Whose calls
        tenant: String,
        /// Those that began then or later: a day, a time, or a span back from now such as 24h
        #[arg(long, value_name = "TIME")]
        since: String,
        /// And before this
        #[arg(long, value_name = "TIME")]
        until: Option<String>,
        /// Why: it stands in the ledger for ever
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Only say what would change
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// What changed the balance, newest first
    #[command(after_help = "Example:\n  tandem account ledger acme --last 20")]
    Ledger {
        /// Whose
        tenant: String,
        /// So many entries at most
        #[arg(long, value_name = "COUNT", default_value_t = 100)]
        last: usize,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct EntryArgs {
    /// Whose
    pub(crate) tenant: String,
    /// In the tenant's currency, with six decimal places at most
    #[arg(allow_negative_numbers = true)]
    pub(crate) amount: Money,
    /// Why: it stands in the ledger for ever
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
    /// The CDR that it is about
    #[arg(long, value_name = "ID")]
    pub(crate) cdr: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Subcommand)]
pub(crate) enum RatesCommand {
    /// Read a price list in CSV, with any columns in any order: all of its rows, or none
    #[command(
        after_help = "Example:\n  tandem rates import january.csv --deck carrier-a --map per_minute='Rate USD' --since 2027-01-01T00:00:00Z"
    )]
    Import(ImportArgs),
    /// What was imported into a rate deck, and what of it counts now
    #[command(after_help = "Example:\n  tandem rates versions --deck carrier-a")]
    Versions {
        /// Which
        #[arg(long)]
        deck: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Take a version back: the one before it counts again
    #[command(after_help = "Example:\n  tandem rates rollback --deck carrier-a")]
    Rollback {
        /// Of which rate deck
        #[arg(long)]
        deck: String,
        /// From `tandem rates versions`; the one that counts now, if left out
        #[arg(long)]
        version: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// The price list
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// Into which rate deck
    #[arg(long)]
    pub(crate) deck: String,
    /// Which column means what, where its name doesn't tell: prefix, country_code, area_code, per_minute, connect, increments,
    /// first_s, next_s, minimum, off_peak, class, currency, or ignore
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// From when on it counts (RFC 3339); at once, if left out
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Only show what would become dearer, cheaper, new, or end
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Subcommand)]
pub(crate) enum InvoiceCommand {
    /// What stands on it, or its PDF
    #[command(after_help = "Example:\n  tandem invoice show 17 --pdf invoice.pdf")]
    Show {
        /// From `tandem invoices`
        number: String,
        /// Write it as PDF into this file
        #[arg(long, value_name = "FILE")]
        pdf: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum ExplainCommand {
    /// A call by an extension
    #[command(after_help = "Example:\n  tandem explain call --tenant acme --from 101 --to 02079460123")]
    Call {
        /// Whose
        #[arg(long)]
        tenant: String,
        /// The extension that calls
        #[arg(long)]
        from: String,
        /// What it dials
        #[arg(long)]
        to: String,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum BlocksCommand {
    /// All of them, and why
    #[command(after_help = "Example:\n  tandem blocks list --tenant acme")]
    List {
        /// Of this tenant only
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Let an extension call outside again; give it a new password first, if it was stolen
    #[command(after_help = "Example:\n  tandem blocks lift acme 101")]
    Lift {
        /// Whose
        tenant: String,
        /// Which
        extension: String,
        #[command(flatten)]
        remote: Remote,
    },
}
