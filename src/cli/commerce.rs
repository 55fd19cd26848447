//! The commerce commands: numbers, orders, port orders, payments and a customer's standing.

use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand};
use tandem_state::billing::money::Money;
use tandem_state::config::NumberTarget;

use super::Remote;
use super::accounting::{AccountingCommand, BankCommand};
use super::debits::DebitsCommand;

#[derive(Debug, Subcommand)]
pub(crate) enum CommerceCommand {
    /// List the number inventory, or search for and release numbers
    #[command(subcommand, after_help = "Example:\n  tandem numbers list --state aging")]
    Numbers(NumbersCommand),
    /// Place, list, ship and cancel orders
    #[command(
        subcommand,
        after_help = "Example:\n  tandem orders place acme --number +442079460100 --extension 101"
    )]
    Orders(OrdersCommand),
    /// Port numbers in and out
    #[command(subcommand, after_help = "Example:\n  tandem ports list")]
    Ports(PortsCommand),
    /// List, request, enter and refund payments, and import bank statements
    #[command(subcommand, after_help = "Example:\n  tandem payments list --tenant acme")]
    Payments(PaymentsCommand),
    /// Keep direct debit mandates, and collect invoices by SEPA file
    #[command(subcommand, after_help = "Example:\n  tandem debits collect --dry-run")]
    Debits(DebitsCommand),
    /// Close a period: the journal, balances, aged receivables and tax
    #[command(
        subcommand,
        after_help = "Example:\n  tandem accounting tax --since 2027-01-01 --until 2027-04-01"
    )]
    Accounting(AccountingCommand),
    /// Show or change a customer's standing, or change many customers at once
    #[command(subcommand, after_help = "Example:\n  tandem customer suspend acme --reason 'fraud review'")]
    Customer(CustomerCommand),
    /// List unfinished tasks at suppliers, payment gateways, redirect services and mail relays, with their errors
    #[command(after_help = "Example:\n  tandem tasks")]
    Tasks(Remote),
}

#[derive(Debug, Args)]
pub(crate) struct RecordList {
    /// Show only this tenant's records
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// The maximum number of records
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    pub(crate) last: usize,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct OfTenant {
    /// The tenant's name
    pub(crate) tenant: String,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct OneRecord {
    #[command(flatten)]
    pub(crate) of: OfTenant,
    /// The ID, as the list shows it
    pub(crate) id: u64,
}

#[derive(Debug, Subcommand)]
pub(crate) enum NumbersCommand {
    /// List the numbers of the inventory
    #[command(after_help = "Example:\n  tandem numbers list --state available --prefix +4420")]
    List {
        /// Show only numbers in this state
        #[arg(long, value_parser = ["available", "reserved", "in_service", "porting_in", "porting_out", "aging", "ported_out"])]
        state: Option<String>,
        /// Show only numbers that start like this
        #[arg(long)]
        prefix: Option<String>,
        /// The maximum number of numbers
        #[arg(long, value_name = "COUNT", default_value_t = 100)]
        limit: usize,
        #[command(flatten)]
        remote: Remote,
    },
    /// Add a list of DIDs to the inventory, as number ranges. Numbers that a range has already are skipped
    #[command(after_help = "Example:\n  tandem numbers import dids.csv --supplier wholesale --dry-run")]
    Import(NumberImportArgs),
    /// Show the share of the inventory at each supplier, and the cost of idle numbers
    #[command(after_help = "Example:\n  tandem numbers report")]
    Report(Remote),
    /// Search the provider's stock and the suppliers for numbers that a tenant can order
    #[command(after_help = "Example:\n  tandem numbers search acme --prefix +44161")]
    Search {
        #[command(flatten)]
        of: OfTenant,
        /// Show only numbers that start like this
        #[arg(long)]
        prefix: Option<String>,
    },
    /// Give a tenant a block of DIDs with one destination: all of them, or none
    #[command(
        after_help = "Example:\n  tandem numbers assign acme +442079460100 +442079460119 --to extension=900"
    )]
    Assign {
        #[command(flatten)]
        of: OfTenant,
        /// The first number in E.164 form
        first: String,
        /// The last number in E.164 form
        last: String,
        /// The destination: extension, flow, queue, room, mailbox, ring_group or rota, with its number or name
        #[arg(long, value_name = "KIND=NAME", value_parser = destination)]
        to: NumberTarget,
        /// The product whose monthly fee the tenant pays for each number
        #[arg(long, value_name = "NAME")]
        product: Option<String>,
    },
    /// Take a number from its tenant. A number of the inventory then ages
    #[command(after_help = "Example:\n  tandem numbers release acme +442079460100")]
    Release {
        #[command(flatten)]
        of: OfTenant,
        /// The number in E.164 form
        number: String,
    },
    /// Confirm that you have registered a DID's emergency address with its carrier
    #[command(after_help = "Example:\n  tandem numbers confirm-address acme +442079460100")]
    ConfirmAddress {
        #[command(flatten)]
        of: OfTenant,
        /// The DID in E.164 form
        number: String,
        /// The trunk of the carrier that has the address; emergency calls from the DID try it first
        #[arg(long, value_name = "NAME")]
        trunk: Option<String>,
    },
    /// End a number's ageing period now. A supplier's number goes back to the supplier
    #[command(after_help = "Example:\n  tandem numbers end-aging +442079460100")]
    EndAging {
        /// The number in E.164 form
        number: String,
        #[command(flatten)]
        remote: Remote,
    },
}

fn destination(text: &str) -> Result<NumberTarget, String> {
    let (kind, name) =
        text.split_once('=').ok_or("expected a kind, `=` and a name, such as extension=900")?;
    serde_json::from_value(serde_json::json!({kind: name})).map_err(|error| error.to_string())
}

#[derive(Debug, Args)]
pub(crate) struct NumberImportArgs {
    /// The CSV, XLSX or ZIP file, with a number or a block in each row
    pub(crate) file: PathBuf,
    /// The number supplier that hosts the numbers
    #[arg(long, value_name = "NAME", default_value = "")]
    pub(crate) supplier: String,
    /// The currency of monthly costs that state none
    #[arg(long, value_name = "CODE", default_value = "")]
    pub(crate) currency: String,
    /// Map a field to a column's header or number; may be repeated. Fields: number, last, size, country_code, locality,
    /// monthly_cost, currency, ignore. Options: country, unit, skip, sheet, file, encoding
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// Show how the file is understood, without importing
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Subcommand)]
pub(crate) enum OrdersCommand {
    /// List orders, newest first
    #[command(after_help = "Example:\n  tandem orders list --tenant acme")]
    List(RecordList),
    /// Show an order with its items
    #[command(after_help = "Example:\n  tandem orders show acme 1798313115123")]
    Show(OneRecord),
    /// Order numbers, add-ons, handsets or a plan for a tenant
    #[command(
        after_help = "Example:\n  tandem orders place acme --number +442079460100 --product t54w --extension 101\n  \
            tandem orders place acme --product t54w --deliver-to address.yaml"
    )]
    Place(NewOrder),
    /// Cancel a pending order, or take back a completed one and refund its set-up fees
    #[command(after_help = "Example:\n  tandem orders cancel acme 1798313115123")]
    Cancel(OneRecord),
    /// Cancel the downgrade that would start with the tenant's next month
    #[command(after_help = "Example:\n  tandem orders keep-plan acme")]
    KeepPlan(OfTenant),
    /// List the orders whose handsets have not been sent yet
    #[command(after_help = "Example:\n  tandem orders to-ship")]
    ToShip(Remote),
    /// Record that an order's handsets have been sent, and notify the customer
    #[command(
        after_help = "Example:\n  tandem orders ship acme 1798313115123 --courier DHL --tracking-number 0034"
    )]
    Ship {
        #[command(flatten)]
        order: OneRecord,
        /// The parcel service
        #[arg(long, value_name = "NAME")]
        courier: Option<String>,
        /// The courier's number of the parcel
        #[arg(long, value_name = "NUMBER")]
        tracking_number: Option<String>,
        /// The courier's page for the parcel
        #[arg(long, value_name = "URL")]
        tracking_url: Option<String>,
    },
    /// Set the address to which an order's handsets go
    #[command(after_help = "Example:\n  tandem orders deliver-to acme 1798313115123 address.yaml")]
    DeliverTo {
        #[command(flatten)]
        order: OneRecord,
        /// A YAML or JSON file with `name`, `street`, `postcode`, `city` and `country`
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("items").required(true).multiple(true).args(["number", "product", "plan", "file"])))]
pub(crate) struct NewOrder {
    #[command(flatten)]
    pub(crate) of: OfTenant,
    /// A number in E.164 form; can be repeated
    #[arg(long, requires = "extension")]
    pub(crate) number: Vec<String>,
    /// An add-on or a handset; can be repeated
    #[arg(long, value_name = "NAME")]
    pub(crate) product: Vec<String>,
    /// A public plan, which replaces the tenant's other public plan. A cheaper one starts with the next month
    #[arg(long, value_name = "NAME")]
    pub(crate) plan: Option<String>,
    /// The extension that gets the numbers' calls and the handsets
    #[arg(long, value_name = "NUMBER")]
    pub(crate) extension: Option<String>,
    /// A YAML or JSON file with the handsets' delivery address, such as `{name: Acme Ltd, street: 2 Main Street,
    /// postcode: EC1A 1BB, city: London, country: GB}`. `street_2`, `region` and `postcode` are optional, and `country`
    /// is an ISO 3166 code. Default: the postal address of the invoices
    #[arg(long, value_name = "FILE")]
    pub(crate) deliver_to: Option<PathBuf>,
    /// A YAML or JSON file with the body of the API request, for other destinations and for regulatory requirements
    #[arg(long, short, conflicts_with_all = ["number", "product", "plan", "extension", "deliver_to"])]
    pub(crate) file: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PortsCommand {
    /// List port orders, newest first
    #[command(after_help = "Example:\n  tandem ports list --tenant acme")]
    List(RecordList),
    /// Show a port order with the state and FOC date of each number
    #[command(after_help = "Example:\n  tandem ports show acme 1798313115124")]
    Show(OneRecord),
    /// Create a draft from a file
    #[command(after_help = "Example:\n  tandem ports create acme port.yaml")]
    Create {
        #[command(flatten)]
        of: OfTenant,
        /// A YAML or JSON file with the body of the API request: `numbers`, `to` and `holder`
        file: PathBuf,
    },
    /// Add a document to a port order
    #[command(after_help = "Example:\n  tandem ports upload acme 1798313115124 loa signed.pdf")]
    Upload {
        #[command(flatten)]
        port: OneRecord,
        /// The kind of document
        #[arg(value_parser = ["loa", "bill", "other"])]
        kind: String,
        /// A PDF, PNG or JPEG file
        file: PathBuf,
    },
    /// Submit a draft, or submit a corrected port order again
    #[command(after_help = "Example:\n  tandem ports submit acme 1798313115124")]
    Submit(OneRecord),
    /// Add a comment, which the customer and the supplier see
    #[command(
        after_help = "Example:\n  tandem ports comment acme 1798313115124 'The postcode is corrected.'"
    )]
    Comment {
        #[command(flatten)]
        port: OneRecord,
        /// The comment
        text: String,
    },
    /// Record the other carrier's answer
    #[command(
        after_help = "Example:\n  tandem ports progress acme 1798313115124 scheduled --foc 2027-01-12T10:00:00Z"
    )]
    Progress {
        #[command(flatten)]
        port: OneRecord,
        /// The new state
        #[arg(value_parser = ["submitted", "action_required", "scheduled", "completed", "rejected", "cancelled"])]
        state: String,
        /// Change only this number; can be repeated
        #[arg(long)]
        number: Vec<String>,
        /// The confirmed time of the cut-over, in RFC 3339
        #[arg(long, value_name = "TIME")]
        foc: Option<String>,
        /// The reason for an objection or a rejection, which the customer sees
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Cancel the port of the numbers that have not moved yet
    #[command(after_help = "Example:\n  tandem ports cancel acme 1798313115124")]
    Cancel(OneRecord),
}

#[derive(Debug, Subcommand)]
pub(crate) enum PaymentsCommand {
    /// List payments, newest first
    #[command(after_help = "Example:\n  tandem payments list --tenant acme")]
    List(RecordList),
    /// Create a payment page at the gateway, and print its link
    #[command(after_help = "Example:\n  tandem payments link acme 25.00")]
    Link(NewPaymentArgs),
    /// Enter a bank transfer
    #[command(
        after_help = "Example:\n  tandem payments transfer acme 28.45 --invoice 17 --reference 'statement 52/3'"
    )]
    Transfer {
        #[command(flatten)]
        payment: NewPaymentArgs,
        /// The bank's reference. A second transfer with the same reference is refused
        #[arg(long, value_name = "TEXT")]
        reference: String,
        /// The day on which the money arrived, such as 2027-01-14
        #[arg(long, value_name = "DATE")]
        value_date: Option<String>,
    },
    #[command(flatten)]
    Bank(BankCommand),
    /// Give a payment back, wholly or in part
    #[command(
        after_help = "Example:\n  tandem payments refund acme 1798313115125 10.00 --reason 'paid twice'"
    )]
    Refund {
        #[command(flatten)]
        payment: OneRecord,
        /// The amount in the tenant's currency
        amount: Money,
        /// The reason, which is stored with the payment
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct NewPaymentArgs {
    #[command(flatten)]
    pub(crate) of: OfTenant,
    /// The amount in the tenant's currency
    pub(crate) amount: Money,
    /// The invoice that is paid first. Otherwise the oldest unpaid invoice is
    #[arg(long, value_name = "NUMBER")]
    pub(crate) invoice: Option<String>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum CustomerCommand {
    /// Show a customer's standing, dunning step and probation
    #[command(after_help = "Example:\n  tandem customer show acme")]
    Show(OfTenant),
    /// Refuse the customer's outbound calls and orders, except emergency calls
    #[command(after_help = "Example:\n  tandem customer restrict acme --reason 'fraud review'")]
    Restrict(HoldArgs),
    /// Refuse all of the customer's calls and orders, except emergency calls
    #[command(after_help = "Example:\n  tandem customer suspend acme --reason 'fraud review'")]
    Suspend(HoldArgs),
    /// Suspend and freeze the customer, release its numbers, and end its plans and add-ons
    #[command(after_help = "Example:\n  tandem customer terminate acme --reason 'contract ended'")]
    Terminate(HoldArgs),
    #[command(flatten)]
    Contract(super::ContractCommand),
    #[command(flatten)]
    Bulk(super::bulk::BulkCommand),
    /// Lift a restriction, suspension or termination by staff
    #[command(after_help = "Example:\n  tandem customer resume acme")]
    Resume(OfTenant),
    /// Leave the customer's users and tokens only reading and paying. Calls go on
    #[command(after_help = "Example:\n  tandem customer freeze acme --reason 'abuse report'")]
    Freeze(HoldArgs),
    /// Lift a freeze
    #[command(after_help = "Example:\n  tandem customer unfreeze acme")]
    Unfreeze(OfTenant),
    /// Lift the restrictions on a customer that has signed up recently
    #[command(after_help = "Example:\n  tandem customer lift-probation acme")]
    LiftProbation(OfTenant),
    /// Undo the dunning steps, and take none before a date
    #[command(after_help = "Example:\n  tandem customer postpone-dunning acme --until 2027-01-15T00:00:00Z")]
    PostponeDunning {
        #[command(flatten)]
        of: OfTenant,
        /// The end of the postponement, in RFC 3339. Without it, dunning resumes now
        #[arg(long, value_name = "TIME")]
        until: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct HoldArgs {
    #[command(flatten)]
    pub(crate) of: OfTenant,
    /// The reason, which is stored with the standing
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}
