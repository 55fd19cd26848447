//! The TLS certificates that the cluster orders by ACME: the provider's names, and each tenant's.

use std::collections::BTreeSet;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::nodes::certificate::CertificateView;
use tandem_state::TenantId;
use tandem_state::certificates::{CertificateAction, CertificateKey, normalize_name, requestable_names};

type Changed = Result<JsonResponse<CertificateView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(request), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(renew), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(remove), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(list_of_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Whole);
    table.route(handler!(request_for_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(renew_for_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(remove_for_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// List all certificates
///
/// Returns each name for which the cluster orders certificates by ACME: the provider's first, and then the tenants'.
#[utoipa::path(get, path = "/v1/certificates", tag = "certificates", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<CertificateView>)))]
async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let (view, after) = (&session.view, page.after::<CertificateKey>()?);
        let keys = view.certificates.wanted(&view.nodes).map(|(key, _)| key);
        let following = keys.filter(|key| after.as_ref().is_none_or(|last| *key > last));
        let (found, next_cursor) = page.paginate(following, |key| CertificateKey::clone(key))?;
        Ok(List { items: found.into_iter().map(|key| CertificateView::of(view, key)).collect(), next_cursor })
    })
    .await
}

/// List a tenant's certificates
///
/// Returns the tenant's domain, its aliases and the hosts of its sign-up pages, each with the state of its certificate.
/// Names that the provider uses are left out.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/certificates", tag = "certificates",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<CertificateView>)))]
async fn list_of_tenant(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        let (view, (tenant, _)) = (&session.view, session.tenant(&tenant)?);
        let requested = view.certificates.of_owner(tenant).map(|((_, name), _)| name.clone());
        let names: BTreeSet<String> = requested.chain(requestable_names(view, tenant)).collect();
        let items = names.into_iter().map(|name| CertificateView::of(view, &(tenant, name))).collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Request a certificate
///
/// The cluster orders and renews a certificate for a name of the provider that no node lists, such as a shared host.
/// The name must lead to the nodes.
#[utoipa::path(put, path = "/v1/certificates/{name}", tag = "certificates",
    params(("name" = String, Path, description = "The DNS name.", example = "sip.example.net")),
    responses((status = 200, body = CertificateView)))]
async fn request(api: Shared, Path(name): Path<String>, write: WriteRequest) -> Changed {
    change(&api, write, (TenantId::PROVIDER, normalize_name(&name)), CertificateAction::Request).await
}

/// Renew a certificate
///
/// Orders a new certificate for a name of the provider now, also during a back-off. The list shows the result.
#[utoipa::path(post, path = "/v1/certificates/{name}/renew", tag = "certificates",
    params(("name" = String, Path, description = "The DNS name.", example = "sip.example.net")),
    responses((status = 200, body = CertificateView)))]
async fn renew(api: Shared, Path(name): Path<String>, write: WriteRequest) -> Changed {
    change(&api, write, (TenantId::PROVIDER, normalize_name(&name)), CertificateAction::Renew).await
}

/// Remove a certificate
///
/// Deletes the certificate and its key, without revoking it. Refused while a node lists the name.
#[utoipa::path(delete, path = "/v1/certificates/{name}", tag = "certificates",
    params(("name" = String, Path, description = "The DNS name.", example = "sip.example.net")),
    responses((status = 204, description = "The certificate is removed")))]
async fn remove(api: Shared, Path(name): Path<String>, write: WriteRequest) -> Result<NoContent, Problem> {
    delete(&api, write, TenantId::PROVIDER, &name).await
}

/// Request a tenant's certificate
///
/// The cluster orders and renews a certificate for one of the tenant's names, once the name leads to the nodes. It
/// counts towards the share `certificates`.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/certificates/{name}", tag = "certificates",
    params(("tenant" = String, Path),
        ("name" = String, Path, description = "The DNS name.", example = "acme.example.com")),
    responses((status = 200, body = CertificateView)))]
async fn request_for_tenant(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    write: WriteRequest,
) -> Changed {
    let (owner, _) = write.session.tenant(&tenant)?;
    change(&api, write, (owner, normalize_name(&name)), CertificateAction::Request).await
}

/// Renew a tenant's certificate
///
/// Orders a new certificate now, also during a back-off. A tenant can place ten such orders in a week.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/certificates/{name}/renew", tag = "certificates",
    params(("tenant" = String, Path),
        ("name" = String, Path, description = "The DNS name.", example = "acme.example.com")),
    responses((status = 200, body = CertificateView)))]
async fn renew_for_tenant(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    write: WriteRequest,
) -> Changed {
    let (owner, _) = write.session.tenant(&tenant)?;
    change(&api, write, (owner, normalize_name(&name)), CertificateAction::Renew).await
}

/// Remove a tenant's certificate
///
/// Deletes the certificate and its key, without revoking it. The nodes present their own for the name.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/certificates/{name}", tag = "certificates",
    params(("tenant" = String, Path),
        ("name" = String, Path, description = "The DNS name.", example = "acme.example.com")),
    responses((status = 204, description = "The certificate is removed")))]
async fn remove_for_tenant(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    write: WriteRequest,
) -> Result<NoContent, Problem> {
    let (owner, _) = write.session.tenant(&tenant)?;
    delete(&api, write, owner, &name).await
}

async fn change(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    of: CertificateKey,
    action: fn(TenantId, String) -> CertificateAction,
) -> Changed {
    let done = execute(api, &session, key, action(of.0, of.1.clone()).into()).await?;
    Ok(JsonResponse::ok(done.position, CertificateView::of(&api.cluster.view(), &of)))
}

async fn delete(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    owner: TenantId,
    name: &str,
) -> Result<NoContent, Problem> {
    let action = CertificateAction::Remove(owner, normalize_name(name));
    Ok(NoContent { position: execute(api, &session, key, action.into()).await?.position })
}
