//! `tandem cdrs`.

use std::collections::BTreeMap;

use anyhow::Context;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use serde_json::Value;
use tandem_api::List;
use tandem_billing::cdr::{CdrView, classic, csv};

use crate::cli::{CdrsArgs, Format, Layout};
use crate::client::{Client, segment};
use crate::failure::usage;
use crate::output::{print, show, table};

pub(super) async fn list(client: Client, args: &CdrsArgs) -> anyhow::Result<()> {
    let (since, until) =
        (parse_time(args.since.as_deref(), "--since")?, parse_time(args.until.as_deref(), "--until")?);
    if !args.columns.is_empty() && matches!(args.layout, Some(Layout::Classic | Layout::Json)) {
        return Err(usage("--columns works only with CSV", "omit --layout, or give --layout csv"));
    }
    // The server checks the names of the columns.
    let columns = Some(args.columns.join(",")).filter(|names| !names.is_empty());
    let given = [
        ("since", since.as_deref()),
        ("until", until.as_deref()),
        ("number", args.number.as_deref()),
        ("trunk", args.trunk.as_deref()),
        ("account_code", args.account_code.as_deref()),
        ("status", args.status.as_deref()),
        ("cause", args.cause.as_deref()),
        ("fault", args.fault.as_deref()),
        ("columns", columns.as_deref()),
    ];
    let query: Vec<(&str, &str)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let path = super::scoped(args.tenant.as_deref(), "cdrs");
    let cdrs: List<CdrView> = client.list(&path, &query, args.limit.unwrap_or(usize::MAX)).await?;
    match args.layout {
        _ if columns.is_some() => print(&csv::with_columns(&cdrs.items, &args.columns)?),
        Some(Layout::Classic) => print(&classic::layout(&cdrs.items, &zones(&client, &cdrs.items).await?)),
        Some(Layout::Csv) => print(&csv::layout(&cdrs.items)?),
        Some(Layout::Json) => show(Format::Json, &cdrs, |_| String::new()),
        None if args.fault.is_some() => show(args.remote.format(), &cdrs, |cdrs| faults(&cdrs.items)),
        None => show(args.remote.format(), &cdrs, |cdrs| overview(&cdrs.items)),
    }
}

/// The time zones of the CDRs' tenants. CDRs of deleted tenants are shown in UTC.
async fn zones(client: &Client, cdrs: &[CdrView]) -> anyhow::Result<BTreeMap<String, TimeZone>> {
    let mut zones = BTreeMap::new();
    for cdr in cdrs {
        if cdr.tenant.starts_with('#') || zones.contains_key(&cdr.tenant) {
            continue;
        }
        let tenant: Value = client.get(&format!("/v1/tenants/{}", segment(&cdr.tenant)), &[]).await?;
        let zone = tenant.get("timezone").and_then(Value::as_str).unwrap_or("UTC");
        let zone = TimeZone::get(zone).with_context(|| format!("tenant {}", cdr.tenant))?;
        zones.insert(cdr.tenant.clone(), zone);
    }
    Ok(zones)
}

fn overview(cdrs: &[CdrView]) -> String {
    let rows = cdrs.iter().cloned().map(|cdr| {
        let seconds = cdr.duration_s.to_string();
        [
            cdr.start,
            cdr.tenant,
            cdr.from,
            cdr.to,
            seconds,
            cdr.billed_s.to_string(),
            cdr.status,
            cdr.cause,
            cdr.trunk,
            cdr.node,
            cdr.fault.unwrap_or_default(),
        ]
    });
    let header =
        ["START", "TENANT", "FROM", "TO", "SECONDS", "BILLED", "STATUS", "CAUSE", "TRUNK", "NODE", "FAULT"];
    table(header, rows)
}

/// One row for each media fault.
fn faults(cdrs: &[CdrView]) -> String {
    let rows = cdrs.iter().flat_map(|cdr| {
        cdr.faults.iter().map(move |fault| {
            [&cdr.start, &cdr.tenant, &cdr.from, &cdr.to, &fault.code, &fault.description].map(String::clone)
        })
    });
    table(["START", "TENANT", "FROM", "TO", "FAULT", "DESCRIPTION"], rows)
}

/// Converts an RFC 3339 time, a date (midnight UTC) or a duration before now into a timestamp for the API.
pub(super) fn parse_time(text: Option<&str>, option: &str) -> anyhow::Result<Option<String>> {
    let Some(text) = text else { return Ok(None) };
    let date = || text.parse::<Date>().ok()?.to_zoned(TimeZone::UTC).ok().map(|start| start.timestamp());
    let back = || text.parse::<Span>().ok().and_then(ago);
    match text.parse::<Timestamp>().ok().or_else(date).or_else(back) {
        Some(time) => Ok(Some(time.to_string())),
        None => Err(usage(
            format!("{option}: not a time: {text:?}"),
            "give 2026-11-22T13:00:00Z, a date such as 2026-11-22, or a duration such as 90m, 24h, 7d",
        )),
    }
}

fn ago(span: Span) -> Option<Timestamp> {
    Timestamp::now().to_zoned(TimeZone::UTC).checked_sub(span.abs()).ok().map(|time| time.timestamp())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_a_timestamp_a_date_or_a_duration_before_now() {
        let of = |text| parse_time(Some(text), "--since").ok().flatten();
        assert_eq!(of("2026-11-22T13:00:00+01:00").unwrap(), "2026-11-22T12:00:00Z");
        assert_eq!(of("2026-11-22").unwrap(), "2026-11-22T00:00:00Z");
        assert!(of("7d").unwrap() < of("90m").unwrap());
        assert_eq!(of("soon"), None);
    }
}
