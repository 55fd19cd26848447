//! SIP registrations (bindings) and their reachability.

use std::ops::Bound;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{LIMIT_MAX, List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::switch::BindingStatus;
use tandem_api_core::views::RegistrationView;
use tandem_api_core::workers::{self, Priority, blocking};
use tandem_state::{Binding, BindingKey, Event, EventKind, State, TenantId};

type RegistrationCursor = (TenantId, String, BindingKey);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(last_ended), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// List all registrations
///
/// Returns the registered SIP contacts of all tenants.
#[utoipa::path(get, path = "/v1/registrations", tag = "registrations", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<RegistrationView>)))]
pub(crate) async fn list_all(api: Shared, list: Listing) -> Listed {
    read(&api, None, list).await
}

/// List a tenant's registrations
///
/// Returns the registered SIP contacts, with their expiry and reachability, and the phones that are asleep.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/registrations", tag = "registrations",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<RegistrationView>)))]
pub(crate) async fn list(api: Shared, session: Session, list: Listing, Path(tenant): Path<String>) -> Listed {
    let (tenant, _) = session.tenant(&tenant)?;
    read(&api, Some(tenant), list).await
}

/// The last registration of an extension that has ended. All fields are `null` if the retained events have none.
#[derive(Debug, Default, serde::Serialize, utoipa::ToSchema)]
struct EndedRegistrationView {
    /// End. When the registration ended.
    #[schema(format = DateTime)]
    at: Option<String>,
    /// Cause. `unregistered`, `expired`, `removed` or `connection_lost`. Example: `"expired"`.
    cause: Option<String>,
    /// Registration. The phone and its address.
    registration: Option<RegistrationView>,
}

/// Get an extension's last ended registration
///
/// Returns when and why a phone of the extension was last lost.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/registrations/ended/{number}", tag = "registrations",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, body = EndedRegistrationView)))]
async fn last_ended(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<JsonResponse<EndedRegistrationView>, Problem> {
    let ((tenant, _), archive) = (session.tenant(&tenant)?, api.cluster.archive());
    session
        .view
        .extension(tenant, &number)
        .ok_or_else(|| Problem::not_found(format!("there is no extension {number}")))?;
    Ok(session.respond(match blocking(move || archive.last_unbinding(tenant, &number)).await?? {
        Some(Event { at, kind: EventKind::RegistrationRemoved(binding, why), .. }) => EndedRegistrationView {
            at: Some(tandem_api_core::time::rfc3339(at)),
            cause: Some(tandem_api_core::views::variant_name(why)),
            registration: Some(RegistrationView {
                expires_at: tandem_api_core::time::rfc3339(at),
                ..RegistrationView::of(&session.view, &binding, None, false)
            }),
        },
        _ => EndedRegistrationView::default(),
    }))
}

async fn read(api: &Api, tenant: Option<TenantId>, list: Listing) -> Listed {
    let list = list.with_lone_rows();
    let session = list.session().clone();
    let (view, page) = (session.view.clone(), list.extent()?);
    let found = workers::run(&api.pools.list_pages, Priority::Normal, move || bindings(&view, tenant, &page));
    let List { items: found, next_cursor } = found.await??;
    let members = api.liveness.members(&api.cluster).await;
    let is_down =
        |binding: &Binding| members.down.contains(&session.view.nodes.holder_of(&binding.spec.flow));
    // Whether each binding's node is down, and otherwise the status that it reports.
    let mut live: Vec<(bool, Option<BindingStatus>)> = Vec::new();
    for batch in found.chunks(LIMIT_MAX) {
        let queried = batch.iter().filter(|binding| !is_down(binding)).cloned().collect();
        let mut status = api.switch.binding_statuses(queried).await.into_iter();
        live.extend(
            batch.iter().map(is_down).map(|down| (down, if down { None } else { status.next().flatten() })),
        );
        tokio::task::yield_now().await;
    }
    list.read(move |session, _| {
        let show = |(binding, (is_down, status)): (&Binding, (bool, _))| {
            RegistrationView::of(&session.view, binding, status, is_down)
        };
        Ok(List {
            items: found.iter().zip(live.clone()).map(show).collect(),
            next_cursor: next_cursor.clone(),
        })
    })
    .await
}

fn bindings(view: &State, tenant: Option<TenantId>, page: &PageQuery) -> Result<List<Binding>, Problem> {
    let first = || tenant.map(|tenant| (tenant, String::new(), BindingKey::Instance(String::new(), 0)));
    let from = match page.after::<RegistrationCursor>()? {
        Some(cursor) => Bound::Excluded(cursor),
        None => first().map_or(Bound::Unbounded, Bound::Included),
    };
    let following = tandem_api_core::views::bound_or_asleep(view, from);
    let following = following.take_while(|((of, ..), _)| tenant.is_none_or(|tenant| *of == tenant));
    let (found, next_cursor) = page.paginate(following, |(cursor, _)| (*cursor).clone())?;
    Ok(List { items: found.into_iter().map(|(_, binding)| binding.clone()).collect(), next_cursor })
}
