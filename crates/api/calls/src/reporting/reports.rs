//! Traffic reports: ASR, ACD, minutes, revenue, cost and margin, from the archive's rollups.

use std::ops::Range;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, Unit, Zoned, ZonedRound};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::carrier_costs;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time, time_zone};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::TrafficView;
use tandem_api_core::views::reporting::traffic::{Viewer, traffic_views};
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{Dimension, Group};
use tandem_state::{CallDirection, Cdr, ClusterTime, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::cdrs::variant;

type Report = Result<Vec<TrafficView>, Problem>;

/// The most days or hours in one report.
const PERIODS_MAX: usize = 4_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(traffic), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(usage), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Whole);
}

/// The grouping of a report's rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum GroupBy {
    Trunk,
    Tenant,
    #[default]
    Day,
    Hour,
    Destination,
    AccountCode,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReportQuery {
    /// The grouping of the rows. Days and hours without calls have no row. The default is `day`. A report by
    /// `account_code` has only the calls with such a code, and reads every CDR of its period.
    #[param(inline)]
    by: Option<GroupBy>,
    /// Only calls that started at or after this time (RFC 3339). The default is the first call.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
    /// The IANA time zone of days and hours. The default is UTC.
    timezone: Option<String>,
    /// Only the calls of this trunk. Unless `by` is `trunk`, the report reads every CDR of its period.
    trunk: Option<String>,
    /// Only `internal`, `inbound` or `outbound` calls. The report reads every CDR of its period.
    #[param(example = "outbound")]
    direction: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct TenantQuery {
    /// Only this tenant's calls.
    tenant: Option<String>,
}

/// Get a traffic report
///
/// Sums the CDRs of all tenants, or of a reseller's customers. A key has one row for each currency in which its calls
/// were charged.
#[utoipa::path(get, path = "/v1/reports/traffic", tag = "reports", params(ReportQuery, TenantQuery, ReadConsistency),
    responses((status = 200, body = List<TrafficView>)))]
pub(crate) async fn traffic(
    api: Shared,
    session: Session,
    list: Listing,
    Query(query): Query<ReportQuery>,
    Query(only): Query<TenantQuery>,
) -> Listed {
    let only = only.tenant.filter(|name| !name.is_empty()).map(|name| session.tenant(&name)).transpose()?;
    let only = only.map(|(id, _)| vec![id]);
    if session.is_operator() {
        return list.whole(report(&api, &session, Viewer::Operator, only, &query).await?).await;
    }
    let mut customers = only.unwrap_or_else(|| session.view.index().by_name.values().copied().collect());
    customers.retain(|id| session.view.reseller(*id) == Some(session.identity.owner));
    list.whole(report(&api, &session, Viewer::Reseller, Some(customers), &query).await?).await
}

/// Get a tenant's usage report
///
/// Sums the tenant's CDRs. `revenue` is what the tenant was charged, and there is no carrier cost or margin.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reports/traffic", tag = "reports",
    params(("tenant" = String, Path), ReportQuery, ReadConsistency),
    responses((status = 200, body = List<TrafficView>)))]
pub(crate) async fn usage(
    api: Shared,
    session: Session,
    list: Listing,
    Path(tenant): Path<String>,
    Query(query): Query<ReportQuery>,
) -> Listed {
    let (tenant, _) = session.tenant(&tenant)?;
    list.whole(report(&api, &session, Viewer::Tenant, Some(vec![tenant]), &query).await?).await
}

async fn report(
    api: &Api,
    session: &Session,
    viewer: Viewer,
    tenants: Option<Vec<TenantId>>,
    query: &ReportQuery,
) -> Report {
    let (by, zone) = (query.by.unwrap_or_default(), time_zone(query.timezone.as_deref())?);
    let since = parse_time("since", query.since.as_deref())?.unwrap_or_default();
    let until = parse_time("until", query.until.as_deref())?.unwrap_or(ClusterTime(u64::MAX));
    if until < since {
        return Err(Problem::bad_parameter("until", "until must not be before since"));
    }
    let trunk = query.trunk.as_deref().filter(|name| !name.is_empty());
    // The rows by trunk also count the calls that a trunk has refused, so that report is filtered by its keys.
    let carried_by = trunk.filter(|_| by != GroupBy::Trunk).map(str::to_owned);
    let direction = query.direction.clone().filter(|name| !name.is_empty());
    let direction: Option<CallDirection> = direction.map(|name| variant("direction", name)).transpose()?;
    let (api, archive, view) = (Api::clone(api), api.cluster.archive(), session.view.clone());
    let items = blocking(move || {
        let Some(span) = archive.cdr_span()? else { return Ok(Vec::new()) };
        let (labels, periods): (Vec<_>, Vec<_>) =
            by.periods(since.max(span.start)..until.min(span.end), zone)?.into_iter().unzip();
        let stale =
            if viewer == Viewer::Operator { carrier_costs::backdated_periods(&view) } else { Vec::new() };
        let correct = |cdr: &mut Cdr| carrier_costs::correct(&api, &view, cdr);
        let select = |cdr: &mut Cdr| {
            let is_selected = direction.is_none_or(|direction| cdr.direction == direction)
                && carried_by.as_ref().is_none_or(|trunk| cdr.trunk == *trunk);
            if is_selected && !stale.is_empty() {
                correct(cdr);
            }
            is_selected
        };
        let traffic = match direction.is_some() || carried_by.is_some() || by == GroupBy::AccountCode {
            true => archive.selected_traffic(tenants.as_deref(), by.dimension(), &periods, &select)?,
            false => {
                archive.corrected_traffic(tenants.as_deref(), by.dimension(), &periods, &stale, &correct)?
            }
        };
        let name = |label: &String, name: String| match by {
            GroupBy::Day | GroupBy::Hour => label.clone(),
            GroupBy::Tenant => name.parse().map_or(name, |id| view.tenant_name(TenantId(id))),
            GroupBy::Trunk | GroupBy::Destination | GroupBy::AccountCode => name,
        };
        let rows = labels.iter().zip(traffic).flat_map(|(label, traffic)| {
            let named = traffic
                .into_iter()
                .map(|(group, totals)| (Group { name: name(label, group.name), ..group }, totals));
            traffic_views(&view, viewer, named)
        });
        Ok::<_, Problem>(rows.collect())
    });
    let mut rows: Vec<TrafficView> = items.await??;
    rows.retain(|row| by != GroupBy::Trunk || trunk.is_none_or(|trunk| row.key == trunk));
    Ok(rows)
}

impl GroupBy {
    fn dimension(self) -> Dimension {
        match self {
            GroupBy::Trunk => Dimension::Trunk,
            GroupBy::Tenant => Dimension::Tenant,
            GroupBy::Destination => Dimension::Destination,
            GroupBy::AccountCode => Dimension::AccountCode,
            GroupBy::Day | GroupBy::Hour => Dimension::Total,
        }
    }

    /// Splits the report's period into local days or hours, each with its key.
    fn periods(
        self,
        whole: Range<ClusterTime>,
        zone: TimeZone,
    ) -> Result<Vec<(String, Range<ClusterTime>)>, Problem> {
        if !matches!(self, GroupBy::Day | GroupBy::Hour) {
            return Ok(vec![(String::new(), whole)]);
        }
        let too_long =
            || Problem::bad_parameter("since", format!("a report has at most {PERIODS_MAX} days or hours"));
        let (mut periods, mut start) = (Vec::new(), whole.start);
        while start < whole.end {
            let (key, end) =
                self.period_at(start, &zone).filter(|_| periods.len() < PERIODS_MAX).ok_or_else(too_long)?;
            periods.push((key, start..end.min(whole.end)));
            start = end;
        }
        Ok(periods)
    }

    /// The key and the end of the day or hour that contains a time.
    fn period_at(self, time: ClusterTime, zone: &TimeZone) -> Option<(String, ClusterTime)> {
        let local = Zoned::new(Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?, zone.clone());
        let (key, end) = if self == GroupBy::Day {
            (local.date().to_string(), local.tomorrow().ok()?.start_of_day().ok()?)
        } else {
            let hour =
                local.round(ZonedRound::new().smallest(Unit::Hour).mode(jiff::RoundMode::Trunc)).ok()?;
            (hour.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string(), hour.checked_add(1.hour()).ok()?)
        };
        let end = ClusterTime(end.timestamp().as_millisecond().try_into().ok()?);
        (end > time).then_some((key, end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_api_core::time::parse_rfc3339;

    fn split(by: GroupBy, since: &str, until: &str) -> Vec<(String, u64)> {
        let whole = parse_rfc3339(since).unwrap()..parse_rfc3339(until).unwrap();
        let periods = by.periods(whole, TimeZone::get("Europe/Berlin").unwrap()).unwrap();
        periods.into_iter().map(|(key, period)| (key, period.end.since_ms(period.start) / 60_000)).collect()
    }

    #[test]
    fn local_days_and_hours_follow_daylight_saving_time() {
        let days = split(GroupBy::Day, "2026-10-24T21:00:00Z", "2026-10-25T23:30:00Z");
        let expected = [("2026-10-24", 60), ("2026-10-25", 25 * 60), ("2026-10-26", 30)];
        assert_eq!(days, expected.map(|(key, minutes)| (key.to_owned(), minutes)));
        let hours = split(GroupBy::Hour, "2026-10-25T00:15:00Z", "2026-10-25T02:00:00Z");
        let expected = [("2026-10-25T02:00:00+02:00", 45), ("2026-10-25T02:00:00+01:00", 60)];
        assert_eq!(hours, expected.map(|(key, minutes)| (key.to_owned(), minutes)));
    }
}
