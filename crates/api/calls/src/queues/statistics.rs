//! Hourly queue (ACD) and agent statistics, as JSON or CSV.

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Response};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_cluster::archive::QueueReportRow;
use tandem_state::{ClusterTime, QueueStats, State, StatsSubject, TenantId};
use utoipa::{IntoParams, ToSchema};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(
        handler!(queue_stats).also_returns(&["text/csv"]),
        Access::SUPERVISOR,
        BodyLimit::None,
        ListKind::No,
    );
    table.route(
        handler!(tenant_stats).also_returns(&["text/csv"]),
        Access::USER,
        BodyLimit::None,
        ListKind::No,
    );
}

/// The period and format of the statistics.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct StatsQuery {
    /// Start of the period (RFC 3339), rounded down to the hour. If omitted, the last midnight in the tenant's time
    /// zone.
    #[param(format = DateTime)]
    from: Option<String>,
    /// End of the period (RFC 3339). Every hour that starts before this time is included. If omitted, now.
    #[param(format = DateTime)]
    to: Option<String>,
    /// `json` (the default), or `csv` for one row per hour.
    format: Option<String>,
}

/// Call statistics of a queue or an agent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FiguresView)]
pub(crate) struct StatsView {
    /// Offered. Calls that entered the queue. For an agent, calls that rang the agent. Example: `120`.
    offered: u32,
    /// Answered. Calls that were answered. Example: `110`.
    answered: u32,
    /// Abandoned. Calls whose caller hung up while waiting. For an agent, calls that the agent did not answer.
    /// Example: `7`.
    abandoned: u32,
    /// Overflowed. Calls that left the queue unanswered and continued in their call flow. Example: `3`.
    overflowed: u32,
    /// Service level. The percentage of finished waits that were answered within the queue's `answer_within`. `null`
    /// for an agent, or if no wait has finished. Example: `85`.
    pub(super) service_level_percent: Option<u32>,
    /// Average speed of answer. The mean wait of answered calls (ASA), in seconds. Example: `14`.
    answer_speed_s: u64,
    /// Longest wait. The longest wait of an answered call, in seconds. Example: `95`.
    longest_wait_s: u64,
    /// Talk time. The total talk time, in seconds. Example: `19800`.
    talk_s: u64,
    /// Wrap-up time. The total wrap-up time, in seconds. Example: `1100`.
    wrap_up_s: u64,
    /// Occupancy. The percentage of an agent's logged-in, unpaused time that was spent in talk and wrap-up. `null` for
    /// a queue. Example: `72`.
    #[serde(skip_serializing_if = "Option::is_none")]
    occupancy_percent: Option<u64>,
}

impl From<QueueStats> for StatsView {
    fn from(all: QueueStats) -> StatsView {
        let row = QueueReportRow::from(all);
        StatsView {
            offered: row.offered,
            answered: row.answered,
            abandoned: row.abandoned,
            overflowed: row.overflowed,
            service_level_percent: row.service_level_percent.filter(|_| all.available_ms == 0),
            answer_speed_s: row.answer_speed_s.unwrap_or(0),
            longest_wait_s: row.longest_wait_s,
            talk_s: row.talk_s,
            wrap_up_s: row.wrap_up_s,
            occupancy_percent: row.occupancy_percent,
        }
    }
}

/// A queue's statistics for a period, in total and by hour.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FiguresOfSpan)]
pub(crate) struct QueueStatsView {
    /// From. The start of the first hour.
    #[schema(format = DateTime)]
    from: String,
    /// To. The end of the period.
    #[schema(format = DateTime)]
    to: String,
    /// Totals. The queue's statistics for the whole period.
    #[serde(flatten)]
    all: StatsView,
    /// Hours. The statistics of each hour. Hours without activity are omitted.
    hours: Vec<HourStatsView>,
}

/// A queue's statistics for one hour.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FiguresOfHour)]
pub(crate) struct HourStatsView {
    /// Start. The start of the hour.
    #[schema(format = DateTime)]
    start: String,
    /// Totals. The queue's statistics for this hour.
    #[serde(flatten)]
    all: StatsView,
}

/// The statistics of a tenant's queues and agents for a period.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FiguresOfAll)]
pub(crate) struct TenantStatsView {
    /// Queues. The totals of each queue, by queue name.
    queues: BTreeMap<String, StatsView>,
    /// Agents. The totals of each agent, by extension.
    agents: BTreeMap<String, StatsView>,
}

/// Get a queue's statistics
///
/// Returns the totals for a period and for each hour in it. Tandem keeps hourly statistics for 40 days.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queues/{queue}/figures", tag = "queues",
    params(("tenant" = String, Path), ("queue" = String, Path), StatsQuery, ReadConsistency),
    responses((status = 200, body = QueueStatsView)))]
pub(crate) async fn queue_stats(
    session: Session,
    Path((tenant, queue)): Path<(String, String)>,
    Query(query): Query<StatsQuery>,
) -> Result<Response, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    super::visible_queue(&session, tenant, &queue)?;
    let (from, to) = bounds(&session.view, tenant, &query)?;
    let own = StatsSubject::Queue(queue);
    let mut rows =
        session.view.queues.stats_of(&session.view.common, &session.view.calls, tenant, (from, to));
    rows.retain(|(_, subject, _)| *subject == own);
    if wants_csv(&query)? {
        return Ok(csv(&rows));
    }
    let all = rows.iter().fold(QueueStats::default(), |all, (_, _, one)| all.plus(*one)).into();
    let hours =
        rows.into_iter().map(|(hour, _, one)| HourStatsView { start: rfc3339(hour), all: one.into() });
    let stats_view = QueueStatsView { from: rfc3339(from), to: rfc3339(to), all, hours: hours.collect() };
    Ok(session.respond(stats_view).into_response())
}

/// Get queue and agent statistics
///
/// Returns the totals of each queue and each agent for a period. As CSV, it returns one row per hour for each of them.
/// Users see only their own statistics, and supervisors those of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/agents/figures", tag = "queues",
    params(("tenant" = String, Path), StatsQuery, ReadConsistency), responses((status = 200, body = TenantStatsView)))]
pub(crate) async fn tenant_stats(
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<StatsQuery>,
) -> Result<Response, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let (from, to) = bounds(&session.view, tenant, &query)?;
    let mut rows =
        session.view.queues.stats_of(&session.view.common, &session.view.calls, tenant, (from, to));
    rows.retain(|(hour, subject, _)| match subject {
        StatsSubject::Queue(name) => {
            session.only_extension().is_none() && session.identity.can_see_queue(name)
        }
        StatsSubject::Agent(number) => {
            session.only_extension().is_none_or(|only| only == number)
                && session.sees_time(hour.plus_ms(3_600_000))
                && session.can_see_agent(tenant, number)
        }
    });
    if wants_csv(&query)? {
        return Ok(csv(&rows));
    }
    let mut found = TenantStatsView { queues: BTreeMap::new(), agents: BTreeMap::new() };
    for (subject, sum) in sums(rows) {
        match subject {
            StatsSubject::Queue(name) => drop(found.queues.insert(name, sum.into())),
            StatsSubject::Agent(number) => drop(found.agents.insert(number, sum.into())),
        }
    }
    Ok(session.respond(found).into_response())
}

fn sums(rows: Vec<(ClusterTime, StatsSubject, QueueStats)>) -> BTreeMap<StatsSubject, QueueStats> {
    let mut sums: BTreeMap<StatsSubject, QueueStats> = BTreeMap::new();
    for (_, subject, one) in rows {
        let sum = sums.entry(subject).or_default();
        *sum = sum.plus(one);
    }
    sums
}

pub(super) fn of_today(
    view: &State,
    tenant: TenantId,
) -> Result<BTreeMap<StatsSubject, QueueStats>, Problem> {
    Ok(sums(view.queues.stats_of(view, &view.calls, tenant, bounds(view, tenant, &StatsQuery::default())?)))
}

fn wants_csv(query: &StatsQuery) -> Result<bool, Problem> {
    match query.format.as_deref() {
        None | Some("json") => Ok(false),
        Some("csv") => Ok(true),
        Some(_) => Err(Problem::bad_parameter("format", "format must be json or csv")),
    }
}

fn bounds(view: &State, tenant: TenantId, query: &StatsQuery) -> Result<(ClusterTime, ClusterTime), Problem> {
    let now = view.time.plus_ms(1);
    let zone = view.tenant(tenant).map_or("UTC", |tenant| tenant.timezone.as_str());
    let from = parse_time("from", query.from.as_deref())?.unwrap_or_else(|| midnight(now, zone));
    let to = parse_time("to", query.to.as_deref())?.unwrap_or(now);
    if to < from {
        return Err(Problem::bad_parameter("to", "`to` must not be before `from`"));
    }
    // Statistics are hourly, so round the start down.
    Ok((ClusterTime(from.0 - from.0 % HOUR_MS), to))
}

const HOUR_MS: u64 = 3_600_000;

/// The start of the current day in this time zone.
fn midnight(now: ClusterTime, zone: &str) -> ClusterTime {
    let at = i64::try_from(now.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    let zoned = at.map(|at| at.to_zoned(TimeZone::get(zone).unwrap_or(TimeZone::UTC)));
    let began = zoned.and_then(|zoned| zoned.start_of_day().ok()).map(|day| day.timestamp().as_millisecond());
    began.and_then(|ms| u64::try_from(ms).ok()).map_or(now, ClusterTime)
}

/// Renders one row per hour for each queue and agent.
fn csv(rows: &[(ClusterTime, StatsSubject, QueueStats)]) -> Response {
    let mut text = String::from(
        "start,queue,agent,offered,answered,abandoned,overflowed,service_level_percent,answer_speed_s,longest_wait_s,\
         talk_s,\
         wrap_up_s,occupancy_percent\r\n",
    );
    for (hour, subject, one) in rows {
        let (queue, agent) = match subject {
            StatsSubject::Queue(name) => (name.as_str(), ""),
            StatsSubject::Agent(number) => ("", number.as_str()),
        };
        let all = StatsView::from(*one);
        let cells: [serde_json::Value; 13] = [
            rfc3339(*hour).into(),
            queue.into(),
            agent.into(),
            all.offered.into(),
            all.answered.into(),
            all.abandoned.into(),
            all.overflowed.into(),
            all.service_level_percent.into(),
            all.answer_speed_s.into(),
            all.longest_wait_s.into(),
            all.talk_s.into(),
            all.wrap_up_s.into(),
            all.occupancy_percent.into(),
        ];
        text += &tandem_billing::csv::line(cells.iter().map(Some));
    }
    ([(axum::http::header::CONTENT_TYPE, "text/csv; charset=utf-8")], text).into_response()
}
