//! The options of `tandem quality`.

use clap::Args;

use super::Remote;

#[derive(Debug, Args)]
pub(crate) struct QualityArgs {
    /// The grouping of the rows; only operators can group by carrier
    #[arg(long, default_value = "model", value_parser = ["model", "firmware", "site", "carrier"])]
    pub(crate) by: String,
    /// Count only this tenant's calls
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// Count calls that started at or after this time: an RFC 3339 time, a date (UTC), or a duration before now
    #[arg(long, value_name = "TIME", default_value = "7d")]
    pub(crate) since: String,
    /// Count calls that started before this time
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<String>,
    /// Write CSV with all fields, instead of --output
    #[arg(long)]
    pub(crate) csv: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
