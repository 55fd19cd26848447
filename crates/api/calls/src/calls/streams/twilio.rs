//! Twilio's request for hanging up, which bots that were written for Twilio send when they are done.

use axum::body::Body;
use axum::http::{HeaderMap, header};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use subtle::ConstantTimeEq;
use tandem_api_core::api::Shared;
use tandem_api_core::change::read_body;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_callflow::reason;
use tandem_state::config::StreamToken;
use tandem_state::streams::{StreamCause, StreamKey};
use tandem_state::{CallId, Principal, State, TenantId};
use utoipa::ToSchema;

/// Many bots hang up when their WebSocket breaks. After a takeover, that request must not end the resumed stream.
const RESUME_GUARD_MS: u64 = 10_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(update_call), Access::Public, BodyLimit::SMALL, ListKind::No);
}

/// The form that hangs up a call.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TwilioCallForm {
    /// Status. Must be `completed`. Example: `"completed"`.
    #[serde(rename = "Status")]
    status: String,
}

impl TwilioCallForm {
    fn parse(body: &[u8]) -> TwilioCallForm {
        let form = String::from_utf8_lossy(body);
        TwilioCallForm {
            status: form.split('&').find_map(|field| field.strip_prefix("Status=")).unwrap_or("").to_owned(),
        }
    }
}

/// The call that a bot has hung up.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TwilioCallView {
    /// Call ID. The `callSid` of the stream. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    sid: String,
    /// Tenant. The `accountSid` of the stream. Example: `"acme"`.
    account_sid: String,
    /// Status. Always `completed`. Example: `"completed"`.
    status: String,
}

/// Hang up as a Twilio bot
///
/// Takes the form `Status=completed`, with HTTP Basic authentication whose password is the secret of a stream token.
/// The call must be at a `stream` step that names this token, which then ends with `hangup`. So a bot cannot end a call
/// that it has transferred. Fails with 409 in the first 10 seconds after the stream moved to another node. The tenant's
/// name may have `AC` before it, as Twilio's client libraries require.
#[utoipa::path(post, path = "/2010-04-01/Accounts/{tenant}/Calls/{file}", tag = "calls", security(()),
    params(("tenant" = String, Path),
        ("file" = String, Path, description = "The call's ID, followed by `.json`.",
            example = "5f0c1d2e3a4b49c8a7d6e5f403122130.json")),
    request_body(content = TwilioCallForm, content_type = "application/x-www-form-urlencoded"),
    responses((status = 200, body = TwilioCallView)))]
pub(super) async fn update_call(
    api: Shared,
    Path((account_sid, file)): Path<(String, String)>,
    headers: HeaderMap,
    body: Body,
) -> Result<JsonResponse<TwilioCallView>, Problem> {
    let body = read_body(body).await?;
    let tokens = authenticate(&api.cluster.view(), &account_sid, &headers);
    let (tenant, tokens) = tokens.ok_or_else(|| {
        Problem::unauthorized(
            "send the tenant's name and a stream token's secret by HTTP Basic authentication",
        )
    })?;
    let TwilioCallForm { status } = TwilioCallForm::parse(&body);
    if status != "completed" {
        return Err(Problem::refused_value(
            "Status",
            &reason!(BadFormat, "must be `completed`; the routes under /v1 control calls otherwise"),
        ));
    }
    let sid = file.strip_suffix(".json").unwrap_or(&file).to_owned();
    let view = api.consistent_view().await?;
    let command = super::stop_command(find_bot(&view, tenant, &sid, &tokens)?, StreamCause::Hangup);
    let committed = api.cluster.propose(Principal::Node(api.cluster.node_id()), None, command).await?;
    committed.outcome?;
    Ok(JsonResponse::ok(committed.position, TwilioCallView { sid, account_sid, status }))
}

/// The tenant, and the names of its stream tokens that have the request's password.
fn authenticate(view: &State, tenant: &str, headers: &HeaderMap) -> Option<(TenantId, Vec<String>)> {
    let encoded = headers.get(header::AUTHORIZATION)?.to_str().ok()?.strip_prefix("Basic ")?;
    let login = String::from_utf8(STANDARD.decode(encoded).ok()?).ok()?;
    // Twilio's client libraries refuse an account that does not start with `AC`.
    let tenant = view.tenant_by_name(tenant).or_else(|| view.tenant_by_name(tenant.strip_prefix("AC")?));
    let ((_, password), (tenant, _)) = login.split_once(':').zip(tenant)?;
    let matches = |token: &&StreamToken| bool::from(token.secret.0.as_bytes().ct_eq(password.as_bytes()));
    let names: Vec<String> =
        view.all_of::<StreamToken>(tenant).filter(matches).map(|one| one.name.clone()).collect();
    (!names.is_empty()).then_some((tenant, names))
}

fn find_bot(view: &State, tenant: TenantId, id: &str, tokens: &[String]) -> Result<StreamKey, Problem> {
    let call = id.parse().ok().and_then(|id: CallId| view.calls.active().get(&id));
    let bot = call.filter(|call| call.tenant == tenant).and_then(|call| {
        let mut bots =
            view.streams.streams_of(call.id).filter(|(_, one)| one.is_running() && !one.settings.listen_only);
        bots.find(|(_, stream)| tokens.contains(&stream.settings.token)).map(|bot| (call, bot))
    });
    let (call, (key, stream)) =
        bot.ok_or_else(|| Problem::not_found("no such call is connected to this bot"))?;
    let is_recent = stream.resumed.is_some_and(|at| view.time.since_ms(at) < RESUME_GUARD_MS);
    if is_recent || stream.epoch != call.epoch {
        return Err(Problem::conflict(
            "the stream has just moved to another node; close its WebSocket to end it",
        ));
    }
    Ok(key)
}
