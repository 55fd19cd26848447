//! The banners of the provider's announcements.

use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::banner::BannerView;
use tandem_state::TenantId;
use tandem_state::config::{Announcement, UserRole};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(banners), Access::USER, BodyLimit::None, ListKind::Whole);
}

fn is_shown(session: &Session, one: &Announcement) -> bool {
    let (view, identity) = (&*session.view, &session.identity);
    let has_role = !one.admins_only || identity.role >= UserRole::TenantAdmin;
    one.has_banner_at(view.time) && (session.is_operator() || (has_role && one.is_for(view, identity.owner)))
}

/// List the current banners
///
/// Returns the announcements of maintenance that the token's user should see now, earliest first. The provider's staff
/// get those of all tenants.
#[utoipa::path(get, path = "/v1/banners", tag = "announcements", params(ReadConsistency),
    responses((status = 200, body = List<BannerView>)))]
async fn banners(session: Session, list: Listing) -> Listed {
    let all = session.view.all_of::<Announcement>(TenantId::PROVIDER).filter(|one| is_shown(&session, one));
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|one| one.starts);
    let rows = Vec::from_iter(all.into_iter().map(|one| BannerView::of(one, session.view.time)));
    list.whole(rows).await
}
