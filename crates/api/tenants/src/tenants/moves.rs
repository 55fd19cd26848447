//! Starts, shows and cancels the moves of tenants to another cluster, and takes those that arrive here.

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, Upload, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::moves::{TenantMoveBody, TenantMoveReceipt, TenantMoveView, TenantMovesView};
use tandem_encoding::{ApplyVersion, decode};
use tandem_state::bounds::FILE_MAX;
use tandem_state::config::{Proxy, Secret};
use tandem_state::moves::{ArrivalStep, DepartureStep, Destination, MoveAction, SipAddress};
use tandem_state::{Reply, Role, State, Transport, message};
use utoipa::IntoParams;

const ITEM_MAX: usize = FILE_MAX as usize;
/// The most addresses that are looked up.
const SIP_MAX: usize = 192;

type MoveResult = Result<JsonResponse<TenantMoveView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(start), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(cancel), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(receive), Access::OPERATOR, BodyLimit::File(ITEM_MAX), ListKind::No);
}

/// Move a tenant to another cluster
///
/// Starts the [move](../operations/moving-tenants.md), which the cluster then finishes or undoes by itself. A reseller
/// moves with its customers. For a move that has started, the request replaces the token and the SIP addresses.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/move", tag = "migration", params(("tenant" = String, Path)),
    request_body = TenantMoveBody, responses((status = 200, body = TenantMoveView)))]
pub(crate) async fn start(
    api: Shared,
    Path(tenant): Path<String>,
    request: JsonRequest<TenantMoveBody>,
) -> MoveResult {
    let JsonRequest { session, key, body } = request;
    session.tenant(&tenant)?;
    let urls: Vec<&str> = body.to.split(',').map(|url| url.trim().trim_end_matches('/')).collect();
    if !urls.iter().all(|url| url.starts_with("https://") || url.starts_with("http://")) {
        return Err(Problem::invalid(
            "to",
            message!(needs_url, "is not a URL that begins with https:// or http://"),
        ));
    }
    if body.sip.len() > SIP_MAX {
        return Err(Problem::invalid(
            "sip",
            message!(at_most(most = SIP_MAX), "has more than {SIP_MAX} addresses"),
        ));
    }
    let mut sip = Vec::new();
    for written in &body.sip {
        sip.extend(resolve(written).await?);
    }
    let mut secret = [0; 32];
    let id = getrandom::fill(&mut secret).and_then(|()| getrandom::u64()).map_err(|_| Problem::internal())?;
    let secret = secret.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"));
    let to = Destination { id, url: urls.join(","), token: Secret(body.token), key: Secret(secret), sip };
    let done = execute(&api, &session, key, MoveAction::Start(tenant.clone(), to).into()).await?;
    show(&api, &tenant, done.position)
}

/// The addresses are stored, so that forwarding needs no DNS.
async fn resolve(written: &str) -> Result<Vec<SipAddress>, Problem> {
    let Proxy { host, port, transport } = Proxy::parse("sip", written)?;
    let transport = transport.unwrap_or(Transport::Udp);
    let port = port.unwrap_or(if transport == Transport::Tls { 5061 } else { 5060 });
    let found = tokio::net::lookup_host((host, port)).await;
    let found = found.map_err(|_| Problem::invalid("sip", format!("has the unknown host {host}")))?;
    Ok(found.map(|address| SipAddress { transport, address, host: host.to_owned() }).collect())
}

fn show(api: &Api, tenant: &str, position: u64) -> MoveResult {
    let view = TenantMoveView::of(&api.cluster.view(), tenant);
    Ok(JsonResponse::ok(position, view.ok_or_else(|| no_move(tenant))?))
}

fn no_move(tenant: &str) -> Problem {
    Problem::not_found(format!("no move of tenant {tenant}"))
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct CancelOptions {
    /// Resume the tenant here without asking the other cluster. **If that cluster still has it, both charge it.**
    #[serde(default)]
    force: bool,
}

/// Cancel a tenant's move
///
/// Undoes the move, unless the other cluster has activated the tenant. If that is not known yet, the phase is
/// `withdrawing` until the other cluster has responded.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/move", tag = "migration",
    params(("tenant" = String, Path), CancelOptions), responses((status = 200, body = TenantMoveView)))]
pub(crate) async fn cancel(
    api: Shared,
    Path(tenant): Path<String>,
    Query(options): Query<CancelOptions>,
    WriteRequest { session, key }: WriteRequest,
) -> MoveResult {
    let view = api.consistent_view().await?;
    let id = view.moves.departures().get(&tenant).ok_or_else(|| no_move(&tenant))?.to.id;
    let step = match options.force {
        true => DepartureStep::Reclaim,
        false => DepartureStep::Cancel("An operator has cancelled the move.".to_owned()),
    };
    let done = execute(&api, &session, key, MoveAction::Depart(tenant.clone(), id, step).into()).await?;
    show(&api, &tenant, done.position)
}

/// Show the moves of tenants
///
/// Returns the latest move of each tenant out of this cluster, and the SIP addresses for a move into it.
#[utoipa::path(get, path = "/v1/tenant-moves", tag = "migration", params(ReadConsistency),
    responses((status = 200, body = TenantMovesView)))]
pub(crate) async fn list(session: Session) -> JsonResponse<TenantMovesView> {
    let view = &session.view;
    let moves = view.moves.departures().keys().filter_map(|name| TenantMoveView::of(view, name)).collect();
    session.respond(TenantMovesView { moves, sip: sip_addresses(view) })
}

fn sip_addresses(view: &State) -> Vec<String> {
    let nodes = view.nodes.records().values().filter(|node| node.role == Role::Full);
    let written = nodes.filter_map(|node| {
        let (access, host) = (node.phone_access.as_ref()?, &node.sip_advertise);
        let transport = match access.transport {
            Transport::Udp => "udp",
            Transport::Tcp => "tcp",
            Transport::Tls => "tls",
            Transport::Ws | Transport::Wss => return None,
        };
        let host =
            if host.contains(':') && !host.starts_with('[') { format!("[{host}]") } else { host.clone() };
        Some(format!("sip:{host}:{};transport={transport}", access.sip_port))
    });
    written.collect()
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ItemOptions {
    /// The body is a stored file that a later step refers to.
    #[serde(default)]
    file: bool,
}

/// Take a step of another cluster's move
///
/// Only the cluster from which a tenant moves calls this route. A repeated request has no further effect.
#[utoipa::path(post, path = "/v1/tenant-moves", tag = "migration", params(ItemOptions),
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, body = TenantMoveReceipt)))]
pub(crate) async fn receive(
    api: Shared,
    Query(options): Query<ItemOptions>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<TenantMoveReceipt>, Problem> {
    if options.file {
        api.cluster.store_file(bytes).await?;
        return Ok(JsonResponse::ok(api.cluster.applied(), TenantMoveReceipt { next: None }));
    }
    let step = decode::<(u64, ArrivalStep)>(&bytes, ApplyVersion(session.view.apply_version));
    let (id, mut step) = step.map_err(|error| Problem::bad_request(format!("unreadable step: {error}")))?;
    connect_phones(&api, &mut step);
    let done = execute(&api, &session, None, MoveAction::Arrive(id, step).into()).await?;
    let next = if let Reply::Placed(expected) = done.reply { Some(expected) } else { None };
    Ok(JsonResponse::ok(done.position, TenantMoveReceipt { next }))
}

/// Makes this node the near end of the flows to the old cluster.
fn connect_phones(api: &Api, step: &mut ArrivalStep) {
    let ArrivalStep::Adopt(phones) = step else { return };
    let locals = api.switch.udp_addresses();
    phones.retain_mut(|(_, binding, _)| {
        let flow = &mut binding.flow;
        let Some(local) = locals.iter().find(|local| local.is_ipv4() == flow.remote.is_ipv4()) else {
            return false;
        };
        (flow.node, flow.local) = (api.cluster.node_id(), *local);
        true
    });
}
