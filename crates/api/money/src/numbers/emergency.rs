//! A tenant's settings for emergency calls, which its administrators can change, and its calls of the last hour.

use axum::extract::Path;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::numbers::emergency::{EmergencyView, StreetGuessView};
use tandem_api_core::warnings::Warned;
use tandem_state::config::Tenant;
use tandem_state::emergency::street::StreetParts;
use utoipa::{IntoParams, ToSchema};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(street_parts), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// The tenant's main number and default location. An omitted field keeps its value, and an empty string removes it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EmergencySettings {
    /// Main number. The DID that extensions present if they have none of their own. Example: `"+442079460100"`.
    main_number: Option<String>,
    /// Default location. The location of an emergency call for which no other is known. Example: `"london"`.
    default_location: Option<String>,
}

/// Get the emergency settings
///
/// Returns the emergency numbers, the main number, the default location, what is wrong with them, and the emergency
/// calls of the last hour.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/emergency", tag = "config",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = EmergencyView)))]
async fn get(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<EmergencyView>, Problem> {
    let (id, config) = session.tenant(&tenant)?;
    Ok(session.respond(EmergencyView::of(&session.view, id, config)))
}

/// Set the main number and the default location
///
/// Changes these two fields of the tenant. Its administrators may do so.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/emergency", tag = "config", params(("tenant" = String, Path)),
    request_body = EmergencySettings, responses((status = 200, body = EmergencyView)))]
async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<EmergencySettings>,
) -> Result<Warned<JsonResponse<EmergencyView>>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let mut config = session.tenant(&tenant)?.1.clone();
        let is_set = |name: &String| !name.is_empty();
        config.main_number = body.main_number.clone().or(config.main_number).filter(is_set);
        config.default_location = body.default_location.clone().or(config.default_location).filter(is_set);
        Ok(config)
    };
    let done = edit(&api, session, key, &tenant, change).await?;
    Ok(done.map(|(position, config)| {
        JsonResponse::ok(position, EmergencyView::of(&api.cluster.view(), id, &config))
    }))
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct StreetQuery {
    /// The line `street` of an address.
    #[serde(default)]
    #[param(example = "Unit 5, 20 Mill Lane")]
    street: String,
}

/// Split a street into its parts
///
/// Returns the parts that an emergency call sends for a location with this street and without `street_parts`. It changes
/// nothing.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/emergency/street-parts", tag = "config",
    params(("tenant" = String, Path), StreetQuery, ReadConsistency), responses((status = 200, body = StreetGuessView)))]
async fn street_parts(
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<StreetQuery>,
) -> Result<JsonResponse<StreetGuessView>, Problem> {
    session.tenant(&tenant)?;
    let (parts, rest) = StreetParts::guess(&query.street);
    Ok(session.respond(StreetGuessView { parts, rest }))
}
