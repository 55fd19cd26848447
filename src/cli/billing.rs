//! The billing commands: accounts, rate decks, invoices, fraud blocks and `explain`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use tandem_api::views::CreditedLineBody;
use tandem_state::billing::money::Money;

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum AccountCommand {
    /// Add a payment to a tenant's balance
    #[command(after_help = "Example:\n  tandem account top-up acme 25.00 --reason 'transfer 4711'")]
    TopUp(EntryArgs),
    /// Credit a refund to a tenant's balance
    #[command(after_help = "Example:\n  tandem account refund acme 0.40 --reason 'one-way audio' --cdr \
            0123456789abcdef0123456789abcdef-1")]
    Refund(EntryArgs),
    /// Correct a tenant's balance by a positive or negative amount
    #[command(after_help = "Example:\n  tandem account adjust acme -3.50 --reason 'entered twice'")]
    Adjust(EntryArgs),
    /// Add a one-off charge, which becomes a line of the next invoice
    #[command(after_help = "Example:\n  tandem account charge acme 50.00 --text 'Installation'")]
    Charge {
        /// The tenant that owns the account
        tenant: String,
        /// The amount in the tenant's currency; negative for a discount
        #[arg(allow_negative_numbers = true)]
        amount: Money,
        /// The description of the invoice line
        #[arg(long, value_name = "TEXT")]
        text: String,
        /// The kind of product, which selects the taxes, such as hardware. The default is one_time
        #[arg(long, value_name = "KIND")]
        product: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Give up an unpaid invoice, or a tenant's whole debt
    #[command(after_help = "Example:\n  tandem account write-off acme --invoice 17 --reason 'insolvency'")]
    WriteOff {
        /// The tenant that owns the account
        tenant: String,
        /// The invoice's number. Without it, the account's debt is written off
        #[arg(long, value_name = "NUMBER")]
        invoice: Option<String>,
        /// The part to write off. The default is all that is unpaid
        #[arg(long, value_name = "AMOUNT")]
        amount: Option<Money>,
        /// The reason, which is stored permanently in the ledger
        #[arg(long, value_name = "TEXT")]
        reason: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Undo a ledger entry that was made by mistake, such as a top-up, a bank transfer, a write-off or a charge
    #[command(after_help = "Example:\n  tandem account reverse acme 1-42 --reason 'wrong customer'")]
    Reverse {
        /// The tenant that owns the account
        tenant: String,
        /// The entry's ID, from `tandem account ledger`
        entry: String,
        /// The reason, which is stored permanently in the ledger
        #[arg(long, value_name = "TEXT")]
        reason: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Re-rate past calls after a rate deck was corrected, and correct the balance
    #[command(
        after_help = "Example:\n  tandem account rerate acme --since 2026-12-01 --reason 'wrong rate deck' --dry-run"
    )]
    Rerate {
        /// The tenant whose calls are re-rated
        tenant: String,
        /// Re-rate calls that started at or after this time: an RFC 3339 time, a date (UTC), or a duration before now,
        /// such as 24h
        #[arg(long, value_name = "TIME")]
        since: String,
        /// Re-rate calls that started before this time; same formats as --since
        #[arg(long, value_name = "TIME")]
        until: Option<String>,
        /// The reason, which is stored permanently in the ledger
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Print the changes without making them
        #[arg(long)]
        dry_run: bool,
        /// Use today's prices, and not the version that each rate deck had at the time of the call
        #[arg(long)]
        current_prices: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// List a tenant's ledger entries, newest first
    #[command(after_help = "Example:\n  tandem account ledger acme --last 20")]
    Ledger {
        /// The tenant that owns the account
        tenant: String,
        /// The maximum number of entries
        #[arg(long, value_name = "COUNT", default_value_t = 100)]
        last: usize,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct EntryArgs {
    /// The tenant that owns the account
    pub(crate) tenant: String,
    /// The amount in the tenant's currency, with at most six decimal places
    #[arg(allow_negative_numbers = true)]
    pub(crate) amount: Money,
    /// The reason, which is stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
    /// The ID of the CDR that the entry refers to
    #[arg(long, value_name = "ID")]
    pub(crate) cdr: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Subcommand)]
pub(crate) enum RatesCommand {
    /// Import a carrier's rate sheet as a new version of a rate deck. Columns may be in any order. An invalid row
    /// rejects the whole file
    #[command(
        after_help = "Example:\n  tandem rates import january.csv --deck carrier-a --map per_minute='Rate USD' \
            --since 2027-01-01T00:00:00Z"
    )]
    Import(ImportArgs),
    /// List a rate deck's imported versions and show which is in force
    #[command(after_help = "Example:\n  tandem rates versions --deck carrier-a")]
    Versions {
        /// The rate deck's name
        #[arg(long)]
        deck: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Withdraw a version, so that the previous one applies again
    #[command(after_help = "Example:\n  tandem rates rollback --deck carrier-a")]
    Rollback {
        /// The rate deck's name
        #[arg(long)]
        deck: String,
        /// The version, from `tandem rates versions`. If omitted, the version in force
        #[arg(long)]
        version: Option<String>,
        /// Withdraw the version even if that leaves the deck without rates
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// The CSV, XLSX or ZIP file with the rates
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// The rate deck to import into
    #[arg(long)]
    pub(crate) deck: String,
    /// Map a field to a column's header or number; may be repeated. Fields: prefix, country_code, area_code, npa, nxx,
    /// name, origin, jurisdiction, per_minute, interstate, intrastate, indeterminate, eea, new_rate, old_rate, connect,
    /// increments, first_s, next_s, minimum, off_peak, class, barred, currency, since, until, status, change, ignore.
    /// Options: unit, dates, country, callers, group, sheet, file, encoding, struck, thousands, default_increments,
    /// default_connect, default_minimum, default_since. If omitted, the deck's saved mapping applies
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// Save the mapping with the deck, for later imports
    #[arg(long)]
    pub(crate) save_map: bool,
    /// The time at which the rates take effect (RFC 3339). If omitted, immediately. A past time corrects the carrier
    /// costs of the calls since then
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Show how the file is understood, and the new, removed, dearer and cheaper prefixes, without importing
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, clap::Args)]
pub(crate) struct InvoiceFilter {
    /// Show only this tenant's invoices
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Show only those from this date on, or issued from this time on (RFC 3339)
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Show only those before this date, or issued before this time (RFC 3339)
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Show only those that an earlier release got wrong, with their faults
    #[arg(long)]
    pub(crate) faulty: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum InvoiceCommand {
    /// Show an invoice's line items, or download it
    #[command(after_help = "Example:\n  tandem invoice show 17 --pdf invoice.pdf")]
    Show {
        /// The invoice number, from `tandem invoices`
        number: String,
        /// Write the PDF to this file
        #[arg(long, value_name = "FILE")]
        pdf: Option<PathBuf>,
        /// Write the e-invoice (UBL, for EN 16931 and Peppol) to this file
        #[arg(long, value_name = "FILE")]
        ubl: Option<PathBuf>,
        /// Write the itemised calls as CSV to this file
        #[arg(long, value_name = "FILE")]
        calls: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Invoice a tenant's charges now, and its last fees if all have ended
    #[command(after_help = "Example:\n  tandem invoice issue acme")]
    Issue {
        /// The tenant's name
        tenant: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Credit a wrong invoice, and issue its lines again with the present address and taxes
    #[command(after_help = "Example:\n  tandem invoice reissue 17 --reason 'reverse charge applies'")]
    Reissue {
        /// The invoice number, from `tandem invoices`
        number: String,
        /// The reason, which the credit note prints
        #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
        reason: String,
        /// Only show the new invoice's address, taxes and total
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Issue a credit note for a part or all of an invoice
    #[command(
        after_help = "Example:\n  tandem invoice credit 17 --amount 5.00 --reason 'outage on 3 December'"
    )]
    Credit {
        /// The invoice number, from `tandem invoices`
        number: String,
        /// The amount including tax. The default is all that is not yet credited
        #[arg(long)]
        amount: Option<Money>,
        /// A line from `tandem invoice show`, or a part of its amount, such as 2 or 2=5.00; can be repeated
        #[arg(long, value_name = "LINE[=AMOUNT]", value_parser = credited_line, conflicts_with = "amount")]
        line: Vec<CreditedLineBody>,
        /// The reason, which the credit note prints
        #[arg(long, value_name = "TEXT")]
        reason: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// End `doctor`'s warning about an invoice that an earlier release got wrong
    #[command(after_help = "Example:\n  tandem invoice acknowledge 17")]
    Acknowledge {
        /// The invoice number, from `tandem invoices --faulty`
        number: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Show the invoice of a tenant's running month so far
    #[command(after_help = "Example:\n  tandem invoice preview acme")]
    Preview {
        /// The tenant's name
        tenant: String,
        /// Write the PDF to this file
        #[arg(long, value_name = "FILE")]
        pdf: Option<PathBuf>,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum ExplainCommand {
    /// Show each routing and rating step for a call from an extension
    #[command(after_help = "Example:\n  tandem explain call --tenant acme --from 101 --to 02079460123")]
    Call {
        /// The caller's tenant
        #[arg(long)]
        tenant: String,
        /// The calling extension. For a call to a DID, also an outside number or `anonymous`
        #[arg(long)]
        from: String,
        /// The number as dialled
        #[arg(long)]
        to: String,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum BlocksCommand {
    /// List blocked extensions and the reason for each block
    #[command(after_help = "Example:\n  tandem blocks list --tenant acme")]
    List {
        /// Show only this tenant's extensions
        #[arg(long)]
        tenant: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Allow an extension to make outbound calls again. If its password was stolen, change that first
    #[command(after_help = "Example:\n  tandem blocks lift acme 101")]
    Lift {
        /// The extension's tenant
        tenant: String,
        /// The extension's number
        extension: String,
        #[command(flatten)]
        remote: Remote,
    },
}

fn credited_line(text: &str) -> Result<CreditedLineBody, String> {
    let (line, amount) = text.split_once('=').map_or((text, None), |(line, amount)| (line, Some(amount)));
    let line = line.parse().map_err(|_| "expected a line's number, such as 2 or 2=5.00")?;
    Ok(CreditedLineBody {
        line,
        amount: amount.map(str::parse::<Money>).transpose().map_err(|why| why.to_string())?,
    })
}
