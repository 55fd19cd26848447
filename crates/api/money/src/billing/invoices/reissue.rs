//! Issues a wrong invoice again.

use std::sync::Arc;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, is_repeated};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::InvoiceView;
use tandem_api_core::views::billing::reissue::{ReissueBody, ReissuePreviewView};
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::{Replacing, StoredDocument};
use tandem_billing::texts::Locale;
use tandem_state::commerce::TenantAction;
use tandem_state::config::Invoice;

use super::documents::{check_reason, commit, issued, store};
use super::find;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(preview_reissue), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(reissue), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// Preview an invoice that is issued again
///
/// Returns the address, the taxes and the total that the new invoice would have. Returns 409 if there can be none.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{number}/reissue", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, body = ReissuePreviewView)))]
async fn preview_reissue(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<JsonResponse<ReissuePreviewView>, Problem> {
    session.require_reseller(session.tenant(&tenant)?.0)?;
    let (found, document) = find(&api, &session, &tenant, &number).await?;
    session.view.billing.check_reissue(&session.view, &session.view.commerce, &found.invoice)?;
    Ok(session.respond(draft(&api, &session, (&found.invoice, &document), "").await?.invoice.into()))
}

/// Issue an invoice again
///
/// Credits all of an invoice, and issues its lines again with the present addresses and tax settings. Its payments count
/// for the new invoice, which this returns. Both documents are mailed. Returns 409 if a part of the invoice is credited,
/// refunded or written off. Only operators and the tenant's reseller may do this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/invoices/{number}/reissue", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path)), request_body = ReissueBody,
    responses((status = 201, body = InvoiceView)))]
async fn reissue(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<ReissueBody>,
) -> Result<JsonResponse<InvoiceView>, Problem> {
    session.view = api.consistent_view().await?;
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let (found, document) = find(&api, &session, &tenant, &number).await?;
    let (wrong, usual) =
        (found.invoice, Locale::of_tenant(&session.view, id).tr("The invoice is issued again"));
    let reason = if body.reason.is_empty() { usual } else { &body.reason };
    check_reason(reason)?;
    // A repeated request gets its first outcome, although its invoice is credited by now.
    if !is_repeated(&session, key.as_ref()) {
        session.view.billing.check_reissue(&session.view, &session.view.commerce, &wrong)?;
    }
    let prepare = |session: Session| {
        let (api, subject) = (&api, (&wrong, &document));
        async move {
            let Replacing { credit_note, invoice, mut action } =
                draft(api, &session, subject, reason).await?;
            store(api, (&session.view, id), credit_note, &mut action.credit_note).await?;
            store(api, (&session.view, id), invoice, &mut action.files).await?;
            Ok(TenantAction::Reissue(Box::new(action)))
        }
    };
    let (position, reply) = commit(&api, (&mut session, key), &wrong, prepare).await?;
    let is_new =
        |one: &Invoice| one.replaces.as_ref().is_some_and(|replaced| replaced.invoice == wrong.number);
    Ok(JsonResponse::created(position, issued(&session.view, id, &reply, is_new)?))
}

async fn draft(
    api: &Api,
    session: &Session,
    (wrong, document): (&Invoice, &StoredDocument),
    reason: &str,
) -> Result<Replacing, Problem> {
    let (view, archive) = (Arc::clone(&session.view), api.cluster.archive());
    let (wrong, document, reason) = (wrong.clone(), document.clone(), reason.to_owned());
    blocking(move || document.replacing(&view, &archive, &wrong, &reason)).await?.map_err(Problem::conflict)
}
