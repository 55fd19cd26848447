//! The arguments of the commands about a customer's contract.

use std::path::PathBuf;

use clap::Subcommand;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;

use super::commerce::OfTenant;

#[derive(Debug, Subcommand)]
pub(crate) enum ContractCommand {
    /// Terminate the customer at the end of a day, with the charge for its minimum term and notice period
    #[command(after_help = "Example:\n  tandem customer give-notice acme --last-day 2028-06-30 --dry-run")]
    GiveNotice {
        #[command(flatten)]
        of: OfTenant,
        /// The last day of service. The default is the first that costs nothing
        #[arg(long, value_name = "DATE")]
        last_day: Option<Day>,
        /// The charge for ending early: the quoted one, or another. It is required unless the quote is zero
        #[arg(long, value_name = "AMOUNT")]
        charge: Option<Money>,
        /// The reason, which the customer's admins can read
        #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
        reason: String,
        /// Only show the quote
        #[arg(long)]
        dry_run: bool,
    },
    /// Withdraw the notice, so that the service goes on
    #[command(after_help = "Example:\n  tandem customer withdraw-notice acme")]
    WithdrawNotice(OfTenant),
    /// Show the statement of account: invoices, credit notes and payments
    #[command(
        after_help = "Example:\n  tandem customer statement acme --first-day 2028-01-01 --pdf acme.pdf"
    )]
    Statement {
        #[command(flatten)]
        of: OfTenant,
        /// The first day. The default is the first of the month that is three months before the last day
        #[arg(long, value_name = "DATE")]
        first_day: Option<Day>,
        /// The last day. The default is today
        #[arg(long, value_name = "DATE")]
        last_day: Option<Day>,
        /// Write the PDF to this file
        #[arg(long, value_name = "FILE")]
        pdf: Option<PathBuf>,
    },
}
