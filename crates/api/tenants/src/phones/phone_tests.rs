//! The verdicts of phone tests.

use std::ops::Bound;

use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::phones::phone_test::PhoneTestView;
use tandem_state::TenantId;
use tandem_state::registrations::verdicts::VerdictKey;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
}

/// List all phone tests
///
/// Returns the last result of the feature code `phone_test` for each tenant, model and firmware.
#[utoipa::path(get, path = "/v1/phone-tests", tag = "devices", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<PhoneTestView>)))]
async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| read(session, None, page)).await
}

/// List a tenant's phone tests
///
/// Returns the last result of the feature code `phone_test` for each model and firmware.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/phone-tests", tag = "devices",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<PhoneTestView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| read(session, Some(session.tenant(&tenant)?.0), page)).await
}

fn read(
    session: &Session,
    tenant: Option<TenantId>,
    page: &PageQuery,
) -> Result<List<PhoneTestView>, Problem> {
    let first = Bound::Included((tenant.unwrap_or(TenantId::PROVIDER), String::new(), String::new()));
    let from = page.after::<VerdictKey>()?.map_or(first, Bound::Excluded);
    let following = session.view.registrations.verdicts().range((from, Bound::Unbounded));
    let following = following.filter(|((of, ..), _)| tenant.is_none_or(|tenant| *of == tenant));
    let (found, next_cursor) = page.paginate(following, |(row, _)| (*row).clone())?;
    let items = found.into_iter().map(|(row, one)| PhoneTestView::of(&session.view, row, one)).collect();
    Ok(List { items, next_cursor })
}
