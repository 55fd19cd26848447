//! The trash: deleted tenants and resources, their restore, and their deletion for good.

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{CommandResult, WriteRequest, execute, is_repeated};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::trash::{RestoredView, TrashEntryView};
use tandem_api_core::{caller_id, guards, resale};
use tandem_state::config::{ConfigChange, Kind};
use tandem_state::trash::{DeletedResource, TrashAction, TrashEntry};
use tandem_state::{Reply, TenantId};
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(restore_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(purge_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(restore), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(restore_message), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(purge), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RestoreOptions {
    /// Restore without the resources that conflict, and those that refer to them. They are deleted for good.
    #[serde(default)]
    skip_conflicts: bool,
}

impl RestoreOptions {
    fn action(&self, id: u64) -> TrashAction {
        if self.skip_conflicts { TrashAction::RestorePartly(id) } else { TrashAction::Restore(id) }
    }
}

/// List the trash
///
/// Returns the tenants and resources that were deleted and can still be restored, newest first.
#[utoipa::path(get, path = "/v1/trash", tag = "trash", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<TrashEntryView>)))]
async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| {
        let before: u64 = page.after()?.unwrap_or(u64::MAX);
        read(session, page, session.view.trash.entries().range(..before).rev().map(|(id, _)| *id))
    })
    .await
}

/// List a tenant's trash
///
/// Returns the tenant's resources that were deleted and can still be restored, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/trash", tag = "trash",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<TrashEntryView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, before): (TenantId, u64) =
            (session.tenant(&tenant)?.0, page.after()?.unwrap_or(u64::MAX));
        read(session, page, session.view.trash.ids_of(tenant).rev().filter(|id| *id < before))
    })
    .await
}

fn read(
    session: &Session,
    page: &PageQuery,
    ids: impl Iterator<Item = u64>,
) -> Result<List<TrashEntryView>, Problem> {
    let (found, next_cursor) = page.paginate(ids, |id| *id)?;
    let view = |id: u64| {
        session.view.trash.entries().get(&id).map(|entry| TrashEntryView::of(&session.view, id, entry))
    };
    Ok(List { items: found.into_iter().filter_map(view).collect(), next_cursor })
}

/// Restore from the trash
///
/// Brings back a tenant or resource with what was deleted along with it. Passwords work again; tokens do not return. If
/// anything conflicts, such as a name or a DID that is in use, nothing is restored, and the 409 lists the conflicts.
#[utoipa::path(post, path = "/v1/trash/{id}/restore", tag = "trash", params(("id" = u64, Path, example = 17), RestoreOptions),
    responses((status = 200, body = RestoredView)))]
async fn restore_any(
    api: Shared,
    Path(id): Path<u64>,
    Query(options): Query<RestoreOptions>,
    request: WriteRequest,
) -> Result<JsonResponse<RestoredView>, Problem> {
    act(&api, request, None, options.action(id)).await.map(restored)
}

/// Purge from the trash
///
/// Deletes an entry and its audio for good. Purging a tenant also purges its other entries.
#[utoipa::path(delete, path = "/v1/trash/{id}", tag = "trash", params(("id" = u64, Path, example = 17)),
    responses((status = 204, description = "The entry is purged")))]
async fn purge_any(api: Shared, Path(id): Path<u64>, request: WriteRequest) -> Result<NoContent, Problem> {
    act(&api, request, None, TrashAction::Purge(id)).await.map(|done| NoContent { position: done.position })
}

/// Restore from a tenant's trash
///
/// Brings back a resource with what was deleted along with it. It needs the same rights as creating the resource, so
/// only an operator restores a DID. If anything conflicts, nothing is restored, and the 409 lists the conflicts.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/trash/{id}/restore", tag = "trash",
    params(("tenant" = String, Path), ("id" = u64, Path, example = 17), RestoreOptions),
    responses((status = 200, body = RestoredView)))]
async fn restore(
    api: Shared,
    Path((tenant, id)): Path<(String, u64)>,
    Query(options): Query<RestoreOptions>,
    request: WriteRequest,
) -> Result<JsonResponse<RestoredView>, Problem> {
    act(&api, request, Some(tenant.as_str()), options.action(id)).await.map(restored)
}

/// Purge from a tenant's trash
///
/// Deletes an entry and its audio for good. It needs the same rights as creating the resource.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/trash/{id}", tag = "trash",
    params(("tenant" = String, Path), ("id" = u64, Path, example = 17)),
    responses((status = 204, description = "The entry is purged")))]
async fn purge(
    api: Shared,
    Path((tenant, id)): Path<(String, u64)>,
    request: WriteRequest,
) -> Result<NoContent, Problem> {
    act(&api, request, Some(tenant.as_str()), TrashAction::Purge(id))
        .await
        .map(|done| NoContent { position: done.position })
}

/// Restore a deleted message
///
/// Brings a voicemail message or a fax back from the trash. Users can restore those of their own mailboxes.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/messages/{id}/restore", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The message is restored")))]
async fn restore_message(
    api: Shared,
    Path((tenant, message)): Path<(String, String)>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    session.view = api.consistent_view().await?;
    let trash = &session.view.trash;
    // A mailbox that was deleted after the message may have passed its number to another person.
    let mut gone = std::collections::BTreeSet::new();
    let is_meant = |id: &u64| match trash.items_of(*id).next().map(|item| &item.resource) {
        Some(DeletedResource::VoicemailMessage(one)) => {
            one.id == message
                && !gone.contains(&one.extension)
                && tandem_api_core::resources::is_visible(&session, &**one)
        }
        _ => {
            gone.extend(trash.items_of(*id).filter_map(|item| match &item.resource {
                DeletedResource::Extension(one) => Some(one.number.clone()),
                DeletedResource::SharedMailbox(one) => Some(one.number.clone()),
                _ => None,
            }));
            false
        }
    };
    let id = trash.ids_of(session.tenant(&tenant)?.0).rfind(is_meant);
    let id = id.ok_or_else(|| Problem::not_found(format!("the trash has no message {message}")))?;
    Ok(NoContent { position: execute(&api, &session, key, TrashAction::Restore(id).into()).await?.position })
}

fn restored(CommandResult { position, reply }: CommandResult) -> JsonResponse<RestoredView> {
    let left_out = if let Reply::Configured(names) = reply { names } else { Vec::new() };
    JsonResponse::ok(position, RestoredView { left_out })
}

async fn act(
    api: &Api,
    WriteRequest { mut session, key }: WriteRequest,
    tenant: Option<&str>,
    action: TrashAction,
) -> Result<CommandResult, Problem> {
    // The deletion may have gone through another node a moment ago.
    session.view = api.consistent_view().await?;
    let owner = tenant.map(|name| session.tenant(name).map(|(id, _)| id)).transpose()?;
    let id = action.id();
    match session.view.trash.entries().get(&id).filter(|entry| owner.is_none_or(|owner| owner == entry.owner))
    {
        Some(entry) => {
            check_role(&session, id, entry)?;
            if action != TrashAction::Purge(id) {
                check_restore(api, &session, id, entry).await?;
            }
        }
        // The repetition gets the first request's outcome.
        None if is_repeated(&session, key.as_ref()) => {}
        None => return Err(Problem::not_found(format!("no trash entry {id}"))),
    }
    execute(api, &session, key, action.into()).await
}

pub(super) fn check_role(session: &Session, id: u64, entry: &TrashEntry) -> Result<(), Problem> {
    if session.view.trash.items_of(id).next().is_some_and(|item| item.resource.needs_operator()) {
        session.require_operator()?;
    }
    if entry.kind == Kind::ResalePrice {
        resale::check_price_owner(session, entry.owner)?;
    }
    Ok(())
}

/// The rules of a PUT that depend on who asks.
pub(super) async fn check_restore(
    api: &Api,
    session: &Session,
    id: u64,
    entry: &TrashEntry,
) -> Result<(), Problem> {
    let view = &*session.view;
    let resources = || view.trash.items_of(id).map(|item| &item.resource).filter(|one| one.audio().is_none());
    let changes: Vec<ConfigChange> =
        resources().map(|one| ConfigChange::put(entry.tenant.as_str(), one.to_any())).collect();
    if !session.is_operator() {
        if let Some(feature) = resources().find_map(|one| one.missing_paid_feature(view, entry.owner)) {
            let why = format!("the {feature} step is not included in any of the tenant's plans or add-ons");
            return Err(Problem::conflict(format!("nothing was restored: {why}")));
        }
        caller_id::check_changes(session, entry.owner, &changes)?;
    }
    guards::check_changes(api, session, &changes).await
}
