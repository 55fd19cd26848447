//! One person's data: a preview, an export, and its erasure.

pub(super) mod export;
mod preview;

use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::shares::Permit;
use tandem_api_core::views::erasure::ErasureView;
use tandem_state::privacy::{Person, PrivacyAction};
use tandem_state::{Reply, TenantId};
use utoipa::{IntoParams, ToSchema};

const SCAN_WAIT: Duration = Duration::from_secs(5);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(erase), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    export::add_to(table);
    preview::add_to(table);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct PersonQuery {
    /// The person's extension, or phone number in any usual spelling.
    #[param(example = "+442079460321")]
    number: String,
}

/// The person whose data is erased.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewErasure {
    /// Number. The person's extension, or phone number in any usual spelling. Example: `"+442079460321"`.
    number: String,
}

fn person(session: &Session, tenant: &str, number: &str) -> Result<Person, Problem> {
    Ok(session.view.person(session.tenant(tenant)?.0, number)?)
}

/// Previews and exports read whole streams of the archive, so few may run at once.
pub(super) async fn scan_permit(api: &Api, session: &Session) -> Result<Permit, Problem> {
    let permit = api.pools.personal_data.take(session.client(), 1);
    let permit = tokio::time::timeout(SCAN_WAIT, permit).await.ok().and_then(Result::ok);
    permit.ok_or_else(|| {
        Problem::too_many("this node is busy with other exports; wait, or use another node", 30)
    })
}

/// List erasures
///
/// Returns the tenant's erasures, newest first, with the progress of each node. The cluster remembers its last 1,000.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/erasures", tag = "personal_data",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<ErasureView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, before): (TenantId, u64) =
            (session.tenant(&tenant)?.0, page.after()?.unwrap_or(u64::MAX));
        let all = session.view.privacy.erasures().iter().rev();
        let own = all.filter(|(id, erasure)| **id < before && erasure.tenant == tenant);
        let (found, next_cursor) = page.paginate(own, |(id, _)| **id)?;
        let items =
            found.into_iter().map(|(id, erasure)| ErasureView::of(&session.view, *id, erasure)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Erase a person's data
///
/// Removes the person's number, names, messages and audio from the API at once. Each node then removes them from its
/// disk. This cannot be undone. Amounts, issued invoices and earlier backups stay, and so do later calls of the same
/// number. The request is refused while the person is in a call.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/erasures", tag = "personal_data", request_body = NewErasure,
    params(("tenant" = String, Path)), responses((status = 201, body = ErasureView)))]
async fn erase(
    api: Shared,
    Path(tenant): Path<String>,
    change: JsonRequest<NewErasure>,
) -> Result<JsonResponse<ErasureView>, Problem> {
    let JsonRequest { session, key, body } = change;
    let person = person(&session, &tenant, &body.number)?;
    if person.emails.iter().any(|email| session.require_other_user(email).is_err()) {
        return Err(Problem::invalid(
            "number",
            "this is your own extension; ask another administrator to erase it",
        ));
    }
    if session.view.calls.is_in_call(&person) {
        return Err(Problem::conflict(
            "nothing was erased: the person is in a call; try again when it has ended",
        ));
    }
    let done = execute(&api, &session, key, PrivacyAction::Erase(person.tenant, body.number).into()).await?;
    let (Reply::Placed(id), view) = (done.reply, api.cluster.view()) else { return Err(Problem::internal()) };
    let erasure = view.privacy.erasures().get(&id).ok_or_else(|| Problem::not_applied(done.position))?;
    Ok(JsonResponse::created(done.position, ErasureView::of(&view, id, erasure)))
}
