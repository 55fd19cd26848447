//! Imports the CDRs that `tandem salvage` recovers from a lost node's data directory.

use serde::Deserialize;
use tandem_state::{Cdr, Command, Refusal};
use utoipa::ToSchema;

use crate::api::Api;
use crate::change::{JsonRequest, internal_key};
use crate::problem::Problem;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::{Shared, blocking};
use crate::session::Session;
use crate::views::SalvageView;

/// Maximum number of CDRs per request.
const CDRS_MAX: usize = 256;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(salvage), Access::OPERATOR, BodyLimit::Bulk, ListKind::No);
}

/// CDRs that were recovered from a lost node.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Salvage)]
pub(crate) struct SalvageBody {
    /// CDRs. Up to 256 CDRs in their stored binary form, in hexadecimal, as `tandem salvage` sends them. The example is
    /// shortened. Example: `["b201782235663063"]`.
    cdrs: Vec<String>,
}

/// Import salvaged CDRs
///
/// Adds recovered CDRs that are missing from the archive. Existing CDRs are never changed; the response lists those
/// that differ. `tandem salvage` uses this route.
#[utoipa::path(post, path = "/v1/cluster/salvage", tag = "cluster", request_body = SalvageBody,
    responses((status = 200, body = SalvageView)))]
pub(crate) async fn salvage(
    api: Shared,
    change: JsonRequest<SalvageBody>,
) -> Result<JsonResponse<SalvageView>, Problem> {
    if change.body.cdrs.len() > CDRS_MAX {
        return Err(Problem::invalid("cdrs", format!("a request may have at most {CDRS_MAX} CDRs")));
    }
    let mut report = SalvageView::default();
    for (at, text) in change.body.cdrs.iter().enumerate() {
        let cdr = tandem_cluster::cdr_from_text(text)
            .ok_or_else(|| Problem::invalid("cdrs", format!("item {at} is not a stored CDR")))?;
        import_if_new(&api, &change.session, cdr, &mut report).await?;
    }
    Ok(JsonResponse::ok(api.cluster.applied(), report))
}

async fn import_if_new(
    api: &Api,
    session: &Session,
    cdr: Cdr,
    report: &mut SalvageView,
) -> Result<(), Problem> {
    let archive = api.cluster.archive();
    let call = cdr.call;
    let archived = blocking(move || archive.cdrs_of_call(call)).await??;
    match archived.into_iter().find(|archived| archived.id == cdr.id) {
        Some(archived) if archived == cdr => report.known += 1,
        Some(_) => report.different.push(cdr.id),
        // The cluster may have billed it before it expired, and must not bill it twice.
        None if session.view.privacy.has_expired(&cdr) => report.known += 1,
        None if is_refused(session, &cdr, report)? => {}
        None => import(api, session, cdr, report).await?,
    }
    Ok(())
}

/// Checks whether the state would refuse the CDR, and reports it if so. Such a CDR is not proposed, because the refusal
/// would be stored under the idempotency key and block a later, valid import.
fn is_refused(session: &Session, cdr: &Cdr, report: &mut SalvageView) -> Result<bool, Problem> {
    let view = &session.view;
    if view.tenant(cdr.tenant).is_none() {
        report.of_no_tenant.push(cdr.id.clone());
        return Ok(true);
    }
    if view.calls.active().contains_key(&cdr.call) {
        report.different.push(cdr.id.clone());
        return Ok(true);
    }
    Ok(false)
}

async fn import(api: &Api, session: &Session, cdr: Cdr, report: &mut SalvageView) -> Result<(), Problem> {
    let id = cdr.id.clone();
    // The key makes concurrent salvages of the same directory import each CDR once.
    let key = internal_key(&format!("salvage {id}"));
    let committed =
        api.cluster.propose(session.principal(), Some(key), Command::Salvage { cdr: Box::new(cdr) }).await?;
    match committed.outcome {
        Ok(_) => report.imported += 1,
        Err(Refusal::NoTenant(_)) => report.of_no_tenant.push(id),
        Err(Refusal::Exists(_)) => report.different.push(id),
        Err(other) => return Err(other.into()),
    }
    Ok(())
}
