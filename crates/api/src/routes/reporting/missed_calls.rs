//! The report of missed calls, by dialled number and hour of the day.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_cluster::archive::{Archive, CallOutcome, Candidates, History, HistoryQuery};
use tandem_state::bounds::DAY_MS;
use tandem_state::{CallDirection, ClusterTime, State, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::cdrs::parse_time;
use super::reports::time_zone;
use crate::freshness::ReadConsistency;
use crate::lists::{Listed, Listing};
use crate::page::List;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::{Shared, blocking};
use crate::session::Session;
use crate::views::MissedCallsView;

/// The length of a period without `since`.
const PERIOD_MS: u64 = 30 * DAY_MS;
/// The most unanswered calls that one report reads.
const CALLS_MAX: usize = 50_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(missed_calls), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
}

/// The grouping of a report's rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum MissedBy {
    #[default]
    NumberAndHour,
    Number,
    Hour,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct MissedQuery {
    /// The grouping of the rows. The default is `number_and_hour`.
    #[param(inline)]
    by: Option<MissedBy>,
    /// Only calls that started at or after this time (RFC 3339). The default is 30 days before `until`.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
    /// The IANA time zone of the hours. The default is the tenant's.
    timezone: Option<String>,
}

/// Get a report of missed calls
///
/// Counts the inbound calls that nobody answered, by dialled number and hour of the day. Each call counts once, however
/// many phones it rang. Numbers and hours without such calls have no row.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reports/missed-calls", tag = "reports",
    params(("tenant" = String, Path), MissedQuery, ReadConsistency),
    responses((status = 200, body = List<MissedCallsView>)))]
pub(crate) async fn missed_calls(
    api: Shared,
    session: Session,
    list: Listing,
    Path(tenant): Path<String>,
    Query(query): Query<MissedQuery>,
) -> Listed {
    let (tenant, config) = session.tenant(&tenant)?;
    let zone = match query.timezone.as_deref() {
        Some(name) => time_zone(Some(name))?,
        None => TimeZone::get(&config.timezone).unwrap_or(TimeZone::UTC),
    };
    let until = parse_time("until", query.until.as_deref())?;
    let earliest = ClusterTime(until.unwrap_or(session.view.time).0.saturating_sub(PERIOD_MS));
    let period = parse_time("since", query.since.as_deref())?.unwrap_or(earliest)
        ..until.unwrap_or(ClusterTime(u64::MAX));
    if period.end < period.start {
        return Err(Problem::bad_parameter("until", "until must not be before since"));
    }
    let report = Report { tenant, period, by: query.by.unwrap_or_default(), zone };
    let (archive, view) = (api.cluster.archive(), session.view.clone());
    list.whole(blocking(move || report.rows(&archive, &view)).await??).await
}

struct Report {
    tenant: TenantId,
    period: Range<ClusterTime>,
    by: MissedBy,
    zone: TimeZone,
}

impl Report {
    fn rows(&self, archive: &Archive, view: &State) -> Result<Vec<MissedCallsView>, Problem> {
        let query = HistoryQuery {
            tenant: self.tenant,
            period: self.period.clone(),
            candidates: Candidates::UnansweredInbound,
            cursor: None,
            reads_min: CALLS_MAX,
            budget: Duration::ZERO,
        };
        let history = History::new(view, self.tenant);
        let mut counts = BTreeMap::<(Option<String>, Option<u8>), (u64, u64)>::new();
        let reader = archive.history()?;
        if !reader.has_all_since(self.period.start) {
            return Err(crate::lists::not_indexed());
        }
        let rest = reader.walk(&query, &mut |cdrs| {
            let call = history.interaction(cdrs).filter(|call| {
                let is_missed = matches!(call.outcome, CallOutcome::Missed | CallOutcome::Voicemail);
                is_missed && call.direction == CallDirection::Inbound && self.period.contains(&call.start)
            });
            if let Some(call) = call {
                let number = (self.by != MissedBy::Hour).then_some(call.dialled.number);
                let hour = self.hour_of(call.start).filter(|_| self.by != MissedBy::Number);
                let (missed, voicemail) = counts.entry((number, hour)).or_default();
                *if call.outcome == CallOutcome::Missed { missed } else { voicemail } += 1;
            }
            Ok(true)
        })?;
        if rest.is_some() {
            let why =
                format!("more than {CALLS_MAX} calls were not answered in this period; choose a shorter one");
            return Err(Problem::bad_parameter("since", why));
        }
        let row = |((number, hour), (missed, voicemail))| MissedCallsView { number, hour, missed, voicemail };
        Ok(counts.into_iter().map(row).collect())
    }

    fn hour_of(&self, time: ClusterTime) -> Option<u8> {
        let stamp = Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?;
        self.zone.to_datetime(stamp).hour().try_into().ok()
    }
}
