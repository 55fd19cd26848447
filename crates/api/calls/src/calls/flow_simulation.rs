//! Simulates a call through a call flow (IVR), as a dry run.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::{SimulationView, StepView};
use tandem_state::config::{Callflow, ConfigChange, Number, NumberTarget, Resource};
use tandem_state::hours::{Circumstances, Fact, Lookup};
use tandem_state::numbers::dial_plan;
use tandem_state::simulation::{SimulatedCaller, TranscriptLine, continuing_text, simulate};
use tandem_state::{Message, State, TenantId, message};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(run), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// A call flow to simulate, and the simulated caller's behaviour.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RehearsalBody)]
pub(crate) struct SimulationBody {
    /// Call flow. An unsaved version to simulate. If omitted, the saved call flow is used.
    flow: Option<Callflow>,
    /// Local time. The date and time of the call in the tenant's time zone. If omitted, the current time.
    /// Example: `"2026-12-24T18:30"`.
    at: Option<String>,
    /// DTMF input. The keys that the caller presses, one each time the call flow waits for input. Example: `"42#"`.
    #[serde(default)]
    keys: String,
    /// Dial result. Why the dialled phones do not answer. If omitted, one of them answers.
    unanswered: Option<DialFailure>,
    /// Webhook outcome. The outcome that `http` steps receive; no request is sent. If omitted, each step's first
    /// outcome other than `failed`. `failed` and `hangup` also apply to `stream` steps. Example: `"done"`.
    server: Option<String>,
    /// Caller. The caller's number, for `caller` steps. If omitted, it is withheld. Example: `"+447700900123"`.
    #[serde(default)]
    from: String,
    /// Night mode. Whether the night modes are on. If omitted, each has its present state, unless it ends before `at`.
    night_mode: Option<bool>,
}

/// Why a simulated call is not answered: `busy`, `no_answer` (the ring time expires) or `unreachable` (no phone can be
/// reached).
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Unanswered)]
pub(crate) enum DialFailure {
    Busy,
    NoAnswer,
    Unreachable,
}

/// Simulate a call flow
///
/// Returns what a caller would go through, step by step. The simulation places no call, sends no HTTP request and saves
/// nothing.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/flows/{key}/rehearsal", tag = "flows",
    params(("tenant" = String, Path), ("key" = String, Path)), request_body = SimulationBody,
    responses((status = 200, body = SimulationView)))]
pub(crate) async fn run(
    api: Shared,
    _: Repeatable,
    Path((tenant_name, name)): Path<(String, String)>,
    JsonRequest { session, body, .. }: JsonRequest<SimulationBody>,
) -> Result<JsonResponse<SimulationView>, Problem> {
    let (id, tenant) = session.tenant(&tenant_name)?;
    let saved = || session.view.find::<Callflow>(id, &name).cloned();
    let flow = body.flow.map(|flow| Callflow { name: name.clone(), ..flow }).or_else(saved);
    let flow = flow.ok_or_else(|| Problem::not_found(format!("no call flow {name}")))?;
    // Validate as for saving: the resources that the call flow refers to must exist.
    flow.check()?;
    session.view.check_changes([ConfigChange::put(tenant_name.as_str(), flow.clone())].iter())?;
    if !body.keys.bytes().all(|key| key.is_ascii_digit() || b"*#ABCD".contains(&key)) {
        return Err(Problem::invalid("keys", "keys must contain only 0 to 9, *, # and A to D"));
    }
    let at = match body.at {
        Some(text) => text.parse::<DateTime>().map_err(|_| {
            Problem::invalid(
                "at",
                message!(expects(example = "2026-12-24T18:30"), "expected a local time such as {example}"),
            )
        })?,
        None => {
            let now = i64::try_from(api.cluster.now().0).ok();
            let now = now.and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or_default();
            TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC).to_datetime(now)
        }
    };
    let unanswered = body.unanswered.map(|why| match why {
        DialFailure::Busy => "busy",
        DialFailure::NoAnswer => "no_answer",
        DialFailure::Unreachable => "unreachable",
    });
    let (keys, webhook_outcome) = (body.keys.as_str(), body.server.as_deref());
    let destination = |dialled: &[String]| destination(&session.view, id, dialled);
    let instant =
        TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC).to_timestamp(at).unwrap_or_default();
    let now = tandem_state::ClusterTime(u64::try_from(instant.as_millisecond()).unwrap_or_default());
    let call = Circumstances { state: &session.view, tenant: id, now, caller: &body.from };
    let look_up = |lookup: &Lookup| match (lookup, body.night_mode) {
        (Lookup::NightMode(_), Some(is_active)) => Fact::NightMode { is_active },
        _ => call.look_up(lookup),
    };
    let transcript = simulate(
        &flow.start,
        &flow.steps,
        &SimulatedCaller {
            at,
            keys,
            unanswered: &|to, _| unanswered.filter(|_| destination(to).is_none()),
            ring_group: &|request| session.view.ring_groups.next_turn(&session.view, id, request),
            extensions: &|search| {
                tandem_state::callflows::directory::find_extension(&session.view, id, search)
            },
            webhook_outcome,
            look_up: &look_up,
        },
    );
    let steps = transcript
        .into_iter()
        .map(|TranscriptLine { step, text, dialled, .. }| {
            StepView::new(step, destination(&dialled).unwrap_or(text))
        })
        .collect();
    Ok(session.respond(SimulationView { steps }))
}

/// Describes where a call goes on if it dials the number of a call flow, queue or conference. No phone rings then.
fn destination(view: &State, id: TenantId, dialled: &[String]) -> Option<Message> {
    let [number] = dialled else { return None };
    let public = || view.find::<Number>(id, &dial_plan::external(view, id, number)?.number);
    let own =
        view.find::<Number>(id, number).or_else(public).filter(|_| view.extension(id, number).is_none())?;
    let (kind, name) = match &own.to {
        NumberTarget::Flow(name) => ("flow", name),
        NumberTarget::Queue(name) => ("queue", name),
        NumberTarget::RingGroup(name) => ("ring_group", name),
        NumberTarget::Rota(name) => ("rota", name),
        NumberTarget::Room(name) => ("room", name),
        NumberTarget::Mailbox(number) => ("voicemail", number),
        NumberTarget::Extension(_) => return None,
    };
    continuing_text(kind, name)
}
