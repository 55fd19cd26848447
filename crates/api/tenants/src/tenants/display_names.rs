//! The display names that a tenant's administrators cannot set with a resource's own `PUT`: the tenant's, and a file's.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_state::config::{Object, Tenant};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_tenant), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(of_object), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// A new display name.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DisplayNameBody {
    /// Display name. The name that people see, up to 128 bytes. An empty string removes it. Example: `"Front Desk"`.
    #[serde(default)]
    display_name: String,
}

impl DisplayNameBody {
    fn stored(&self) -> Option<String> {
        Some(self.display_name.trim().to_owned()).filter(|name| !name.is_empty())
    }
}

/// Set a tenant's display name
///
/// Changes only this field of the tenant. Its administrators may do so.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/display-name", tag = "tenants", params(("tenant" = String, Path)),
    request_body = DisplayNameBody, responses((status = 204, description = "The display name is set")))]
pub(crate) async fn of_tenant(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<DisplayNameBody>,
) -> Result<NoContent, Problem> {
    let change = |session: &Session| -> Result<Tenant, Problem> {
        Ok(Tenant { display_name: body.stored(), ..session.tenant(&name)?.1.clone() })
    };
    let (position, _) = edit(&api, session, key, &name, change).await?.into_value();
    Ok(NoContent { position })
}

/// Set a file's display name
///
/// The display name stays when the file is uploaded again.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/objects/{name}/display-name", tag = "objects",
    params(("tenant" = String, Path), ("name" = String, Path)),
    request_body = DisplayNameBody, responses((status = 204, description = "The display name is set")))]
pub(crate) async fn of_object(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<DisplayNameBody>,
) -> Result<NoContent, Problem> {
    let change = |session: &Session| -> Result<Object, Problem> {
        let object = session.view.find::<Object>(session.tenant(&tenant)?.0, &name);
        let object = object.ok_or_else(|| Problem::not_found(format!("no object {name}")))?;
        Ok(Object { display_name: body.stored(), ..object.clone() })
    };
    let (position, _) = edit(&api, session, key, &tenant, change).await?.into_value();
    Ok(NoContent { position })
}
