//! A customer's standing: restricting, suspending, resuming, terminating and freezing it, its probation and dunning.

use axum::body::HttpBody as _;
use axum::extract::{FromRequest, Request};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::standing::{PostponementBody, StandingBody, StandingView};
use tandem_state::commerce::{Standing, TenantAction};

use crate::commerce::{act, parse_time};

type StandingResponse = Result<JsonResponse<StandingView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(restrict), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(suspend), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(resume), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(terminate), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(freeze), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(unfreeze), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(lift_probation), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(postpone_dunning), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// A write request whose body with the reason can be omitted.
struct Reasoned(WriteRequest, String);

impl FromRequest<Api> for Reasoned {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        if request.body().is_end_stream() {
            return Ok(Reasoned(WriteRequest::from_request(request, api).await?, String::new()));
        }
        let JsonRequest { session, key, body } =
            JsonRequest::<StandingBody>::from_request(request, api).await?;
        Ok(Reasoned(WriteRequest { session, key }, body.reason))
    }
}

/// Commits an action of staff. A reseller is staff for its customers, but not for its own tenant.
async fn change(
    api: &Api,
    WriteRequest { mut session, key }: WriteRequest,
    tenant: &str,
    action: Result<TenantAction, Problem>,
) -> StandingResponse {
    let (tenant, _) = session.tenant(tenant)?;
    session.require_reseller(tenant)?;
    act(api, &mut session, key, tenant, action).await?;
    Ok(session.respond(StandingView::of(&session.view, tenant)))
}

async fn set(
    api: &Api,
    tenant: &str,
    Reasoned(request, reason): Reasoned,
    standing: Standing,
) -> StandingResponse {
    let action = TenantAction::SetStanding { standing, reason, by_operator: request.session.is_operator() };
    change(api, request, tenant, Ok(action)).await
}

/// Get a tenant's standing
///
/// Says whether the tenant is active, restricted, suspended or terminated, and why.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/standing", tag = "standing",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = StandingView)))]
async fn show(session: Session, Path(tenant): Path<String>) -> StandingResponse {
    Ok(session.respond(StandingView::of(&session.view, session.tenant(&tenant)?.0)))
}

/// Restrict a tenant
///
/// Refuses the tenant's outbound calls and orders until staff resume it. Emergency calls still work.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/restrict", tag = "standing",
    params(("tenant" = String, Path)), request_body = StandingBody, responses((status = 200, body = StandingView)))]
async fn restrict(api: Shared, Path(tenant): Path<String>, request: Reasoned) -> StandingResponse {
    set(&api, &tenant, request, Standing::Restricted).await
}

/// Suspend a tenant
///
/// Refuses all of the tenant's calls and orders until staff resume it. Emergency calls still work, and the monthly fees
/// continue.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/suspend", tag = "standing",
    params(("tenant" = String, Path)), request_body = StandingBody, responses((status = 200, body = StandingView)))]
async fn suspend(api: Shared, Path(tenant): Path<String>, request: Reasoned) -> StandingResponse {
    set(&api, &tenant, request, Standing::Suspended).await
}

/// Resume a tenant
///
/// Lifts a restriction, suspension or termination by staff. A dunning step stays until the overdue invoices are paid. A
/// reseller cannot lift a hold of the provider.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/resume", tag = "standing",
    params(("tenant" = String, Path)), responses((status = 200, body = StandingView)))]
async fn resume(api: Shared, Path(tenant): Path<String>, request: WriteRequest) -> StandingResponse {
    set(&api, &tenant, Reasoned(request, String::new()), Standing::Active).await
}

/// Terminate a tenant
///
/// Suspends and freezes the tenant, cancels its pending orders, releases its DIDs, and ends its plans and add-ons. Its
/// other configuration, records and invoices stay. It charges nothing for a minimum term, unless a
/// notice has set a charge. Fails while a port order is in progress.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/terminate", tag = "standing",
    params(("tenant" = String, Path)), request_body = StandingBody, responses((status = 200, body = StandingView)))]
async fn terminate(api: Shared, Path(tenant): Path<String>, request: Reasoned) -> StandingResponse {
    set(&api, &tenant, request, Standing::Terminated).await
}

async fn set_frozen(
    api: &Api,
    tenant: &str,
    Reasoned(request, reason): Reasoned,
    frozen: bool,
) -> StandingResponse {
    let action = TenantAction::SetFrozen { frozen, reason, by_operator: request.session.is_operator() };
    change(api, request, tenant, Ok(action)).await
}

/// Freeze a tenant
///
/// Leaves the tenant's users and tokens only logging in, reading, paying and revoking tokens. Calls go on; suspend the
/// tenant to refuse them.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/freeze", tag = "standing",
    params(("tenant" = String, Path)), request_body = StandingBody, responses((status = 200, body = StandingView)))]
async fn freeze(api: Shared, Path(tenant): Path<String>, request: Reasoned) -> StandingResponse {
    set_frozen(&api, &tenant, request, true).await
}

/// Unfreeze a tenant
///
/// Lifts a freeze. A terminated tenant stays frozen until staff resume it. A reseller cannot lift a freeze by
/// the provider.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/unfreeze", tag = "standing",
    params(("tenant" = String, Path)), responses((status = 200, body = StandingView)))]
async fn unfreeze(api: Shared, Path(tenant): Path<String>, request: WriteRequest) -> StandingResponse {
    set_frozen(&api, &tenant, Reasoned(request, String::new()), false).await
}

/// Lift a tenant's probation
///
/// Removes the spend cap and the limits on destinations, numbers, e-mail and speech that a new account gets at its
/// sign-up.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/lift-probation", tag = "standing",
    params(("tenant" = String, Path)), responses((status = 200, body = StandingView)))]
async fn lift_probation(api: Shared, Path(tenant): Path<String>, request: WriteRequest) -> StandingResponse {
    change(&api, request, &tenant, Ok(TenantAction::LiftProbation)).await
}

/// Postpone a tenant's dunning
///
/// Undoes the dunning steps, and takes none until the given time.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/standing/postpone-dunning", tag = "standing",
    params(("tenant" = String, Path)), request_body = PostponementBody, responses((status = 200, body = StandingView)))]
async fn postpone_dunning(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<PostponementBody>,
) -> StandingResponse {
    let (_, config) = session.tenant(&tenant)?;
    let action = match body.until.map(|text| parse_time("until", &text, config)).transpose()? {
        Some(until) if until <= session.view.time => {
            Err(Problem::invalid("until", "until must be in the future"))
        }
        until => Ok(TenantAction::PostponeDunning(until)),
    };
    change(&api, WriteRequest { session, key }, &tenant, action).await
}
