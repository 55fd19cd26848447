//! The members of ring groups log in and out.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_state::config::RingGroup;
use tandem_state::ring_groups::RingGroupAction;
use tandem_state::{Command, State, TenantId};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(set_login), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// A member of a ring group, and whether the group rings it.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RingGroupLoginView {
    /// Ring group. The group's name. Example: `"front"`.
    ring_group: String,
    /// Display name. The group's display name, or else its name. Example: `"Front desk"`.
    display_name: String,
    /// Member. The extension or PSTN number. Example: `"101"`.
    member: String,
    /// Logged in. Whether the group rings this member.
    logged_in: bool,
}

/// Logs a member of a ring group in or out.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RingGroupLogin {
    /// Logged in. Whether the group rings this member from now on.
    logged_in: bool,
}

/// List the members of ring groups
///
/// Returns each member of each of the tenant's ring groups, and whether it is logged in. Users see only themselves.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/ring-group-members", tag = "ring_groups",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<RingGroupLoginView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        let (tenant, _) = session.tenant(&tenant)?;
        let groups = session.view.all_of::<RingGroup>(tenant);
        let items = groups
            .flat_map(|group| group.members.iter().map(move |member| (group, member.to.as_str())))
            .filter(|(_, member)| session.only_extension().is_none_or(|only| only == *member))
            .map(|(group, member)| login_view(&session.view, tenant, group, member))
            .collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Log a member in or out
///
/// A ring group does not ring a member who is logged out. Users can change only their own extension.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/ring-groups/{key}/members/{member}", tag = "ring_groups",
    params(("tenant" = String, Path), ("key" = String, Path),
        ("member" = String, Path, description = "The member's extension or PSTN number.", example = "101")),
    request_body = RingGroupLogin, responses((status = 200, body = RingGroupLoginView)))]
pub(crate) async fn set_login(
    api: Shared,
    Path((tenant, name, member)): Path<(String, String, String)>,
    JsonRequest { session, key, body }: JsonRequest<RingGroupLogin>,
) -> Result<JsonResponse<RingGroupLoginView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let is_permitted = session.only_extension().is_none_or(|only| only == member);
    let group = session.view.find::<RingGroup>(tenant, &name);
    let Some(group) = group.filter(|group| is_permitted && group.has_member(&member)) else {
        return Err(Problem::not_found(format!("no member {member} in ring group {name}")));
    };
    let changed =
        RingGroupLoginView { logged_in: body.logged_in, ..login_view(&session.view, tenant, group, &member) };
    let action = RingGroupAction::SetLogin { groups: vec![name], member, is_logged_in: body.logged_in };
    let done = execute(&api, &session, key, Command::RingGroup(tenant, action)).await?;
    Ok(JsonResponse::ok(done.position, changed))
}

fn login_view(view: &State, tenant: TenantId, group: &RingGroup, member: &str) -> RingGroupLoginView {
    RingGroupLoginView {
        ring_group: group.name.clone(),
        display_name: group.title().to_owned(),
        member: member.to_owned(),
        logged_in: view.ring_groups.is_logged_in(tenant, &group.name, member),
    }
}
