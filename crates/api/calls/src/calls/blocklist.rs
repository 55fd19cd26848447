//! A tenant's blocklist, which its administrators can change.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_state::config::{Resource, Tenant};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(change), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// The external callers whose calls a tenant rejects.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BlocklistView {
    /// Callers. Each is a number, the beginning of numbers and a `*`, or `anonymous`.
    /// Example: `["+44870*","anonymous"]`.
    callers: Vec<String>,
}

/// A change to the blocklist. The tenant's dial rules convert entries in national form.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct BlocklistChange {
    /// Entries to add. Each is a number, the beginning of numbers and a `*`, or `anonymous`. Example: `["+44870*"]`.
    add: Vec<String>,
    /// Entries to remove. One that is not on the list is ignored. Example: `["anonymous"]`.
    remove: Vec<String>,
}

/// Get the blocklist
#[utoipa::path(get, path = "/v1/tenants/{tenant}/blocklist", tag = "config",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = BlocklistView)))]
async fn get(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<BlocklistView>, Problem> {
    let (_, config) = session.tenant(&tenant)?;
    Ok(session.respond(BlocklistView { callers: config.blocklist.clone().unwrap_or_default() }))
}

/// Block or unblock callers
///
/// Adds entries to the tenant's `blocklist` and removes others, all or none. Its administrators may do so.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/blocklist", tag = "config", params(("tenant" = String, Path)),
    request_body = BlocklistChange, responses((status = 200, body = BlocklistView)))]
async fn change(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<BlocklistChange>,
) -> Result<JsonResponse<BlocklistView>, Problem> {
    let changed = |session: &Session| -> Result<Tenant, Problem> {
        let mut config = session.tenant(&tenant)?.1.clone();
        config.change_blocklist(&body.add, &body.remove);
        config.check()?;
        Ok(config)
    };
    let (position, config) = edit(&api, session, key, &tenant, changed).await?.into_value();
    Ok(JsonResponse::ok(position, BlocklistView { callers: config.blocklist.unwrap_or_default() }))
}
