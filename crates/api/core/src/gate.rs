//! Enforces a route's declaration before its handler runs: first the rights, then the body's size, then the share of
//! memory. Only then is the body read.

use std::net::Ipv4Addr;

use axum::body::Body;
use axum::extract::{FromRequestParts, RawPathParams, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use futures_util::FutureExt as _;
use tandem_state::config::UserRole;

use crate::api::Api;
use crate::connections::ConnectionSlot;
use crate::console_session::ConsoleSession;
use crate::problem::{Problem, field};
use crate::route_table::{Access, BodyLimit, Route};
use crate::session::Session;
use crate::shares::Client;
use crate::warnings::with_warnings;
use crate::workers::Priority;
use crate::{body, lists, workers};

/// A request with more JSON is handled on a worker thread, because parsing and copying it would hold up calls and Raft.
const LARGE_JSON: usize = 16 << 10;

pub(crate) async fn admit(
    State((api, route)): State<(Api, &'static Route)>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    let client = authorize(&api, route, &mut parts).await?;
    crate::guards::restored_copy::check(&api, &parts)?;
    route.check_parameters(parts.uri.query().unwrap_or_default())?;
    let warnings = lists::routes::ignored_conditions(route, parts.uri.query().unwrap_or_default()).await;
    parts.extensions.insert(route);
    let (bytes, memory) = body::read(&api, route.body, client, &parts.headers, body).await?;
    let is_text = matches!(route.body, BodyLimit::Text(_));
    let is_large = is_text && bytes.len() > LARGE_JSON;
    let address = parts.extensions.get::<ConnectionSlot>().map(ConnectionSlot::address);
    let handled =
        tandem_cluster::for_client(address, next.run(Request::from_parts(parts, Body::from(bytes))));
    let handled = workers::on_behalf_of(client, memory, handled);
    let handled =
        handled.map(move |response| if is_text { field::without_resource(response) } else { response });
    let handled = handled.map(move |response| with_warnings(response, &warnings));
    if !is_large {
        return Ok(handled.await);
    }
    let runtime = tokio::runtime::Handle::current();
    let handle = workers::run(&api.pools.large_json, Priority::Normal, move || runtime.block_on(handled));
    workers::on_behalf_of(client, None, handle).await
}

/// Checks the credentials, and leaves a token's [`Session`] in the request for the handler.
async fn authorize(api: &Api, route: &Route, parts: &mut Parts) -> Result<Client, Problem> {
    let source = parts.extensions.get::<ConnectionSlot>().map(ConnectionSlot::source);
    let host = Client::Host(source.unwrap_or(Ipv4Addr::UNSPECIFIED.into()));
    match route.access {
        Access::Public => Ok(host),
        Access::Console => ConsoleSession::from_request_parts(parts, api).await.map(|_| host),
        Access::Role(_) | Access::Paying(_) => {
            let session = Session::authenticate(parts, api).await?;
            let client = session.client();
            let session = crate::staff::view_as::narrow(api, session, parts).await?;
            route.check_rights(&session.identity).map_err(Problem::forbidden)?;
            crate::guards::moved::check(&session, &parts.method)?;
            if !route.access.admits_frozen_tenant(&parts.method) {
                crate::guards::freeze::check(&session)?;
            }
            if route.body != BodyLimit::None {
                check_tenant(api, &session, parts).await?;
            }
            parts.extensions.insert(session);
            Ok(client)
        }
    }
}

/// Refuses a body for another tenant. A reseller's customers are left to the handler, because one may just have been
/// created at another node, or be created by this request.
async fn check_tenant(api: &Api, session: &Session, parts: &mut Parts) -> Result<(), Problem> {
    if session.identity.role >= UserRole::Reseller {
        return Ok(());
    }
    let parameters = RawPathParams::from_request_parts(parts, api).await;
    let parameters = parameters.map_err(|rejection| Problem::not_found(rejection.body_text()))?;
    let tenant = parameters.iter().find(|(name, _)| *name == "tenant");
    tenant.map_or(Ok(()), |(_, tenant)| session.tenant(tenant).map(drop))
}
