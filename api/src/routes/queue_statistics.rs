//! Figures of queues and of those who serve them: of a time, hour by hour, as JSON or for a spreadsheet.

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Response};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_state::config::Queue;
use tandem_state::{ClusterTime, QueueFigures, Subject, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::cdrs::moment;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::session::Session;
use crate::time::rfc3339;

/// Which hours.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Span {
    /// From the hour of this time on (RFC 3339); left out, from midnight where the tenant is.
    #[param(format = DateTime)]
    from: Option<String>,
    /// Up to the last hour that begins before this time; left out, up to now.
    #[param(format = DateTime)]
    to: Option<String>,
    /// `csv`: a row for each hour, for a spreadsheet.
    format: Option<String>,
}

/// What was in a queue, or done by one of its agents.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FiguresView {
    /// Callers who came; of an agent, those for whom he was rung.
    offered: u32,
    /// Those who were answered.
    answered: u32,
    /// Those who hung up before; of an agent, those whom he did not answer.
    abandoned: u32,
    /// Those whose callflow went on without an answer.
    overflowed: u32,
    /// How many of a hundred that were not left early were answered as soon as the queue promises.
    service_level_percent: Option<u32>,
    /// How long those waited who were answered, on average.
    answer_speed_s: u64,
    /// The longest of these waits.
    longest_wait_s: u64,
    /// Talk, in all.
    talk_s: u64,
    /// Rest after it, in all.
    wrap_up_s: u64,
    /// How much of the time in which an agent was there he talked or rested after it.
    #[serde(skip_serializing_if = "Option::is_none")]
    occupancy_percent: Option<u64>,
}

impl From<QueueFigures> for FiguresView {
    fn from(all: QueueFigures) -> FiguresView {
        let busy_ms = all.talked_ms.saturating_add(all.rested_ms);
        let decided = all.offered.min(all.answered.saturating_add(all.missed).saturating_add(all.left));
        FiguresView {
            offered: all.offered,
            answered: all.answered,
            abandoned: all.missed,
            overflowed: all.left,
            service_level_percent: (decided > 0 && all.present_ms == 0)
                .then(|| all.in_time.saturating_mul(100) / decided),
            answer_speed_s: seconds(all.waited_ms.checked_div(u64::from(all.answered)).unwrap_or(0)),
            longest_wait_s: seconds(all.longest_ms),
            talk_s: seconds(all.talked_ms),
            wrap_up_s: seconds(all.rested_ms),
            occupancy_percent: busy_ms
                .saturating_mul(100)
                .checked_div(all.present_ms)
                .map(|share| share.min(100)),
        }
    }
}

fn seconds(ms: u64) -> u64 {
    ms.saturating_add(500) / 1_000
}

/// A queue, or all queues and agents, over a time.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FiguresOfSpan {
    /// The first hour's beginning.
    #[schema(format = DateTime)]
    from: String,
    /// The end.
    #[schema(format = DateTime)]
    to: String,
    /// Of the queue.
    #[serde(flatten)]
    all: FiguresView,
    /// Hour by hour; those in which nothing was are left out.
    hours: Vec<FiguresOfHour>,
}

/// An hour.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FiguresOfHour {
    /// Its beginning.
    #[schema(format = DateTime)]
    start: String,
    #[serde(flatten)]
    all: FiguresView,
}

/// All queues and agents of a tenant.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FiguresOfAll {
    /// Each queue by its name.
    queues: BTreeMap<String, FiguresView>,
    /// Each agent by his extension.
    agents: BTreeMap<String, FiguresView>,
}

/// What was in a queue.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queues/{queue}/figures", tag = "queues",
    params(("tenant" = String, Path), ("queue" = String, Path), Span, Freshness),
    responses((status = 200, body = FiguresOfSpan)))]
pub(crate) async fn of_queue(
    session: Session,
    Path((tenant, queue)): Path<(String, String)>,
    Query(span): Query<Span>,
) -> Result<Response, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    if session.view.find::<Queue>(tenant, &queue).is_none() || !session.who.sees_queue(&queue) {
        return Err(Problem::not_found(format!("no queue {queue}")));
    }
    let (from, to) = bounds(&session, tenant, &span)?;
    let own = Subject::Queue(queue);
    let mut rows = session.view.figures_of(tenant, (from, to));
    rows.retain(|(_, subject, _)| *subject == own);
    if wants_csv(&span)? {
        return Ok(csv(&rows));
    }
    let all = rows.iter().fold(QueueFigures::default(), |all, (_, _, one)| all.plus(*one)).into();
    let hours =
        rows.into_iter().map(|(hour, _, one)| FiguresOfHour { start: rfc3339(hour), all: one.into() });
    let span = FiguresOfSpan { from: rfc3339(from), to: rfc3339(to), all, hours: hours.collect() };
    Ok(session.answer(span).into_response())
}

/// What all queues and their agents did.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/agents/figures", tag = "queues",
    params(("tenant" = String, Path), Span, Freshness), responses((status = 200, body = FiguresOfAll)))]
pub(crate) async fn of_tenant(
    session: Session,
    Path(tenant): Path<String>,
    Query(span): Query<Span>,
) -> Result<Response, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let (from, to) = bounds(&session, tenant, &span)?;
    let mut rows = session.view.figures_of(tenant, (from, to));
    rows.retain(|(_, subject, _)| match subject {
        Subject::Queue(name) => session.only().is_none() && session.who.sees_queue(name),
        Subject::Agent(number) => {
            session.only().is_none_or(|only| only == number) && session.sees_agent(tenant, number)
        }
    });
    if wants_csv(&span)? {
        return Ok(csv(&rows));
    }
    let mut sums: BTreeMap<Subject, QueueFigures> = BTreeMap::new();
    for (_, subject, one) in rows {
        let sum = sums.entry(subject).or_default();
        *sum = sum.plus(one);
    }
    let mut found = FiguresOfAll { queues: BTreeMap::new(), agents: BTreeMap::new() };
    for (subject, sum) in sums {
        match subject {
            Subject::Queue(name) => drop(found.queues.insert(name, sum.into())),
            Subject::Agent(number) => drop(found.agents.insert(number, sum.into())),
        }
    }
    Ok(session.answer(found).into_response())
}

fn wants_csv(span: &Span) -> Result<bool, Problem> {
    match span.format.as_deref() {
        None | Some("json") => Ok(false),
        Some("csv") => Ok(true),
        Some(_) => Err(Problem::bad_parameter("format", "neither json nor csv")),
    }
}

fn bounds(session: &Session, tenant: TenantId, span: &Span) -> Result<(ClusterTime, ClusterTime), Problem> {
    let now = session.view.time.plus_ms(1);
    let zone = session.view.tenant(tenant).map_or("UTC", |tenant| tenant.timezone.as_str());
    let from = moment("from", span.from.as_deref())?.unwrap_or_else(|| midnight(now, zone));
    let to = moment("to", span.to.as_deref())?.unwrap_or(now);
    if to < from {
        return Err(Problem::bad_parameter("to", "before `from`"));
    }
    // An hour that has begun counts whole.
    Ok((ClusterTime(from.0 - from.0 % HOUR_MS), to))
}

const HOUR_MS: u64 = 3_600_000;

/// When the present day began in this zone.
fn midnight(now: ClusterTime, zone: &str) -> ClusterTime {
    let at = i64::try_from(now.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    let zoned = at.map(|at| at.to_zoned(TimeZone::get(zone).unwrap_or(TimeZone::UTC)));
    let began = zoned.and_then(|zoned| zoned.start_of_day().ok()).map(|day| day.timestamp().as_millisecond());
    began.and_then(|ms| u64::try_from(ms).ok()).map_or(now, ClusterTime)
}

/// A row for each hour of each queue and agent.
fn csv(rows: &[(ClusterTime, Subject, QueueFigures)]) -> Response {
    let mut text = String::from(
        "start,queue,agent,offered,answered,abandoned,overflowed,service_level_percent,answer_speed_s,longest_wait_s,talk_s,\
         wrap_up_s,occupancy_percent\r\n",
    );
    for (hour, subject, one) in rows {
        let (queue, agent) = match subject {
            Subject::Queue(name) => (name.as_str(), ""),
            Subject::Agent(number) => ("", number.as_str()),
        };
        let all = FiguresView::from(*one);
        let percent = |share: Option<u64>| share.map_or_else(String::new, |share| share.to_string());
        let cells = [
            rfc3339(*hour),
            queue.to_owned(),
            agent.to_owned(),
            all.offered.to_string(),
            all.answered.to_string(),
            all.abandoned.to_string(),
            all.overflowed.to_string(),
            percent(all.service_level_percent.map(u64::from)),
            all.answer_speed_s.to_string(),
            all.longest_wait_s.to_string(),
            all.talk_s.to_string(),
            all.wrap_up_s.to_string(),
            percent(all.occupancy_percent),
        ];
        text.push_str(&cells.join(","));
        text.push_str("\r\n");
    }
    ([(axum::http::header::CONTENT_TYPE, "text/csv; charset=utf-8")], text).into_response()
}
