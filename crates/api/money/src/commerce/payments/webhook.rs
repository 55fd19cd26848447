//! Receives the events of payment gateways.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::read_body;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_billing::stripe::{self, SignatureError};
use tandem_integrations::{Method, send};
use tandem_state::commerce::{Action, GatewayReport, TenantAction};
use tandem_state::config::PaymentGateway;
use tandem_state::moves::MovePhase;
use tandem_state::{Principal, Refusal, State, TenantId};

use super::sealed;

const EVENT_BYTES_MAX: usize = 512 * 1024;
/// The header that counts the clusters which have passed an event on. Two clusters can each have the other's tenants.
const HOPS: &str = "tandem-hops";
const HOPS_MAX: u8 = 2;
const PASS_ON_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(receive), Access::Public, BodyLimit::Text(EVENT_BYTES_MAX), ListKind::No);
}

/// Receive a payment gateway's event
///
/// The gateway calls this route at any node, and authenticates by its signature instead of a token. Events may repeat
/// and come in any order. An event that is not about a payment that this cluster started at this gateway is passed on
/// to the clusters to which tenants have moved, and is otherwise ignored.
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
    let mut view = api.consistent_view().await?;
    let gateway = view.find::<PaymentGateway>(TenantId::PROVIDER, &name);
    authenticate(
        gateway.ok_or_else(|| Problem::not_found(format!("no payment gateway {name}")))?,
        &headers,
        &body,
    )?;
    let event =
        serde_json::from_slice(&body).map_err(|_| Problem::bad_request("the event is not valid JSON"))?;
    if let Some(payment) = stripe::sealed_payment_of(&view, &event) {
        view = sealed::unseal(&api, Principal::Node(api.cluster.node_id()), payment).await?;
    }
    if let Some((tenant, id, report)) = stripe::read_event(&view, &name, &event) {
        book(&api, tenant, id, report).await?;
        // The leader can seal the payment between the two commands. The gateway then repeats the event.
        if stripe::sealed_payment_of(&api.cluster.view(), &event).is_some() {
            return Err(sealed::overtaken());
        }
    } else {
        pass_on(&api, &view, &name, &headers, &body).await?;
    }
    Ok(StatusCode::OK)
}

/// Sends the event, with the gateway's signature, to each cluster that has taken over a tenant. Fails if one of them
/// cannot be reached, so that the gateway repeats the event. A cluster with another secret has its own endpoint.
async fn pass_on(
    api: &Api,
    view: &State,
    name: &str,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<(), Problem> {
    let header = |field: &str| headers.get(field).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let (signature, hops) = (header("stripe-signature"), header(HOPS).parse::<u8>().unwrap_or(0));
    let clusters = if hops < HOPS_MAX { new_clusters(view) } else { BTreeSet::new() };
    let mut is_complete = true;
    'clusters: for urls in clusters {
        for base in urls.split(',') {
            let url = format!("{base}/v1/payment-gateways/{name}/webhook");
            let Ok(request) = api.egress.request(TenantId::PROVIDER, Method::POST, &url) else { continue };
            let request = request
                .header("content-type", "application/json")
                .header("stripe-signature", signature)
                .header(HOPS, (hops + 1).to_string())
                .body(body.to_vec());
            let sent = send(request, PASS_ON_TIMEOUT, EVENT_BYTES_MAX).await;
            if sent.is_ok_and(|response| matches!(response.status.as_u16(), 200..=299 | 400 | 404)) {
                continue 'clusters;
            }
        }
        is_complete = false;
    }
    if is_complete {
        Ok(())
    } else {
        Err(Problem::unavailable("a cluster to which a tenant has moved does not respond"))
    }
}

/// The URLs of each cluster in which a tenant of this one is active, separated by commas.
fn new_clusters(view: &State) -> BTreeSet<String> {
    let all = view.moves.departures().values();
    let moved = all.filter(|one| matches!(one.phase, MovePhase::Draining | MovePhase::Moved));
    moved.map(|one| one.to.url.clone()).collect()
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
