//! Removes a person in one action.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::if_all_unchanged;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::trash::kind_name;
use tandem_state::config::{ConfigChange, ReferenceReport};
use tandem_state::tenants::leaver::Leaver;
use tandem_state::{Message, message};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(remove), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// The successor of a removed person.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct RemovalBody {
    /// Successor. The extension that gets the person's DIDs, the forwards to the person, and each group, queue or step
    /// that would be empty. Required if there is any of these. Example: `"102"`.
    successor: Option<String>,
    /// Dry run. Only report what would change.
    dry_run: bool,
}

/// The effects of removing a person.
#[derive(Debug, Serialize, ToSchema)]
struct RemovalView {
    /// Resources. Those that are changed or deleted.
    resources: Vec<AffectedResource>,
    /// Warnings. Remaining references to the person, such as a colleague's BLF key. Example: `[]`.
    warnings: Vec<String>,
    /// Warning messages. `warnings`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warning_messages: Vec<Message>,
}

/// A resource that the removal of a person affects.
#[derive(Debug, Serialize, ToSchema)]
struct AffectedResource {
    /// Kind. The type of the resource. Example: `"queue"`.
    kind: String,
    /// Key. Its name, number or address. Example: `"support"`.
    key: String,
    /// Deleted. It goes to the trash.
    deleted: bool,
}

/// Remove a person
///
/// Deletes an extension with its users and its voicemail, takes it out of groups and queues, and returns its desk
/// phones to the stock. This is one entry of the change history, which can be undone.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/people/{number}/remove", tag = "users",
    params(("tenant" = String, Path), ("number" = String, Path)), request_body = RemovalBody,
    responses((status = 200, body = RemovalView)))]
async fn remove(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<RemovalBody>,
) -> Result<JsonResponse<RemovalView>, Problem> {
    session.view = api.consistent_view().await?;
    let ((tenant, _), view) = (session.tenant(&tenant)?, &*session.view);
    let person = view.extension(tenant, &number).filter(|own| own.pbx.is_none());
    person.ok_or_else(|| Problem::not_found(format!("no person has extension {number}")))?;
    let changes = Leaver::new(view, tenant, &number, body.successor.as_deref().filter(|to| !to.is_empty()))
        .changes()?;
    let is_for_operator = session.is_operator();
    let after = ReferenceReport { state: view, is_for_operator }.preview(changes.iter())?;
    let mut warnings = ReferenceReport { state: &after, is_for_operator }.warnings(view, changes.iter());
    if view.queues.displays_of(tenant).next().is_some() {
        warnings.push(message!(
            display_links_remain,
            "the wallboard's display links keep working; revoke those that the person knows"
        ));
    }
    let affected = |change: &ConfigChange| {
        let ((_, kind, key), deleted) = (change.subject(), matches!(change, ConfigChange::Remove { .. }));
        AffectedResource { kind: kind_name(kind), key: key.to_owned(), deleted }
    };
    let report = RemovalView {
        resources: changes.iter().map(affected).collect(),
        warnings: Message::texts(&warnings),
        warning_messages: warnings,
    };
    if body.dry_run {
        changes
            .iter()
            .filter(|_| !is_for_operator)
            .try_for_each(|one| tandem_api_core::guards::check_change(&session, one))?;
        return Ok(session.respond(report));
    }
    let done = tandem_api_core::change::execute(&api, &session, key, if_all_unchanged(view, changes)).await?;
    Ok(JsonResponse::ok(done.position, report))
}
