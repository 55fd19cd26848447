//! The arguments of the commands that change many customers at once.

use std::str::FromStr;

use clap::{Args, Subcommand};
use serde::de::DeserializeOwned;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bulk::{LimitName, SpendLimitName};

use super::Remote;

#[derive(Debug, Subcommand)]
pub(crate) enum BulkCommand {
    /// Change the plans, rate deck or limits of many customers, at once or from a day on, and mail each a notice
    #[command(
        after_help = "Example:\n  tandem customer change acme globex --plan office --start 2028-04-01 --dry-run"
    )]
    Change(Box<CustomerChangeArgs>),
    /// List the changes of many customers, or show one with its customers
    #[command(after_help = "Example:\n  tandem customer changes")]
    Changes {
        /// The ID, as the list shows it
        id: Option<u64>,
        #[command(flatten)]
        remote: Remote,
    },
    /// Cancel a change of many customers before its start, or revert it afterwards
    #[command(after_help = "Example:\n  tandem customer undo-change 1798313115123")]
    UndoChange {
        /// The ID, as the list shows it
        id: u64,
        #[command(flatten)]
        remote: Remote,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CustomerChangeArgs {
    /// The customers' names
    #[arg(required = true, value_name = "TENANT")]
    pub(crate) tenants: Vec<String>,
    /// A new plan; may be repeated. The new plans replace all others, unless you give --replaces or --keep-plans
    #[arg(long, value_name = "NAME")]
    pub(crate) plan: Vec<String>,
    /// A plan that ends; may be repeated. A customer with none of these keeps its plans
    #[arg(long, value_name = "NAME")]
    pub(crate) replaces: Vec<String>,
    /// Add the new plans to those that each customer has
    #[arg(long, requires = "plan", conflicts_with = "replaces")]
    pub(crate) keep_plans: bool,
    /// The new rate deck for outbound calls
    #[arg(long, value_name = "NAME")]
    pub(crate) rate_deck: Option<String>,
    /// Set calls, calls_per_second, registrations, storage_mb or sms_per_day; may be repeated. `none` removes the limit
    #[arg(long, value_name = "NAME=NUMBER", value_parser = limit::<LimitName, u32>)]
    pub(crate) limit: Vec<(LimitName, Option<u32>)>,
    /// Set the spend limit daily, monthly or extension_daily; may be repeated. `none` removes the limit
    #[arg(long, value_name = "NAME=AMOUNT", value_parser = limit::<SpendLimitName, Money>)]
    pub(crate) spend_limit: Vec<(SpendLimitName, Option<Money>)>,
    /// The new credit limit
    #[arg(long, value_name = "AMOUNT")]
    pub(crate) credit_limit: Option<Money>,
    /// The first day, in each customer's time zone. Without it, the change applies at once
    #[arg(long, value_name = "DATE")]
    pub(crate) start: Option<Day>,
    /// A paragraph for the notice
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    pub(crate) message: String,
    /// Send no notice
    #[arg(long, conflicts_with = "message")]
    pub(crate) no_notice: bool,
    /// Only show the effect
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

/// Reads `NAME=VALUE`.
fn limit<N: DeserializeOwned, V: FromStr>(text: &str) -> Result<(N, Option<V>), String> {
    let (name, value) = text.split_once('=').ok_or("expected a name, `=` and a value")?;
    let name = serde_json::from_value(name.into()).map_err(|error| error.to_string())?;
    match value {
        "none" => Ok((name, None)),
        _ => Ok((name, Some(value.parse().map_err(|_| format!("{value} is neither a number nor `none`"))?))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_a_known_name_with_a_number_or_none() {
        let read = limit::<LimitName, u32>;
        assert_eq!(read("calls=30"), Ok((LimitName::Calls, Some(30))));
        assert_eq!(read("storage_mb=none"), Ok((LimitName::StorageMb, None)));
        assert!(["calls", "cals=3", "calls=many"].into_iter().all(|text| read(text).is_err()));
    }
}
