//! The reports that count the calls of the call history: the missed ones, and all by their outcome.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time, time_zone};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{CallOutcomesView, MissedCallsView, variant_name};
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{Archive, CallOutcome, Candidates, History, HistoryQuery, Interaction};
use tandem_state::bounds::DAY_MS;
use tandem_state::{CallDirection, ClusterTime, State, TenantId};
use utoipa::{IntoParams, ToSchema};

/// The length of a period without `since`.
const PERIOD_MS: u64 = 30 * DAY_MS;
/// The most calls that one report reads.
const CALLS_MAX: usize = 50_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(missed_calls), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
    table.route(handler!(outcomes), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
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
    let calls = Calls::of(&session, tenant, query.since.as_deref(), query.until.as_deref())?;
    let (archive, view, by) = (api.cluster.archive(), session.view.clone(), query.by.unwrap_or_default());
    list.whole(blocking(move || calls.missed(&archive, &view, by, &zone)).await??).await
}

/// The grouping of the calls by outcome.
#[derive(Debug, Clone, Copy, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum OutcomesBy {
    #[default]
    Direction,
    Number,
    Extension,
}

impl OutcomesBy {
    /// The rows in which a call counts.
    fn keys(self, call: &Interaction, is_extension: impl Fn(&str) -> bool) -> BTreeSet<String> {
        let is_inbound = call.direction == CallDirection::Inbound;
        match self {
            OutcomesBy::Direction => [variant_name(call.direction)].into(),
            OutcomesBy::Number => is_inbound.then(|| call.dialled.number.clone()).into_iter().collect(),
            OutcomesBy::Extension => {
                let rung = call
                    .cdrs
                    .iter()
                    .map(|cdr| &cdr.to.number)
                    .filter(|_| call.outcome != CallOutcome::Answered);
                let all = rung.chain(&call.handled_by).chain((!is_inbound).then_some(&call.from.number));
                all.filter(|number| is_extension(number)).cloned().collect()
            }
        }
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct OutcomesQuery {
    /// The grouping of the rows. The default is `direction`. `number` has the inbound calls by dialled number. With
    /// `extension`, a call counts for its caller and for each extension that answered, or else for each that it rang.
    #[param(inline)]
    by: Option<OutcomesBy>,
    /// Only calls that started at or after this time (RFC 3339). The default is 30 days before `until`.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
}

/// Get a report of calls by outcome
///
/// Counts the calls of the call history by direction and outcome. Each call counts once, however many phones it rang.
/// A direction without calls has no row.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reports/outcomes", tag = "reports",
    params(("tenant" = String, Path), OutcomesQuery, ReadConsistency),
    responses((status = 200, body = List<CallOutcomesView>)))]
pub(crate) async fn outcomes(
    api: Shared,
    session: Session,
    list: Listing,
    Path(tenant): Path<String>,
    Query(query): Query<OutcomesQuery>,
) -> Listed {
    let (tenant, _) = session.tenant(&tenant)?;
    let calls = Calls::of(&session, tenant, query.since.as_deref(), query.until.as_deref())?;
    let (archive, view) = (api.cluster.archive(), session.view.clone());
    list.whole(blocking(move || calls.outcomes(&archive, &view, query.by.unwrap_or_default())).await??).await
}

pub(crate) fn period(
    session: &Session,
    since: Option<&str>,
    until: Option<&str>,
) -> Result<Range<ClusterTime>, Problem> {
    let until = parse_time("until", until)?;
    let earliest = ClusterTime(until.unwrap_or(session.view.time).0.saturating_sub(PERIOD_MS));
    let period = parse_time("since", since)?.unwrap_or(earliest)..until.unwrap_or(ClusterTime(u64::MAX));
    if period.end < period.start {
        return Err(Problem::bad_parameter("until", "until must not be before since"));
    }
    Ok(period)
}

/// A tenant's calls that started in a period.
struct Calls {
    tenant: TenantId,
    period: Range<ClusterTime>,
}

impl Calls {
    fn of(
        session: &Session,
        tenant: TenantId,
        since: Option<&str>,
        until: Option<&str>,
    ) -> Result<Calls, Problem> {
        Ok(Calls { tenant, period: period(session, since, until)? })
    }

    /// Returns whether it has visited all candidates.
    fn visit(
        &self,
        (archive, view): (&Archive, &State),
        candidates: Candidates<'_>,
        mut count: impl FnMut(Interaction),
    ) -> Result<bool, Problem> {
        let (tenant, period) = (self.tenant, self.period.clone());
        let query = HistoryQuery {
            tenant,
            period,
            candidates,
            cursor: None,
            reads_min: CALLS_MAX,
            budget: Duration::ZERO,
        };
        let (history, reader) = (History::new(view, tenant), archive.history()?);
        if !reader.has_all_since(self.period.start) {
            return Err(tandem_api_core::lists::not_indexed());
        }
        let rest = reader.walk(&query, &mut |cdrs| {
            history
                .interaction(cdrs)
                .into_iter()
                .filter(|call| self.period.contains(&call.start))
                .for_each(&mut count);
            Ok(true)
        })?;
        Ok(rest.is_none())
    }

    fn missed(
        &self,
        archive: &Archive,
        view: &State,
        by: MissedBy,
        zone: &TimeZone,
    ) -> Result<Vec<MissedCallsView>, Problem> {
        let mut counts = BTreeMap::<(Option<String>, Option<u8>), (u64, u64)>::new();
        let is_whole = self.visit((archive, view), Candidates::UnansweredInbound, |call| {
            let is_missed = matches!(call.outcome, CallOutcome::Missed | CallOutcome::Voicemail);
            if is_missed && call.direction == CallDirection::Inbound {
                let number = (by != MissedBy::Hour).then_some(call.dialled.number);
                let hour = hour_of(zone, call.start).filter(|_| by != MissedBy::Number);
                let (missed, voicemail) = counts.entry((number, hour)).or_default();
                *if call.outcome == CallOutcome::Missed { missed } else { voicemail } += 1;
            }
        })?;
        let row = |((number, hour), (missed, voicemail))| MissedCallsView { number, hour, missed, voicemail };
        is_whole.then(|| counts.into_iter().map(row).collect()).ok_or_else(|| too_many("were not answered"))
    }

    fn outcomes(
        &self,
        archive: &Archive,
        view: &State,
        by: OutcomesBy,
    ) -> Result<Vec<CallOutcomesView>, Problem> {
        let mut rows = BTreeMap::<(String, String), CallOutcomesView>::new();
        let is_whole = self.visit((archive, view), Candidates::All, |call| {
            for key in by.keys(&call, |number| view.extension(self.tenant, number).is_some()) {
                let row = rows.entry((key, variant_name(call.direction))).or_default();
                row.talk_s += u64::from(call.talk_s);
                row.calls += 1;
                *match call.outcome {
                    CallOutcome::Answered => &mut row.answered,
                    CallOutcome::Missed => &mut row.missed,
                    CallOutcome::Voicemail => &mut row.voicemail,
                    CallOutcome::Failed => &mut row.failed,
                } += 1;
            }
        })?;
        let rows = rows.into_iter().map(|((key, direction), row)| CallOutcomesView { key, direction, ..row });
        is_whole.then(|| rows.collect()).ok_or_else(|| too_many("started"))
    }
}

fn too_many(what: &str) -> Problem {
    Problem::bad_parameter(
        "since",
        format!("more than {CALLS_MAX} calls {what} in this period; choose a shorter one"),
    )
}

fn hour_of(zone: &TimeZone, time: ClusterTime) -> Option<u8> {
    let stamp = Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?;
    zone.to_datetime(stamp).hour().try_into().ok()
}
