//! The options of `tandem trunks reconcile` and `tandem trunks test`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum TrunksCommand {
    /// Compare a carrier's CDR file with the trunk's calls
    #[command(
        after_help = "Example:\n  tandem trunks reconcile carrier-a november.csv --timezone Europe/London"
    )]
    Reconcile(Box<ReconcileArgs>),
    /// Place real calls through a trunk to a DID of this cluster, and grade the carrier. Exits with 1 if a check fails
    #[command(after_help = "Example:\n  tandem trunks test carrier-a --did +442079460199")]
    Test(Box<TestArgs>),
}

#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// The trunk's name
    pub(crate) trunk: String,
    /// A DID of this cluster, in E.164. Its other calls reach their usual destination
    #[arg(long, value_name = "NUMBER")]
    pub(crate) did: String,
    /// The number to dial, if another one leads to the DID
    #[arg(long, value_name = "NUMBER")]
    pub(crate) via: Option<String>,
    /// Skip the checks that take over 20 s
    #[arg(long)]
    pub(crate) quick: bool,
    /// Print each SIP message of a failed check in full
    #[arg(long)]
    pub(crate) full: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct ReconcileArgs {
    /// The trunk's name
    pub(crate) trunk: String,
    /// The carrier's CDRs as CSV, XLSX or ZIP
    pub(crate) file: PathBuf,
    /// Map a field to a column's header or number, or set an option. Fields: to, start, date, end, zone, seconds,
    /// minutes, milliseconds, price, currency, status, direction, call_id, ignore. Options: country, strip, unit,
    /// decimal, dates, answered, unanswered, inbound, outbound, skip, sheet, file, encoding
    #[arg(long, value_name = "FIELD=HEADER")]
    pub(crate) map: Vec<String>,
    /// Remember the mapping for the trunk's later files; without --map, forget it
    #[arg(long)]
    pub(crate) save_map: bool,
    /// The IANA time zone of the file's times that have no offset
    #[arg(long, value_name = "ZONE", default_value = "UTC")]
    pub(crate) timezone: String,
    /// The calls that the file covers
    #[arg(long, value_parser = ["outbound", "inbound", "both"], default_value = "outbound")]
    pub(crate) direction: String,
    /// The start of the bill's period: an RFC 3339 time or a date (UTC). If omitted, the file's first call
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// The end of the bill's period; same formats as --since. If omitted, the file's last call
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// The seconds by which a call may differ
    #[arg(long, value_name = "SECONDS", default_value_t = 1)]
    pub(crate) tolerance: u32,
    /// The most differences to list, up to 100000. The default is 50 in a table, and otherwise 100000
    #[arg(long, value_name = "COUNT")]
    pub(crate) limit: Option<usize>,
    /// Leave out this many differences at the start of the list
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    pub(crate) skip: usize,
    /// Print only the differences, as CSV
    #[arg(long, conflicts_with = "output")]
    pub(crate) csv: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
