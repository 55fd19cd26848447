//! Receives the events of payment gateways.

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use tandem_billing::stripe::{self, SignatureError};
use tandem_state::commerce::{Action, GatewayReport, TenantAction};
use tandem_state::config::PaymentGateway;
use tandem_state::{Principal, Refusal, TenantId};

use crate::api::Api;
use crate::change::read_body;
use crate::problem::Problem;
use crate::query::Path;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;

const EVENT_BYTES_MAX: usize = 512 * 1024;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(receive), Access::Public, BodyLimit::Text(EVENT_BYTES_MAX), ListKind::No);
}

/// Receive a payment gateway's event
///
/// The gateway calls this route at any node, and authenticates by its signature instead of a token. Events may repeat
/// and come in any order. An event that is not about a payment that Tandem started at this gateway is ignored.
#[utoipa::path(post, path = "/v1/payment-gateways/{name}/webhook", tag = "money", security(()),
    params(("name" = String, Path, description = "The payment gateway's name.", example = "card"),
        ("Stripe-Signature" = String, Header, description = "The time and the signature of the body.",
            example = "t=1768469400,v1=5257a869e7ecebeda32affa62cdca3fa")),
    request_body(content = Object, description = "The event, exactly as the gateway signed it.",
        example = json!({"type": "checkout.session.completed", "data": {"object": {"id": "cs_a1b2c3"}}})),
    responses((status = 200, description = "The event is booked, or is of no concern")))]
pub(crate) async fn receive(
    api: Shared,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Result<StatusCode, Problem> {
    let body = read_body(body).await?;
    // The gateway does not repeat an event that was ignored, so this node must not lag.
    let view = api.consistent_view().await?;
    let gateway = view.find::<PaymentGateway>(TenantId::PROVIDER, &name);
    authenticate(
        gateway.ok_or_else(|| Problem::not_found(format!("no payment gateway {name}")))?,
        &headers,
        &body,
    )?;
    let event =
        serde_json::from_slice(&body).map_err(|_| Problem::bad_request("the event is not valid JSON"))?;
    if let Some((tenant, id, report)) = stripe::read_event(&view, &name, &event) {
        book(&api, tenant, id, report).await?;
    }
    Ok(StatusCode::OK)
}

fn authenticate(gateway: &PaymentGateway, headers: &HeaderMap, body: &[u8]) -> Result<(), Problem> {
    let header = headers.get("stripe-signature").and_then(|value| value.to_str().ok()).unwrap_or_default();
    let now_s = jiff::Timestamp::now().as_second();
    stripe::verify(&gateway.webhook_secret.0, header, body, now_s).map_err(|error| {
        let detail = match error {
            SignatureError::Mismatch => "the signature does not match; check the gateway's webhook_secret",
            SignatureError::Stale => {
                "the signature's time is more than 5 minutes from this node's; check its clock"
            }
        };
        Problem::bad_parameter("Stripe-Signature", detail)
    })
}

async fn book(api: &Api, tenant: TenantId, id: u64, report: GatewayReport) -> Result<(), Problem> {
    let command = Action::Tenant(tenant, TenantAction::ReportPayment(id, Box::new(report))).into();
    match api.cluster.propose(Principal::Node(api.cluster.node_id()), None, command).await?.outcome {
        Ok(_) => Ok(()),
        // The event is about a duplicate that was never used, or the tenant is gone. A repetition would not help.
        Err(refusal @ (Refusal::Conflict(_) | Refusal::NoSuch(_) | Refusal::NoTenant(_))) => {
            tracing::info!(payment = id, why = %refusal, "ignored a payment gateway's event");
            Ok(())
        }
        Err(refusal) => Err(refusal.into()),
    }
}
