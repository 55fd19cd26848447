//! The options of `tandem history`.

use clap::Args;

use super::Remote;

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    /// Show the timeline of the call with this interaction ID, instead of the list
    #[arg(conflicts_with_all = ["since", "until", "direction", "outcome", "extension", "number", "not_called_back"])]
    pub(crate) id: Option<String>,
    /// The tenant
    #[arg(long)]
    pub(crate) tenant: String,
    /// Show calls that started at or after this time: an RFC 3339 time, a date (UTC), or a duration before now, such as
    /// 90m, 24h or 7d
    #[arg(long, value_name = "TIME")]
    pub(crate) since: Option<String>,
    /// Show calls that started before this time; same formats as --since
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Show calls in this direction
    #[arg(long, value_parser = ["internal", "inbound", "outbound"])]
    pub(crate) direction: Option<String>,
    /// Show calls with one of these comma-separated outcomes
    #[arg(long, value_delimiter = ',', value_parser = ["answered", "missed", "voicemail", "failed"])]
    pub(crate) outcome: Vec<String>,
    /// Show calls that this extension placed, or that rang it
    #[arg(long)]
    pub(crate) extension: Option<String>,
    /// Show calls with this number as a party or as the dialled number
    #[arg(long)]
    pub(crate) number: Option<String>,
    /// Show the unanswered inbound calls that nobody has called back
    #[arg(long)]
    pub(crate) not_called_back: bool,
    /// The maximum number of calls
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<usize>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
