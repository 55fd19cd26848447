//! The routes that a line test's client calls with the link's secret. The run is replicated and its session is not, so
//! a client can continue a run at another node.

use std::net::IpAddr;
use std::sync::Arc;

use axum::http::HeaderMap;
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::SmallJson;
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::token;
use tandem_api_core::views::phones::ice_server::IceServerView;
use tandem_api_core::views::phones::line_test::{
    LineLinkView, LineLoadView, LineProgressView, LineRunView, LineSessionView, scored,
};
use tandem_integrations::turn::TurnUser;
use tandem_media::line_test::{Busy, Load, Reading, Responder, Session};
use tandem_state::line_test::{Direction, LineTest, LineTestAction, Run, STARTS_MAX, Sample};
use tandem_state::{Principal, Role, State};
use utoipa::ToSchema;

use super::{id_of, random_hex};

/// The measured time of the ramp's first step, which gives a browser's result, and of each further step.
const FIRST_STEP_MS: u64 = 10_000;
const STEP_MS: u64 = 4_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(describe), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(open_session), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(add_sample), Access::Public, BodyLimit::SMALL, ListKind::No);
}

/// A request for a session of a line test.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct LineSessionBody {
    /// Calls. The most calls that the ramp tries. If omitted, as many as the link allows. Example: `20`.
    calls: Option<u32>,
    /// Steady calls. The calls of a long probe after the ramp. If omitted, the run ends with the ramp. Example: `1`.
    steady_calls: Option<u32>,
    /// Run. The ID of an interrupted run to continue. If omitted, a new run starts. Example: `"7b3d4c2e9c1f0e5a"`.
    run: Option<String>,
    /// Relayed. A new run goes through a TURN server, because the line carries no UDP.
    #[serde(default)]
    relayed: bool,
}

/// The client's measurements of the downstream in one interval.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct LineSampleBody {
    /// Session. The session's ID. Example: `"4c2e9c1f0e5a7b3d"`.
    session: String,
    /// Packets. The packets that arrived. Example: `498`.
    packets: u32,
    /// Lost packets. The packets that did not arrive. Example: `2`.
    lost: u32,
    /// Jitter. The interarrival jitter in microseconds. Example: `2100`.
    jitter_us: u32,
    /// Round-trip time. In microseconds. Example: `24500`.
    rtt_us: u32,
    /// Interruption. The milliseconds without a session before this sample. If omitted, none. Example: `0`.
    #[serde(default)]
    interrupted_ms: u32,
    /// Last sample. The run ends with this sample.
    #[serde(default)]
    last: bool,
}

/// Get a line test's link
///
/// Returns the prospect's name, the brand and the limits of a link. An expired link gets 404. No token is required.
#[utoipa::path(get, path = "/v1/line-test-links/{secret}", tag = "line_tests", security(()),
    params(("secret" = String, Path, description = "The last part of the link.")),
    responses((status = 200, body = LineLinkView)))]
async fn describe(
    api: Shared,
    headers: HeaderMap,
    Path(secret): Path<String>,
) -> Result<JsonResponse<LineLinkView>, Problem> {
    let (view, link) = find(&api, &secret).await?;
    // A proxy stands for all nodes, whose own URLs may be private.
    let is_direct = !tandem_api_core::proxies::is_proxied(&headers);
    let nodes = view.nodes.records().values().filter(|node| is_direct && node.role == Role::Full);
    let shown = LineLinkView {
        name: link.name.clone(),
        calls: link.calls,
        expires_at: tandem_api_core::time::rfc3339(link.expires),
        brand: tandem_state::tenants::brand_for(&view.common, &view.commerce, link.owner).cloned(),
        nodes: nodes.map(|node| node.api_url.clone()).collect(),
        turn: api.turn.is_some(),
    };
    Ok(JsonResponse::ok(view.position, shown))
}

/// Open a line test's session
///
/// Starts or continues a run, and opens a UDP port at this node. A link with three open sessions gets 429. A node that
/// has too many, or that needs its ports for calls, answers 503. No token is required.
#[utoipa::path(post, path = "/v1/line-test-links/{secret}/sessions", tag = "line_tests", security(()),
    params(("secret" = String, Path, description = "The last part of the link.")), request_body = LineSessionBody,
    responses((status = 201, body = LineSessionView)))]
async fn open_session(
    api: Shared,
    client: ClientNetwork,
    Path(secret): Path<String>,
    SmallJson(body): SmallJson<LineSessionBody>,
) -> Result<JsonResponse<LineSessionView>, Problem> {
    let ((view, link), id) = (find(&api, &secret).await?, id_of(&secret));
    if body.relayed && api.turn.is_none() {
        return Err(Problem::invalid("relayed", "this node has no TURN server"));
    }
    let run = match &body.run {
        Some(run) => find_in(&*api.consistent_view().await?, &secret)?.run(run).cloned(),
        None => Some(new_run(view.nodes.node_name(api.cluster.node_id()), &link, &body)?),
    };
    let (load, run) = (run.as_ref().and_then(next_load).zip(run))
        .ok_or_else(|| Problem::not_found("this run is finished or unknown; start a new one"))?;
    let access = view.nodes.records().get(&api.cluster.node_id()).and_then(|node| node.phone_access.as_ref());
    let at = access.and_then(|access| media_address(&access.rtp_addresses, client, run.is_relayed));
    let session = open(&api, &id, &run, load, at).await?;
    let shown = session_view(&api, &session, &run, load);
    if body.run.is_none()
        && let Err(problem) = commit(&api, LineTestAction::Start(id.clone(), run)).await
    {
        set_load(&api, id, session.credentials.ufrag, None).await?;
        return Err(problem);
    }
    Ok(JsonResponse::created(api.cluster.applied(), shown))
}

/// Add a sample to a line test
///
/// Stores the client's downstream with the upstream that this node measured, and returns the next load. A session that
/// has ended, or that has measured less than a second, gets 409. No token is required.
#[utoipa::path(post, path = "/v1/line-test-links/{secret}/samples", tag = "line_tests", security(()),
    params(("secret" = String, Path, description = "The last part of the link.")), request_body = LineSampleBody,
    responses((status = 200, body = LineProgressView)))]
async fn add_sample(
    api: Shared,
    Path(secret): Path<String>,
    SmallJson(body): SmallJson<LineSampleBody>,
) -> Result<JsonResponse<LineProgressView>, Problem> {
    let progress = store(&api, &secret, &body).await;
    // A session goes on only with a stored sample. Any other request has no right to end it.
    if !matches!(progress, Ok(None)) {
        let next = progress.as_ref().ok().and_then(|progress| progress.as_ref()?.load);
        set_load(&api, id_of(&secret), body.session, next.map(LineLoadView::load)).await?;
    }
    let progress =
        progress?.ok_or_else(|| Problem::conflict("this session has no measurement; open a new one"))?;
    Ok(JsonResponse::ok(api.cluster.applied(), progress))
}

/// `None` if the session has no reading.
async fn store(api: &Api, secret: &str, body: &LineSampleBody) -> Result<Option<LineProgressView>, Problem> {
    find(api, secret).await?;
    let (id, session) = (id_of(secret), body.session.clone());
    let reading = with_responder(api, move |responder| responder.read(&id, &session)).await?;
    let Some((run, upstream)) = reading else { return Ok(None) };
    let (sample, interrupted_ms, is_last) =
        (sample_of(upstream, body), body.interrupted_ms.into(), body.last);
    commit(
        api,
        LineTestAction::Measure { id: id_of(secret), run: run.clone(), sample, interrupted_ms, is_last },
    )
    .await?;
    let view = api.cluster.view();
    let link = find_in(&view, secret)?;
    let progress = |run| LineProgressView {
        run: LineRunView::of(&view, run),
        load: next_load(run).map(LineLoadView::of),
    };
    Ok(link.run(&run).map(progress))
}

fn sample_of(upstream: Reading, body: &LineSampleBody) -> Sample {
    let rtt_us = body.rtt_us.into();
    let direction =
        |packets, lost, jitter_us| scored(Direction { packets, lost, jitter_us, mos_x100: 0 }, rtt_us);
    Sample {
        duration_ms: upstream.duration_ms,
        calls: upstream.calls,
        up: direction(upstream.packets, upstream.lost, upstream.jitter_us),
        down: direction(body.packets.into(), body.lost.into(), body.jitter_us.into()),
        rtt_us,
        ..Sample::default()
    }
}

fn new_run(node: String, link: &LineTest, body: &LineSessionBody) -> Result<Run, Problem> {
    let (calls_max, steady_calls) = (body.calls.unwrap_or(link.calls), body.steady_calls.unwrap_or(0));
    if !(1..=link.calls).contains(&calls_max) {
        return Err(Problem::invalid("calls", format!("this link allows 1 to {} calls", link.calls)));
    }
    if steady_calls > calls_max {
        return Err(Problem::invalid("steady_calls", format!("this run allows at most {calls_max} calls")));
    }
    if link.starts >= STARTS_MAX {
        return Err(Problem::conflict(format!("this link was used {STARTS_MAX} times; ask for a new one")));
    }
    Ok(Run {
        id: random_hex::<8>()?,
        node,
        calls_max,
        steady_calls,
        is_relayed: body.relayed,
        ..Run::default()
    })
}

fn next_load(run: &Run) -> Option<Load> {
    let duration_ms = run.next_step().map(|_| if run.steps.is_empty() { FIRST_STEP_MS } else { STEP_MS });
    Some(Load { calls: run.next_calls()?, duration_ms })
}

/// The node's media address in the client's family. In a relayed run, the TURN server is the node's peer.
fn media_address(own: &[IpAddr], client: ClientNetwork, is_relayed: bool) -> Option<IpAddr> {
    let peer = client.0.filter(|_| !is_relayed)?;
    own.iter().copied().find(|address| address.is_ipv6() == peer.is_ipv6())
}

async fn open(api: &Api, id: &str, run: &Run, load: Load, at: Option<IpAddr>) -> Result<Session, Problem> {
    api.switch.readiness().map_err(|_| not_here())?;
    let calls_max = if load.duration_ms.is_some() { run.calls_max } else { load.calls };
    let (id, run) = (id.to_owned(), run.id.clone());
    let session =
        with_responder(api, move |responder| responder.open(&id, &run, calls_max, load, at)).await?;
    let result = match session {
        Ok(_) => "opened",
        Err(Busy::Link) => "link_busy",
        Err(Busy::Node) => "node_busy",
    };
    metrics::counter!("tandem_line_test_sessions_total", "result" => result).increment(1);
    session.map_err(|busy| match busy {
        Busy::Link => Problem::too_many("this link is already in use; try again in a minute", 15),
        Busy::Node => not_here(),
    })
}

fn session_view(api: &Api, session: &Session, run: &Run, load: Load) -> LineSessionView {
    LineSessionView {
        id: session.credentials.ufrag.clone(),
        run: run.id.clone(),
        address: session.address.ip().to_string(),
        port: session.address.port(),
        ice_password: session.credentials.password.clone(),
        fingerprint: token::hex(&session.fingerprint),
        load: LineLoadView::of(load),
        ice_servers: IceServerView::list(api.turn.as_deref().filter(|_| run.is_relayed), TurnUser::LineTests),
    }
}

async fn set_load(api: &Api, id: String, session: String, load: Option<Load>) -> Result<(), Problem> {
    match api.switch.line_responder() {
        Some(_) => with_responder(api, move |responder| responder.load(&id, &session, load)).await,
        None => Ok(()),
    }
}

/// Calls the responder on the blocking pool, because it shares locks with threads of low priority.
async fn with_responder<T: Send + 'static>(
    api: &Api,
    call: impl FnOnce(&dyn Responder) -> T + Send + 'static,
) -> Result<T, Problem> {
    let responder = api.switch.line_responder().ok_or_else(not_here)?;
    tandem_api_core::workers::blocking(move || call(&*responder)).await
}

fn not_here() -> Problem {
    Problem::unavailable("this node cannot run a line test now; try another node, or again in a few minutes")
}

async fn commit(api: &Api, action: LineTestAction) -> Result<(), Problem> {
    api.cluster.propose(Principal::Node(api.cluster.node_id()), None, action.into()).await?.outcome?;
    Ok(())
}

/// The link with this secret. Another node may just have created it.
async fn find(api: &Api, secret: &str) -> Result<(Arc<State>, Arc<LineTest>), Problem> {
    let mut view = api.cluster.view();
    if find_in(&view, secret).is_err() {
        view = api.consistent_view().await?;
    }
    let link = find_in(&view, secret)?;
    Ok((view, link))
}

fn find_in(view: &State, secret: &str) -> Result<Arc<LineTest>, Problem> {
    let link = view.line_tests.by_id().get(&id_of(secret));
    let link = link.filter(|link| link.hash == token::hash(secret) && link.expires > view.time);
    link.cloned()
        .ok_or_else(|| Problem::not_found("this link has expired or is incomplete; ask for a new one"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_direct_run_uses_the_clients_family_if_the_node_has_it() {
        let [ipv4, ipv6, peer] =
            ["192.0.2.1", "2001:db8::1", "2001:db8:7::"].map(|text| text.parse::<IpAddr>().unwrap());
        let client = ClientNetwork(Some(peer));
        assert_eq!(media_address(&[ipv4, ipv6], client, false), Some(ipv6));
        assert_eq!(media_address(&[ipv4, ipv6], ClientNetwork(Some(ipv4)), false), Some(ipv4));
        assert_eq!(media_address(&[ipv4, ipv6], client, true), None);
        assert_eq!(media_address(&[ipv4], client, false), None);
    }
}
