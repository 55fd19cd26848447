//! SMS for programs and administrators, and the webhooks of SMS gateways.

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, Uri};
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute, read_body};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{LIMIT_MAX, List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::messaging::sms::SmsView;
use tandem_integrations::sms::webhook::{self, parse_id};
use tandem_state::config::SmsGateway;
use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::{NewSms, SmsAction};
use tandem_state::{Principal, Refusal, Reply, TenantId, e164};
use utoipa::ToSchema;

const WEBHOOK_BYTES_MAX: usize = 64 * 1024;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(send), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(receive), Access::Public, BodyLimit::Text(WEBHOOK_BYTES_MAX), ListKind::No);
}

/// An SMS to send.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SmsBody {
    /// Sender. One of the tenant's DIDs that has SMS. Example: `"+442079460100"`.
    from: String,
    /// Recipient. A number in E.164 form, or as the tenant's users dial it. Example: `"+447700900123"`.
    to: String,
    /// Text. Up to 10 parts: 1,530 characters of the GSM alphabet, or else 670. Example: `"Your table is ready"`.
    text: String,
}

/// Send an SMS
///
/// Charges the SMS and queues it for a gateway. The events `sms.sent`, `sms.delivered`, `sms.failed` and `sms.unknown`
/// report its progress. Send an `Idempotency-Key` header, so that a repeated request sends only one SMS.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/sms", tag = "chat", params(("tenant" = String, Path)),
    request_body = SmsBody, responses((status = 201, body = SmsView)))]
async fn send(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<SmsBody>,
) -> Result<JsonResponse<SmsView>, Problem> {
    let (tenant, config) = session.tenant(&tenant)?;
    let normalised = |written: &str| {
        let digits = written.replace([' ', '-', '(', ')'], "");
        e164(config.dial_rules.as_ref(), &digits).unwrap_or(digits)
    };
    let (did, remote) = (normalised(&body.from), normalised(&body.to));
    let sms = NewSms { tenant, did, remote, text: body.text, extension: String::new() };
    let done = execute(&api, &session, key, SmsAction::Send(sms.clone()).into()).await?;
    let Reply::SmsQueued(id) = done.reply else { return Err(Problem::internal()) };
    // An error now would make the client send the SMS again, so the response does not depend on the archive.
    let archive = api.cluster.archive();
    let stored = tandem_api_core::workers::blocking(move || archive.chat_message(id).ok().flatten())
        .await
        .ok()
        .flatten();
    let view = stored.and_then(|message| SmsView::of(&session.view, message));
    Ok(JsonResponse::created(done.position, view.unwrap_or_else(|| SmsView::queued(id, sms))))
}

/// List a tenant's SMS
///
/// Returns the SMS to and from all of the tenant's DIDs, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/sms", tag = "chat",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<SmsView>)))]
async fn list(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        let found =
            api.cluster.archive().sms_messages(tenant, page.cursor(), page.limit()?.min(LIMIT_MAX))?;
        let items =
            found.items.into_iter().filter_map(|message| SmsView::of(&session.view, message)).collect();
        Ok(List { items, next_cursor: found.next_cursor })
    })
    .await
}

/// Get an SMS
///
/// Returns an SMS with its latest state.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/sms/{id}", tag = "chat",
    params(("tenant" = String, Path), ("id" = String, Path, description = "The ID of the SMS.", example = "17-3"),
        ReadConsistency),
    responses((status = 200, body = SmsView)))]
async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<SmsView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let none = || Problem::not_found("the tenant has no SMS with this ID");
    let (archive, id): (_, MessageId) = (api.cluster.archive(), parse_id(&id).ok_or_else(none)?);
    let message = tandem_api_core::workers::blocking(move || archive.chat_message(id)).await??;
    let own = message.filter(|message| message.tenant == tenant);
    Ok(session.respond(own.and_then(|message| SmsView::of(&session.view, message)).ok_or_else(none)?))
}

/// Receive an SMS gateway's webhook
///
/// Telnyx and Twilio call this route at any node with inbound messages and delivery reports, and authenticate by their
/// signatures instead of a token. Twilio posts a form. A repeated webhook has no effect.
#[utoipa::path(post, path = "/v1/sms-gateways/{name}/webhook", tag = "chat", security(()),
    params(("name" = String, Path, description = "The SMS gateway's name.", example = "telnyx"),
        ("sms" = Option<String>, Query, description = "The ID of the SMS that a report is about.", example = "17-3")),
    request_body(content = Object, description = "The event, exactly as the gateway signed it.",
        example = json!({"data": {"event_type": "message.received", "payload": {"id": "4ee8c3a6"}}})),
    responses((status = 204, description = "The event is stored, or is of no concern")))]
async fn receive(
    api: Shared,
    Path(name): Path<String>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<StatusCode, Problem> {
    let body = read_body(body).await?;
    let view = api.consistent_view().await?;
    let gateway = view.find::<SmsGateway>(TenantId::PROVIDER, &name);
    let gateway = gateway.ok_or_else(|| Problem::not_found(format!("no SMS gateway {name}")))?;
    let request = webhook::Request { query: uri.query(), headers: &headers, body: &body };
    let action = request.read(gateway, jiff::Timestamp::now().as_second());
    if let Some(action) = action.map_err(|why| counted("unauthentic", Problem::bad_request(why)))? {
        match api.cluster.propose(Principal::Node(api.cluster.node_id()), None, action.into()).await?.outcome
        {
            Ok(_) => counted("committed", ()),
            // A repetition would not help.
            Err(Refusal::NoSuch(_) | Refusal::Invalid { .. }) => counted("refused", ()),
            Err(refusal) => return Err(counted("deferred", Problem::unavailable(refusal.to_string()))),
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

fn counted<T>(result: &'static str, value: T) -> T {
    metrics::counter!("tandem_sms_deliveries_total", "result" => result).increment(1);
    value
}
