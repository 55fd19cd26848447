//! Changes several extensions in one action.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::{Map, Value};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::{check_references, if_all_unchanged, patched, until_settled};
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::{self, Warned};
use tandem_api_core::workers::blocking;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Kind};
use tandem_state::message;
use utoipa::ToSchema;

/// A larger patch, copied into each extension, would take much memory before the command is refused for its size.
const PATCH_BYTES_MAX: usize = 16 * 1024;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(change), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// One change for several extensions.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ExtensionChangeBody {
    /// Extensions. Their numbers. Example: `["101"]`.
    numbers: BTreeSet<String>,
    /// Patch. The fields to change, as for a `PATCH` of one extension. It has up to 16 KiB, and no secrets.
    /// Example: `{"group": "sales"}`.
    #[schema(value_type = Object)]
    patch: Map<String, Value>,
}

impl ExtensionChangeBody {
    fn check(&self) -> Result<(), Problem> {
        if self.numbers.is_empty() {
            return Err(Problem::invalid("numbers", "name at least one extension"));
        }
        if let Some(secret) =
            Kind::Extension.info().marked.write_only.iter().find(|name| self.patch.contains_key(**name))
        {
            return Err(Problem::invalid(*secret, format!("set {secret} for each extension by itself")));
        }
        if serde_json::to_vec(&self.patch).map_err(|_| Problem::internal())?.len() > PATCH_BYTES_MAX {
            return Err(Problem::invalid(
                "patch",
                message!(too_large(most = 16, unit = "KiB"), "the patch has more than {most} {unit}"),
            ));
        }
        Ok(())
    }

    fn changes(&self, session: &Session, tenant: &str) -> Result<Vec<ConfigChange>, Problem> {
        let ((id, _), mut changes) = (session.tenant(tenant)?, Vec::new());
        self.check()?;
        for number in &self.numbers {
            let stored = session.view.config().get(Kind::Extension, id, number);
            let stored = stored.ok_or_else(|| Problem::not_found(format!("no extension {number}")))?;
            changes.extend(patched(session, tenant, stored, self.patch.clone())?.1);
        }
        Ok(changes)
    }
}

/// Change several extensions
///
/// Applies one patch to all of the extensions, or to none. This is one entry of the change history, which can be
/// undone.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/extension-changes", tag = "extensions",
    params(("tenant" = String, Path)), request_body = ExtensionChangeBody,
    responses((status = 204, description = "The extensions are changed")))]
async fn change(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<ExtensionChangeBody>,
) -> Result<Warned<NoContent>, Problem> {
    session.view = api.consistent_view().await?;
    until_settled(&api, session, |session| attempt(&api, session, key.clone(), tenant.clone(), body.clone()))
        .await
}

async fn attempt(
    api: &Api,
    session: Session,
    key: Option<IdempotencyKey>,
    tenant: String,
    body: ExtensionChangeBody,
) -> Result<Warned<NoContent>, Problem> {
    let own = session.clone();
    let changes = blocking(move || body.changes(&own, &tenant)).await??;
    check_references(api, &session, &changes).await?;
    let done = warnings::configure(api, &session, key, if_all_unchanged(&session.view, changes)).await?;
    Ok(done.map(|position| NoContent { position }))
}
