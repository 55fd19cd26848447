//! A tenant's music on hold, which its administrators can choose.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::media_file::references;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_state::config::{ConfigChange, Object, Tenant};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(put), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// The tenant's music on hold.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HoldMusic {
    /// Music on hold. The name of an uploaded audio file. If empty, the prompt `hold-music` plays. Example: `"jazz"`.
    hold_music: String,
}

/// Choose the music on hold
///
/// Changes the tenant's field `hold_music`. Its administrators may do so.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/hold-music", tag = "objects", params(("tenant" = String, Path)),
    request_body = HoldMusic, responses((status = 200, body = HoldMusic)))]
async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<HoldMusic>,
) -> Result<JsonResponse<HoldMusic>, Problem> {
    let file = Some(body.hold_music.clone()).filter(|name| !name.is_empty());
    let chosen = Tenant { hold_music: file.clone(), ..session.tenant(&tenant)?.1.clone() };
    references::check_changes(&api, &session.view, &[ConfigChange::tenant(chosen)]).await?;
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (id, config) = session.tenant(&tenant)?;
        if file.as_ref().is_some_and(|name| session.view.find::<Object>(id, name).is_none()) {
            return Err(Problem::invalid(
                "hold_music",
                "the music must be one of the tenant's files; upload it first",
            ));
        }
        Ok(Tenant { hold_music: file.clone(), ..config.clone() })
    };
    let (position, _) = edit(&api, session, key, &tenant, change).await?.into_value();
    Ok(JsonResponse::ok(position, body))
}
