//! The commands for an accountant: the journal, the reports on money, and bank statements.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use tandem_state::billing::money::Money;

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum AccountingCommand {
    /// Close the books before a date, for good. A later entry counts on the first open day
    #[command(after_help = "Example:\n  tandem accounting close --issuer tandem-ltd --until 2027-02-01")]
    Close {
        /// The issuer whose books are closed. Default: all of your own books
        #[arg(long, value_name = "NAME")]
        issuer: Option<String>,
        /// The first date that stays open
        #[arg(long, value_name = "DATE")]
        until: String,
        /// List what is unsettled, and close nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// List the dates before which the books are closed
    #[command(after_help = "Example:\n  tandem accounting closed")]
    Closed(Remote),
    /// Print a period's ledger entries of all tenants as double-entry transactions
    #[command(
        after_help = "Example:\n  tandem accounting journal --since 2027-01-01 --until 2027-02-01 --layout ledger"
    )]
    Journal {
        #[command(flatten)]
        period: PeriodArgs,
        /// Write a file instead of --output. `ledger` is the plain text that hledger reads
        #[arg(long, value_parser = ["csv", "ledger"])]
        layout: Option<String>,
        /// One transaction for each document and payment, in cents
        #[arg(long)]
        summary: bool,
        #[command(flatten)]
        books: BooksArgs,
    },
    /// List the bank accounts, with their balances in the books and on their statements
    #[command(after_help = "Example:\n  tandem accounting banks")]
    Banks(Remote),
    /// Enter a bank account's balance that no imported file has, or correct or remove a wrong one
    #[command(after_help = "Example:\n  tandem accounting bank-balance main 2027-01-31 1520.00")]
    BankBalance {
        /// The account's name, from `tandem accounting banks`
        account: String,
        /// The day at whose end the bank had this balance
        date: String,
        /// The balance. It is negative for an overdraft
        #[arg(allow_negative_numbers = true, required_unless_present = "remove")]
        balance: Option<Money>,
        /// Remove the day's balance
        #[arg(long, conflicts_with = "balance")]
        remove: bool,
        /// The currency, if the account has several
        #[arg(long, value_name = "CODE")]
        currency: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// List the balances at a closing date
    #[command(after_help = "Example:\n  tandem accounting balances --until 2027-02-01")]
    Balances {
        #[command(flatten)]
        end: EndArgs,
        #[command(flatten)]
        books: BooksArgs,
    },
    /// List what each tenant owes, by the time since it was due
    #[command(after_help = "Example:\n  tandem accounting receivables --until 2027-02-01")]
    Receivables {
        #[command(flatten)]
        end: EndArgs,
        #[command(flatten)]
        books: BooksArgs,
    },
    /// Show the customers and their monthly fees at the end of each month, with the new and the lost ones
    #[command(after_help = "Example:\n  tandem accounting revenue")]
    Revenue(Remote),
    /// List the customers that have left, by month
    #[command(after_help = "Example:\n  tandem accounting lost-customers")]
    LostCustomers(Remote),
    /// Show each customer's margin in a month, with its fees and the cost of its numbers
    #[command(after_help = "Example:\n  tandem accounting margins --month 2027-01")]
    Margins {
        /// The month. Default: the running one
        #[arg(long, value_name = "YYYY-MM")]
        month: Option<String>,
        /// The IANA time zone in which calls and sales are dated. Default: UTC
        #[arg(long, value_name = "ZONE")]
        timezone: Option<String>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Sum the taxes and surcharges of the invoices that are dated in a period
    #[command(after_help = "Example:\n  tandem accounting tax --since 2027-01-01 --until 2027-04-01")]
    Tax {
        #[command(flatten)]
        period: PeriodArgs,
        /// Add the revenue of interstate, intrastate and international calls
        #[arg(long)]
        jurisdictions: bool,
        /// Split each row by the buyer's country
        #[arg(long)]
        by_country: bool,
        #[command(flatten)]
        books: BooksArgs,
    },
}

#[derive(Debug, Args)]
pub(crate) struct PeriodArgs {
    /// The period's first date, or an RFC 3339 time
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    #[command(flatten)]
    pub(crate) end: EndArgs,
}

#[derive(Debug, Args)]
pub(crate) struct EndArgs {
    /// The first date that does not count, or an RFC 3339 time. Default: now
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// The IANA time zone in which charges are dated. Default: each tenant's
    #[arg(long, value_name = "ZONE")]
    pub(crate) timezone: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct BooksArgs {
    /// Only this tenant
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Only this reseller's customers
    #[arg(long, value_name = "NAME")]
    pub(crate) reseller: Option<String>,
    /// Only your own customers, without those of resellers
    #[arg(long, conflicts_with = "reseller")]
    pub(crate) own: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// The subcommands of `tandem payments` for bank statements.
#[derive(Debug, Subcommand)]
pub(crate) enum BankCommand {
    /// Import a bank statement, and book the transfers that match invoices. Transfers of earlier imports are skipped
    #[command(after_help = "Example:\n  tandem payments import statement.xml --dry-run")]
    Import(StatementArgs),
    /// List the imported transfers that wait to be assigned
    #[command(after_help = "Example:\n  tandem payments unassigned")]
    Unassigned {
        /// List the outgoing lines that may be refunds or returns
        #[arg(long)]
        outgoing: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// List the lines of the imported statements, newest first
    #[command(after_help = "Example:\n  tandem payments lines --outgoing")]
    Lines {
        /// List the outgoing lines, in place of the incoming ones
        #[arg(long)]
        outgoing: bool,
        /// The most lines to list
        #[arg(long, value_name = "N", default_value_t = 100)]
        limit: usize,
        #[command(flatten)]
        remote: Remote,
    },
    /// Book an imported transfer for a tenant
    #[command(after_help = "Example:\n  tandem payments assign 2027-01-15-3 acme --invoice 17")]
    Assign {
        /// The transfer's ID, from `tandem payments unassigned`
        id: String,
        /// The tenant that is credited
        tenant: String,
        /// The invoice that is paid first. Otherwise the oldest unpaid invoice is
        #[arg(long, value_name = "NUMBER")]
        invoice: Option<String>,
        /// Book a new payment, although one like it was entered by hand
        #[arg(long)]
        new_payment: bool,
        #[command(flatten)]
        remote: Remote,
    },
    /// Undo an assignment or a classification. The bank's account does not change
    #[command(after_help = "Example:\n  tandem payments unassign 2027-01-15-3")]
    Unassign {
        /// The line's ID, from `tandem payments lines`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
    /// Say what a line is that becomes no payment
    #[command(after_help = "Example:\n  tandem payments classify 2027-01-15-3 payout --fee 1.20")]
    Classify {
        /// The line's ID, from `tandem payments lines`
        id: String,
        /// A gateway's payout, a bank's fee, money that was entered by hand, a duplicate line, the credit of a
        /// collection file, or other business
        #[arg(value_parser = ["payout", "fee", "entered", "duplicate", "collection", "other"])]
        purpose: String,
        /// For a payout: the gateway. Default: the one for the line's currency
        #[arg(long, value_name = "NAME")]
        gateway: Option<String>,
        /// For a payout: the fees that the gateway has kept
        #[arg(long, value_name = "AMOUNT")]
        fee: Option<Money>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Note that an imported transfer is not to be booked
    #[command(after_help = "Example:\n  tandem payments ignore 2027-01-15-3")]
    Ignore {
        /// The transfer's ID, from `tandem payments unassigned`
        id: String,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct StatementArgs {
    /// A CAMT.053, OFX, MT940, CSV or XLSX file, or a ZIP archive
    pub(crate) file: PathBuf,
    /// Show what the import would do, and book nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Map a field to a column's header or number, such as text=Memo; can be repeated
    #[arg(long, value_name = "FIELD=COLUMN")]
    pub(crate) map: Vec<String>,
    /// Remember the mapping for later tables with the same header; without --map, forget it
    #[arg(long)]
    pub(crate) save_map: bool,
    /// The currency of a table that states none
    #[arg(long, value_name = "CODE")]
    pub(crate) currency: Option<String>,
    /// The bank account, if the file has no account number and you have several in its currency
    #[arg(long, value_name = "NAME")]
    pub(crate) account: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
