//! Failed SIP registrations, and the hosts that are banned after failed logins.

use std::net::{IpAddr, Ipv4Addr};
use std::ops::Bound;

use axum::http::StatusCode;
use tandem_api_core::api::Shared;
use tandem_api_core::change::WriteRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{AuthFailureView, BanView};
use tandem_state::{AuthFailureKey, Command, TenantId};

type AuthFailureList = Result<List<AuthFailureView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(bans), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(lift), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// List all failed registrations
///
/// Returns the phones that were refused in the last day, including those whose SIP domain belongs to no tenant.
#[utoipa::path(get, path = "/v1/registrations/refused", tag = "registrations", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AuthFailureView>)))]
pub(crate) async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| read(session, None, page)).await
}

/// List a tenant's failed registrations
///
/// Returns the tenant's phones that were refused in the last day.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/registrations/refused", tag = "registrations",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<AuthFailureView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        read(session, Some(tenant), page)
    })
    .await
}

fn read(session: &Session, tenant: Option<TenantId>, page: &PageQuery) -> AuthFailureList {
    let from = page.after::<AuthFailureKey>()?.map_or(Bound::Unbounded, Bound::Excluded);
    let following = session.view.registrations.failures().range((from, Bound::Unbounded));
    let following = following.filter(|(_, one)| tenant.is_none() || one.report.tenant == tenant);
    let (found, next_cursor) = page.paginate(following, |(row, _)| (*row).clone())?;
    let items = found.into_iter().map(|(_, one)| AuthFailureView::of(&session.view, one)).collect();
    Ok(List { items, next_cursor })
}

/// List banned hosts
///
/// Returns the hosts that are banned after too many failed SIP logins. Phones that are already registered from such a
/// host keep working.
#[utoipa::path(get, path = "/v1/bans", tag = "registrations", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<BanView>)))]
pub(crate) async fn bans(api: Shared, list: Listing) -> Listed {
    list.read(move |session, page| {
        let now = api.cluster.now();
        let from = page.after::<IpAddr>()?.map_or(Bound::Unbounded, Bound::Excluded);
        let following = session.view.registrations.failing_hosts().range((from, Bound::Unbounded));
        let following = following.filter(|(_, guesser)| guesser.banned_until > now);
        let (found, next_cursor) = page.paginate(following, |(address, _)| **address)?;
        let items = found.into_iter().map(|(address, guesser)| BanView::of(*address, guesser)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Lift a ban
///
/// Lets the host authenticate again. `address` is the IP address, or the IPv6 /64 network, as the list of bans shows
/// it.
#[utoipa::path(delete, path = "/v1/bans/{address}", tag = "registrations", params(("address" = String, Path)),
    responses((status = 204, description = "The ban is lifted")))]
pub(crate) async fn lift(
    api: Shared,
    Path(address): Path<String>,
    WriteRequest { session, key, .. }: WriteRequest,
) -> Result<StatusCode, Problem> {
    let unspecified = IpAddr::V4(Ipv4Addr::UNSPECIFIED);
    let address = address
        .strip_suffix("/64")
        .unwrap_or(&address)
        .parse()
        .ok()
        .filter(|address| *address != unspecified);
    let address =
        address.ok_or_else(|| Problem::bad_parameter("address", "address must be an IP address"))?;
    let command = Command::LiftBan { address };
    api.cluster.propose(session.principal(), key, command).await?.outcome?;
    Ok(StatusCode::NO_CONTENT)
}
