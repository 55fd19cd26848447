//! The history of alerts, and what operators decide about alerts: acknowledgements, silences and thresholds.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::nodes::alert_log::{AlertRecordView, AlertSilenceView, AlertThresholdView};
use tandem_state::alerts::AlertKind;
use tandem_state::alerts::log::{AlertAction, Threshold};
use tandem_state::{Command, Reply, State, TenantId};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(history), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(acknowledge), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(silences), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(add_silence), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(end_silence), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(thresholds), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(set_threshold), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

fn command(action: AlertAction) -> Command {
    Command::Alerts(Box::new(action))
}

/// List past alerts
///
/// Returns the operators' last 2,000 alerts, newest first, with those that are still up. An alert that lasts less than
/// eight seconds is left out.
#[utoipa::path(get, path = "/v1/alerts/history", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AlertRecordView>)))]
async fn history(list: Listing) -> Listed {
    list.read(move |session, page| {
        let before: u64 = page.after()?.unwrap_or(u64::MAX);
        let older = session.view.alert_log.records().range(..before).rev();
        let (found, next_cursor) = page.paginate(older, |(id, _)| **id)?;
        let items = found.into_iter().map(|(id, one)| AlertRecordView::of(&session.view, *id, one)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Acknowledge an alert
///
/// Shows the other operators that you have taken the alert on. The acknowledgement is dropped if the alert becomes
/// critical.
#[utoipa::path(post, path = "/v1/alerts/history/{id}/acknowledge", tag = "health",
    params(("id" = u64, Path, description = "The alert's `id`.", example = 17)),
    responses((status = 204, description = "The alert is acknowledged")))]
async fn acknowledge(
    api: Shared,
    Path(id): Path<u64>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    if !session.view.alert_log.records().contains_key(&id) {
        return Err(Problem::not_found(format!("no alert {id}")));
    }
    let done = execute(&api, &session, key, command(AlertAction::Acknowledge(id))).await?;
    Ok(NoContent { position: done.position })
}

/// List silences
///
/// Returns the silences that have not ended, oldest first.
#[utoipa::path(get, path = "/v1/alerts/silences", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AlertSilenceView>)))]
async fn silences(list: Listing) -> Listed {
    list.read(move |session, page| {
        let (view, after): (&tandem_state::State, u64) = (&session.view, page.after()?.unwrap_or_default());
        let all = view.alert_log.silences().iter().filter(|(id, one)| **id > after && view.time < one.until);
        let (found, next_cursor) = page.paginate(all, |(id, _)| **id)?;
        let items = found.into_iter().map(|(id, one)| AlertSilenceView::of(view, *id, one)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// A request for a silence.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AlertSilenceBody {
    /// Kind. The alerts to silence. `emergency_call_failed` cannot be. Example: `"node_down"`.
    kind: AlertKind,
    /// Subject. The one node, trunk or other subject to silence. If omitted, all are. Example: `"n2"`.
    subject: Option<String>,
    /// Tenant. The one tenant to silence. A tenant's alert with a `subject` needs it. Example: `"acme"`.
    tenant: Option<String>,
    /// Reason. Why the alerts are expected, in up to 256 bytes. Example: `"A new disk"`.
    reason: String,
    /// Duration. In minutes, up to 30 days. Example: `60`.
    minutes: u32,
}

/// Silence alerts
///
/// For a time, the alerts are not sent by e-mail or webhook, and do not count in `tandem_alerts`. They are still
/// listed. One that outlasts the silence is sent then.
#[utoipa::path(post, path = "/v1/alerts/silences", tag = "health", request_body = AlertSilenceBody,
    responses((status = 201, body = AlertSilenceView)))]
async fn add_silence(
    api: Shared,
    JsonRequest { session, key, body }: JsonRequest<AlertSilenceBody>,
) -> Result<JsonResponse<AlertSilenceView>, Problem> {
    let AlertSilenceBody { kind, subject, tenant, reason, minutes } = body;
    let tenant = tenant.map(|name| session.tenant(&name).map(|(id, _)| id)).transpose()?;
    if let Some(subject) = subject.as_deref().filter(|subject| !subject.is_empty()) {
        check_subject(&api.cluster.view(), kind, subject, tenant)?;
    }
    let (kind, subject) = (kind.name().to_owned(), subject.unwrap_or_default());
    let done = execute(
        &api,
        &session,
        key,
        command(AlertAction::Silence { kind, subject, reason, minutes, tenant }),
    )
    .await?;
    let Reply::Placed(id) = done.reply else { return Err(Problem::internal()) };
    let view = api.cluster.view();
    let silence =
        view.alert_log.silences().get(&id).ok_or_else(|| Problem::not_found(format!("no silence {id}")))?;
    Ok(JsonResponse::created(done.position, AlertSilenceView::of(&view, id, silence)))
}

/// Refuses a silence that names no node, or that narrowly misses an alert which is up.
fn check_subject(
    view: &State,
    kind: AlertKind,
    subject: &str,
    tenant: Option<TenantId>,
) -> Result<(), Problem> {
    let is_node = || view.nodes.records().values().any(|node| node.name == subject);
    if matches!(kind, AlertKind::NodeDown | AlertKind::NodeDisk) && !is_node() {
        return Err(Problem::invalid("subject", format!("there is no node {subject}")));
    }
    let open = view.alert_log.open().map(|(_, open)| open);
    let near: Vec<_> =
        open.filter(|open| open.kind == kind.name() && open.subject.eq_ignore_ascii_case(subject)).collect();
    let fits = near.iter().any(|open| open.subject == subject && open.tenant.is_some() == tenant.is_some());
    match near.first().filter(|_| !fits) {
        None => Ok(()),
        Some(open) if open.subject != subject => {
            Err(Problem::invalid("subject", format!("the alert's subject is {}", open.subject)))
        }
        Some(_) if tenant.is_some() => Err(Problem::invalid("tenant", "that alert has no tenant")),
        Some(_) => {
            Err(Problem::invalid("tenant", "that alert is about a tenant, so the silence must name it"))
        }
    }
}

/// End a silence
///
/// The alerts that are still up are sent.
#[utoipa::path(delete, path = "/v1/alerts/silences/{id}", tag = "health",
    params(("id" = u64, Path, description = "The silence's `id`.", example = 120)),
    responses((status = 204, description = "The silence has ended")))]
async fn end_silence(
    api: Shared,
    Path(id): Path<u64>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let is_known = session.view.alert_log.silences().contains_key(&id);
    match execute(&api, &session, key, command(AlertAction::EndSilence(id))).await {
        Ok(done) => Ok(NoContent { position: done.position }),
        Err(_) if !is_known => Err(Problem::not_found(format!("no silence {id}"))),
        Err(problem) => Err(problem),
    }
}

/// List thresholds
///
/// Returns the threshold of each alert on results: `calls_failing`, `calls_silent` and `registrations_falling`.
#[utoipa::path(get, path = "/v1/alerts/thresholds", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AlertThresholdView>)))]
async fn thresholds(list: Listing) -> Listed {
    list.read(move |session, page| {
        let after: u64 = page.after()?.unwrap_or_default();
        let following = (1_u64..).zip(Threshold::DEFAULTS).filter(|(rank, _)| *rank > after);
        let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
        let view_of = |kind| AlertThresholdView::of(kind, session.view.alert_log.threshold(kind));
        Ok(List { items: found.into_iter().map(|(_, (kind, _))| view_of(kind)).collect(), next_cursor })
    })
    .await
}

/// A new threshold.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AlertThresholdBody {
    /// Count. The least number of harmed calls, or of lost extensions, from 1 to 100. Example: `5`.
    count: u32,
    /// Share. Their least share of all, in percent, from 1 to 100. Example: `25`.
    percent: u32,
}

/// Set a threshold
///
/// Sets how much harm raises an alert on results. Both figures must be reached.
#[utoipa::path(put, path = "/v1/alerts/thresholds/{kind}", tag = "health", request_body = AlertThresholdBody,
    params(("kind" = String, Path, description = "The kind of alert.", example = "calls_failing")),
    responses((status = 200, body = AlertThresholdView)))]
async fn set_threshold(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<AlertThresholdBody>,
) -> Result<JsonResponse<AlertThresholdView>, Problem> {
    let known = Threshold::DEFAULTS.into_iter().find(|(kind, _)| kind.name() == name);
    let (kind, _) = known.ok_or_else(|| Problem::not_found(format!("no alert {name} with a threshold")))?;
    let threshold = Threshold { count: body.count, percent: body.percent };
    let done = execute(&api, &session, key, command(AlertAction::SetThreshold(name, threshold))).await?;
    Ok(JsonResponse::ok(done.position, AlertThresholdView::of(kind, threshold)))
}
