//! The brand and the console address that a user or a visitor gets.

use axum::http::{HeaderMap, header};
use tandem_state::config::{Brand, SignupPage};
use tandem_state::{State, TenantId};

use crate::api::Api;

/// The address of the console for a sign-up page's customers. The request's `Host` header is never used, because the
/// client controls it.
pub fn console_url(api: &Api, page: Option<&SignupPage>) -> String {
    let url = page.map(|page| page.url.as_str()).filter(|url| !url.is_empty());
    url.unwrap_or(api.cluster.public_url()).trim_end_matches('/').to_owned()
}

/// The brand of the request's host. The `Host` header only selects it.
pub fn at_host<'a>(view: &'a State, headers: &HeaderMap) -> Option<&'a Brand> {
    let host = headers.get(header::HOST)?.to_str().ok()?;
    let page = view.signup_page_at(host).filter(|page| page.host().eq_ignore_ascii_case(host));
    let of_page = page.and_then(|page| {
        page.brand.as_deref().or_else(|| view.tenant_by_name(&page.reseller)?.1.brand.as_deref())
    });
    of_page.or_else(|| Brand::owner_of(view, host.split(':').next()?.trim_end_matches('.'))?.brand.as_deref())
}

/// The address of the console for a tenant's users.
pub fn console_of(api: &Api, tenant: TenantId) -> String {
    let view = api.cluster.view();
    let other = || crate::brands::console_url(api, view.commerce.signup_page_of(&view, tenant));
    tandem_state::tenants::branded_url(&view, tenant).map_or_else(other, str::to_owned)
}
