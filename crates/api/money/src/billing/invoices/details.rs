//! The billing details that a customer maintains itself.

use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::BillingDetailsView;
use tandem_billing::invoice::check_details;
use tandem_state::billing::check_peppol_id;
use tandem_state::config::{InvoiceSettings, Tenant, check_email, check_vat_id};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show_details), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(put_details), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// Get a tenant's billing details
///
/// Returns 404 if the tenant gets no invoices.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/billing-details", tag = "money",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = BillingDetailsView)))]
pub(crate) async fn show_details(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<BillingDetailsView>, Problem> {
    let (_, tenant) = session.tenant(&tenant)?;
    Ok(session.respond(BillingDetailsView::of(settings_of(tenant)?)))
}

/// Set a tenant's billing details
///
/// Replaces the details for future invoices. The tax rate and reverse charge are not among them. With reverse charge,
/// only an operator or the tenant's reseller can change the VAT ID.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/billing-details", tag = "money", params(("tenant" = String, Path)),
    request_body = BillingDetailsView, responses((status = 200, body = BillingDetailsView)))]
pub(crate) async fn put_details(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<BillingDetailsView>,
) -> Result<JsonResponse<BillingDetailsView>, Problem> {
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (id, tenant) = session.tenant(&name)?;
        let settings = changed(settings_of(tenant)?, body.clone(), session.sells_to(id))?;
        let mut tenant = tenant.clone();
        tenant.account.get_or_insert_default().invoices = Some(settings);
        Ok(tenant)
    };
    let (position, tenant) = edit(&api, session, key, &name, change).await?.into_value();
    Ok(JsonResponse::ok(position, BillingDetailsView::of(settings_of(&tenant)?)))
}

fn settings_of(tenant: &Tenant) -> Result<&InvoiceSettings, Problem> {
    let settings = tenant.account.as_ref().and_then(|account| account.invoices.as_ref());
    settings.ok_or_else(|| Problem::not_found(format!("tenant {} gets no invoices", tenant.name)))
}

/// Validates the details, and merges them into the stored settings.
fn changed(
    stored: &InvoiceSettings,
    details: BillingDetailsView,
    is_staff: bool,
) -> Result<InvoiceSettings, Problem> {
    let BillingDetailsView { postal_address, address, vat_id, email, buyer_reference, peppol_id } = details;
    postal_address.as_ref().map_or(Ok(()), |address| address.check("postal_address"))?;
    check_vat_id("vat_id", &vat_id)?;
    let peppol_id = peppol_id.or_else(|| stored.peppol_id.clone()).filter(|id| !id.is_empty());
    peppol_id.as_deref().map_or(Ok(()), |id| check_peppol_id("peppol_id", id))?;
    if !email.is_empty() {
        check_email("email", &email)?;
    }
    if stored.reverse_charge && vat_id != stored.vat_id && !is_staff {
        return Err(Problem::invalid(
            "vat_id",
            "reverse charge depends on the VAT ID; ask your provider to change it",
        ));
    }
    let address = address.unwrap_or_else(|| stored.address.clone());
    let settings = InvoiceSettings {
        postal_address,
        address,
        vat_id,
        email,
        buyer_reference,
        peppol_id,
        ..stored.clone()
    };
    check_details(&settings, stored)?;
    Ok(settings)
}
