//! The options of `tandem cdrs`.

use clap::{Args, ValueEnum};

use super::Remote;

#[derive(Debug, Args)]
pub(crate) struct CdrsArgs {
    /// Show only this tenant's CDRs
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Show calls that started at or after this time: an RFC 3339 time, a date (UTC), or a duration before now, such as
    /// 90m, 24h or 7d
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Show calls that started before this time; same formats as --since
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Show calls from or to this extension or phone number
    #[arg(long)]
    pub(crate) number: Option<String>,
    /// Show calls that this trunk carried
    #[arg(long, value_name = "NAME")]
    pub(crate) trunk: Option<String>,
    /// Show calls with this account code
    #[arg(long, value_name = "CODE")]
    pub(crate) account_code: Option<String>,
    /// Show calls with this status
    #[arg(long, value_parser = ["answered", "not_answered"])]
    pub(crate) status: Option<String>,
    /// Show calls with this hangup cause, such as busy
    #[arg(long)]
    pub(crate) cause: Option<String>,
    /// Show calls with a media fault, and describe each fault. A code such as no_rtp selects one kind
    #[arg(long, value_name = "CODE", num_args = 0..=1, default_missing_value = "any")]
    pub(crate) fault: Option<String>,
    /// Write CSV with these comma-separated CDR fields, such as start,to,sip_code,pdd_ms,cost,carrier_cost
    #[arg(long, value_name = "FIELDS", value_delimiter = ',')]
    pub(crate) columns: Vec<String>,
    /// The maximum number of CDRs
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<usize>,
    /// Use a fixed export layout instead of --output. `classic` is tab-separated, with times in the tenant's time zone
    #[arg(long, value_enum)]
    pub(crate) layout: Option<Layout>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Layout {
    Classic,
    Json,
    Csv,
}
