//! The commands for mandates and collection files.

use clap::{Args, Subcommand};

use super::Remote;
use super::commerce::{OfTenant, OneRecord};

#[derive(Debug, Subcommand)]
pub(crate) enum DebitsCommand {
    /// List the customers' mandates
    #[command(after_help = "Example:\n  tandem debits mandates")]
    Mandates(Remote),
    /// Create a page at the gateway on which a customer gives a mandate, and print its link
    #[command(after_help = "Example:\n  tandem debits link acme")]
    Link(OfTenant),
    /// Enter a SEPA mandate that a customer has signed
    #[command(
        after_help = "Example:\n  tandem debits enter-mandate acme --reference ACME-1 --holder 'Acme GmbH' \
        --iban DE89370400440532013000 --signed 2027-01-08"
    )]
    EnterMandate(MandateArgs),
    /// End a customer's mandate. A debit that is submitted already goes on
    #[command(after_help = "Example:\n  tandem debits end-mandate acme")]
    EndMandate(OfTenant),
    /// Put the invoices that are due into a collection file, and send the customers their notices
    #[command(after_help = "Example:\n  tandem debits collect --dry-run")]
    Collect(CollectArgs),
    /// List the collection files, newest first
    #[command(after_help = "Example:\n  tandem debits collections")]
    Collections(Remote),
    /// Write a collection's pain.008 file to standard output. It is the same file each time
    #[command(after_help = "Example:\n  tandem debits file 1798313115125 > collection.xml")]
    File(OneCollection),
    /// Book a collection's debits without a bank statement
    #[command(after_help = "Example:\n  tandem debits confirm 1798313115125")]
    Confirm(OneCollection),
    /// Cancel a collection that the bank has not got, or has rejected
    #[command(after_help = "Example:\n  tandem debits cancel 1798313115125")]
    Cancel(OneCollection),
    /// Enter that the bank has returned a debit of a collection file
    #[command(
        after_help = "Example:\n  tandem debits return acme 1798313115126 --reason 'insufficient funds'"
    )]
    Return {
        #[command(flatten)]
        payment: OneRecord,
        /// The bank's reason, which the customer sees
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Undo a return that was entered by mistake
    #[command(after_help = "Example:\n  tandem debits undo-return acme 1798313115126")]
    UndoReturn(OneRecord),
}

#[derive(Debug, Args)]
pub(crate) struct MandateArgs {
    #[command(flatten)]
    pub(crate) of: OfTenant,
    /// The reference on the mandate
    #[arg(long, value_name = "TEXT")]
    pub(crate) reference: String,
    /// The account's holder
    #[arg(long, value_name = "NAME")]
    pub(crate) holder: String,
    /// The account that is debited. One outside the EEA also needs an address, which the console and the API take
    #[arg(long)]
    pub(crate) iban: String,
    /// The account's bank
    #[arg(long)]
    pub(crate) bic: Option<String>,
    /// The day of the signature, such as 2027-01-08
    #[arg(long, value_name = "DATE")]
    pub(crate) signed: String,
}

#[derive(Debug, Args)]
pub(crate) struct CollectArgs {
    /// The issuer, if several of yours have `sepa`
    #[arg(long, value_name = "NAME")]
    pub(crate) issuer: Option<String>,
    /// The collection date. Default: the first that the notice period allows
    #[arg(long, value_name = "DATE")]
    pub(crate) date: Option<String>,
    /// Also collect the invoices whose earlier debit has come back
    #[arg(long)]
    pub(crate) retry: bool,
    /// Show the debits, and record nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct OneCollection {
    /// The ID, from `tandem debits collections`
    pub(crate) id: u64,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
