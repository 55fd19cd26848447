//! The change history: who has changed which field, and the undo of an action.

pub(crate) mod fields;
mod undo;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::WriteRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::resources::{is_read_by_staff, roles_of};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::changes::ChangeView;
use tandem_api_core::views::principal;
use tandem_api_core::views::trash::kind_name;
use tandem_api_core::warnings::Warned;
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{ChangeQuery, ConfigAction};
use tandem_state::TenantId;
use tandem_state::config::Kind;
use tandem_state::config::history::RecordedChange;
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Archive);
    table.route(handler!(show_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(undo_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Archive);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(undo_own), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct OneResource {
    /// With `key`: only the changes of one resource of this type.
    #[param(example = "extension")]
    kind: Option<String>,
    /// That resource's name, number or address.
    key: Option<String>,
}

impl OneResource {
    fn parse(&self) -> Result<Option<(Kind, String)>, Problem> {
        let (name, key) = match (&self.kind, &self.key) {
            (None, None) => return Ok(None),
            (Some(name), Some(key)) => (name.replace('-', "_"), key),
            _ => return Err(Problem::bad_parameter("kind", "give both kind and key, or neither")),
        };
        let kind = Kind::ALL.iter().copied().find(|kind| kind_name(*kind) == name);
        let unknown =
            || Problem::bad_parameter("kind", "is not a type of resource, such as extension or ring_group");
        kind.map(|kind| Some((kind, (kind.info().normalize_key)(key)))).ok_or_else(unknown)
    }
}

/// List all changes
///
/// Returns the actions that have changed the configuration, newest first. `kind` and `key` select one of the provider's
/// own resources.
#[utoipa::path(get, path = "/v1/changes", tag = "changes", params(OneResource, PageQuery, ReadConsistency),
    responses((status = 200, body = List<ChangeView>)))]
async fn list_all(api: Shared, list: Listing, Query(one): Query<OneResource>) -> Listed {
    let resource = one.parse()?;
    read(api, list, resource.as_ref().map(|_| TenantId::PROVIDER), resource).await
}

/// List a tenant's changes
///
/// Returns the actions that have changed the tenant's configuration, newest first, with each field before and after.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/changes", tag = "changes",
    params(("tenant" = String, Path), OneResource, PageQuery, ReadConsistency),
    responses((status = 200, body = List<ChangeView>)))]
async fn list(
    api: Shared,
    list: Listing,
    Path(tenant): Path<String>,
    Query(one): Query<OneResource>,
) -> Listed {
    let owner = list.session().tenant(&tenant)?.0;
    read(api, list, Some(owner), one.parse()?).await
}

async fn read(
    api: Shared,
    list: Listing,
    owner: Option<TenantId>,
    resource: Option<(Kind, String)>,
) -> Listed {
    list.read(move |session, page| {
        let resource = resource.as_ref().map(|(kind, key)| (*kind, key.as_str()));
        let found =
            api.cluster.archive().changes(ChangeQuery { owner, resource }, page.cursor(), page.limit()?)?;
        let items = found.items.iter().filter_map(|action| view_of(session, owner, action)).collect();
        Ok(List { items, next_cursor: found.next_cursor })
    })
    .await
}

/// Get a change
///
/// Returns one action with all its fields.
#[utoipa::path(get, path = "/v1/changes/{id}", tag = "changes",
    params(("id" = u64, Path, example = 17), ReadConsistency), responses((status = 200, body = ChangeView)))]
async fn show_any(
    api: Shared,
    session: Session,
    Path(id): Path<u64>,
) -> Result<JsonResponse<ChangeView>, Problem> {
    Ok(session.respond(find(&api, &session, None, id).await?.1))
}

/// Get a tenant's change
///
/// Returns one action with all its fields in this tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/changes/{id}", tag = "changes",
    params(("tenant" = String, Path), ("id" = u64, Path, example = 17), ReadConsistency),
    responses((status = 200, body = ChangeView)))]
async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, u64)>,
) -> Result<JsonResponse<ChangeView>, Problem> {
    Ok(session.respond(find(&api, &session, Some(session.tenant(&tenant)?.0), id).await?.1))
}

/// Undo a change
///
/// Takes back a whole action, or nothing. The 409 lists each field that has changed since in `errors`.
#[utoipa::path(post, path = "/v1/changes/{id}/undo", tag = "changes", params(("id" = u64, Path, example = 17)),
    responses((status = 204, description = "The action is undone")))]
async fn undo_any(
    api: Shared,
    Path(id): Path<u64>,
    request: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    undo::undo(&api, request, None, id).await
}

/// Undo a tenant's change
///
/// Takes back all that an action has changed in this tenant, or nothing. You need the rights to make those changes
/// yourself. The 409 lists each field that has changed since in `errors`.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/changes/{id}/undo", tag = "changes",
    params(("tenant" = String, Path), ("id" = u64, Path, example = 17)),
    responses((status = 204, description = "The action is undone")))]
async fn undo_own(
    api: Shared,
    Path((tenant, id)): Path<(String, u64)>,
    request: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    let owner = request.session.tenant(&tenant)?.0;
    undo::undo(&api, request, Some(owner), id).await
}

/// An action with its changes of one owner, or of all, if the session may read any.
async fn find(
    api: &Api,
    session: &Session,
    owner: Option<TenantId>,
    id: u64,
) -> Result<(ConfigAction, ChangeView), Problem> {
    let (archive, session) = (api.cluster.archive(), session.clone());
    let work = move || {
        let found = archive.config_action(id)?.and_then(|mut action| {
            action.changes.retain(|one| owner.is_none_or(|owner| owner == one.owner));
            view_of(&session, owner, &action).map(|view| (action, view))
        });
        found.ok_or_else(|| Problem::not_found(format!("no change {id}")))
    };
    blocking(work).await?
}

fn is_readable(session: &Session, change: &RecordedChange) -> bool {
    session.identity.role >= roles_of(change.kind).0
        && is_read_by_staff(session, change.kind, change.owner == TenantId::PROVIDER)
}

/// `None` if the session may read none of its fields.
fn view_of(session: &Session, owner: Option<TenantId>, action: &ConfigAction) -> Option<ChangeView> {
    let readable = || action.changes.iter().filter(|one| is_readable(session, one));
    let first = readable().next()?;
    let principal = match owner {
        _ if !first.phone.is_empty() => format!("extension:{}", first.phone),
        Some(owner) if first.is_by_staff && !session.sells_to(owner) => "provider".to_owned(),
        _ => principal(&session.view, &action.principal),
    };
    let is_limited = session.identity.limited_to.is_some();
    let fields = Vec::from_iter(readable().flat_map(|one| fields::of(&session.view, one, is_limited)));
    let irreversible = action.changes.iter().find_map(undo::obstacle).map(str::to_owned);
    let (id, at, truncated) = (action.id, rfc3339(action.at), action.has_more);
    (!fields.is_empty()).then_some(ChangeView { id, at, principal, fields, truncated, irreversible })
}
