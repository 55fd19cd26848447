//! Originates a call at once, as a scheduled call whose interaction ID the response names.

use std::time::Duration;

use axum::http::StatusCode;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::OriginatedCallView;
use tandem_callflow::reason;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{
    Callflow, Conference, ConfigChange, Queue, ResourceEnv, RingGroup, Rota, ScheduledCall, ScheduledTarget,
    UserRole,
};
use tandem_state::{Command, InteractionId, State, TenantId, message};
use utoipa::ToSchema;

use super::bodies::{dialled, named, only_one};
use super::order::{require_support, wait_for};

/// How long the response waits for the call to begin. Due calls are dispatched once a second.
const START_WAIT: Duration = Duration::from_secs(5);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(originate), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// A call to originate. Give exactly one of `to`, `ring_group`, `rota`, `queue`, `flow` and `room`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OriginateRequest)]
pub(super) struct OriginateBody {
    /// First party. The extension or number that Tandem calls first. Example: `"101"`.
    from: String,
    /// Number. The extension or number that the first party is connected to on answer. Example: `"+442079460000"`.
    to: Option<String>,
    /// Ring group. The ring group that the first party is connected to on answer. Example: `"front"`.
    ring_group: Option<String>,
    /// Rota. The on-call rota that the first party is connected to on answer. Example: `"on-call"`.
    rota: Option<String>,
    /// Queue. The queue that the first party joins on answer. Example: `"support"`.
    queue: Option<String>,
    /// Call flow. The call flow that the first party enters on answer. Example: `"main-menu"`.
    flow: Option<String>,
    /// Conference room. The conference room that the first party joins on answer. Example: `"board"`.
    room: Option<String>,
    /// Calling extension. The extension that places the call and pays for it. It is required if `from` is no extension.
    /// Example: `"101"`.
    by: Option<String>,
    /// From the mobile. Tandem rings the `mobile` of the extension in `from`, whose user accepts with 1. The
    /// destination sees the extension's caller ID, and the extension pays for both legs.
    #[serde(default)]
    mobile: bool,
}

/// Originate a call
///
/// Tandem calls `from` and, on answer, connects it to the destination (click-to-call). The response comes when the call
/// has begun. Its `interaction` is in the call's events and CDRs. Users and supervisors can originate calls only for
/// their own extension.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls", tag = "calls",
    params(("tenant" = String, Path)), request_body = OriginateBody,
    responses((status = 202, body = OriginatedCallView)))]
pub(super) async fn originate(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<OriginateBody>,
) -> Result<JsonResponse<OriginatedCallView>, Problem> {
    let (tenant, _) = session.tenant(&name)?;
    require_support(&session.view)?;
    if session.view.is_staged(tenant) {
        return Err(Problem::conflict(message!(
            ask_provider,
            "the tenant is staged; an operator must activate it first"
        )));
    }
    let interaction = new_interaction(&session, tenant, key.as_ref())?;
    let scheduled = body.scheduled_call(&session, tenant, interaction)?;
    if let Some(to) = body.to.as_deref().filter(|_| body.mobile) {
        // The call to the mobile costs money, so a destination that routing forbids is refused first.
        let decision = api.switch.explain(tenant, &scheduled.calls, to).map(|explained| explained.decision);
        if let Some(cause) = decision.filter(|one| one.sip == Some(403)).and_then(|one| one.cause) {
            return Err(Problem::invalid("to", format!("the extension may not call this number ({cause})")));
        }
    }
    let appointment = scheduled.id.clone();
    let changes = vec![ConfigChange::put(name, scheduled)];
    let position = execute(&api, &session, key, Command::Configure { changes }).await?.position;
    metrics::counter!("tandem_call_control_total", "action" => "originate", "outcome" => "accepted")
        .increment(1);
    let started = |view: &State| view.find::<ScheduledCall>(tenant, &appointment).map(|one| one.call);
    let view =
        wait_for(&api, START_WAIT, |view| view.position >= position && started(view) != Some(None)).await;
    let call = view.as_deref().and_then(started).flatten().map(|call| call.to_string());
    let position = view.map_or(position, |view| view.position);
    let body = OriginatedCallView { interaction: interaction.to_string(), appointment, call };
    Ok(JsonResponse::new(StatusCode::ACCEPTED, position, body))
}

/// A request that is repeated with its idempotency key gets the same interaction.
fn new_interaction(
    session: &Session,
    tenant: TenantId,
    key: Option<&IdempotencyKey>,
) -> Result<InteractionId, Problem> {
    let digits = match key {
        Some(key) => {
            HostEnv.derive_secret(&format!("{tenant} {} {} {:?}", session.token_id, key.key, key.body_hash))
        }
        None => HostEnv.generate_secret(),
    };
    digits.parse().map_err(|_| Problem::internal())
}

impl OriginateBody {
    fn scheduled_call(
        &self,
        session: &Session,
        tenant: TenantId,
        interaction: InteractionId,
    ) -> Result<ScheduledCall, Problem> {
        let view = &session.view;
        let calls = dialled(view, tenant, "from", &self.from)?;
        let by = self.by.clone().unwrap_or_else(|| calls.clone());
        if session.identity.role < UserRole::TenantAdmin && by != session.identity.extension {
            return Err(Problem::forbidden(message!(
                only_own_extension,
                "`by`, or `from` if `by` is omitted, must be your own extension"
            )));
        }
        if view.extension(tenant, &by).is_none() {
            return Err(match self.by {
                Some(_) => Problem::invalid("by", message!(not_found, "the tenant has no such extension")),
                None => Problem::refused_value(
                    "from",
                    &reason!(BadNumber, "is no extension, so name the extension that pays in `by`"),
                ),
            });
        }
        if self.mobile && (by != calls || view.extension(tenant, &by).is_none_or(|own| own.mobile.is_empty()))
        {
            let why = reason!(
                Required as needs_mobile,
                "needs the calling extension in `from`, and that needs a mobile number"
            );
            return Err(Problem::refused_value("mobile", &why));
        }
        let (id, to) = (format!("call-{interaction}"), self.destination(view, tenant)?);
        Ok(ScheduledCall {
            id,
            calls,
            at: view.time,
            to,
            by,
            interaction: Some(interaction),
            is_at_mobile: self.mobile,
            ..ScheduledCall::default()
        })
    }

    fn destination(&self, view: &State, tenant: TenantId) -> Result<ScheduledTarget, Problem> {
        let as_target = |name: Option<Result<String, Problem>>, target: fn(String) -> ScheduledTarget| {
            name.map(|name| name.map(target))
        };
        let given = [
            as_target(self.to.as_deref().map(|to| dialled(view, tenant, "to", to)), ScheduledTarget::Number),
            as_target(
                named::<RingGroup>(view, tenant, ("ring_group", ""), self.ring_group.as_deref()),
                ScheduledTarget::RingGroup,
            ),
            as_target(named::<Rota>(view, tenant, ("rota", ""), self.rota.as_deref()), ScheduledTarget::Rota),
            as_target(
                named::<Queue>(view, tenant, ("queue", ""), self.queue.as_deref()),
                ScheduledTarget::Queue,
            ),
            as_target(
                named::<Callflow>(view, tenant, ("flow", ""), self.flow.as_deref()),
                ScheduledTarget::Flow,
            ),
            as_target(
                named::<Conference>(view, tenant, ("room", ""), self.room.as_deref()),
                ScheduledTarget::Room,
            ),
        ];
        only_one(given, "give exactly one of `to`, `ring_group`, `rota`, `queue`, `flow` and `room`")
    }
}
