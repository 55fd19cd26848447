//! Imports the CDRs that `tandem salvage` recovers from a lost node's data directory.

use serde::Deserialize;
use tandem_state::{Cdr, Command, Refusal};
use utoipa::ToSchema;

use super::{Shared, blocking};
use crate::api::Api;
use crate::change::{Change, own_key};
use crate::problem::Problem;
use crate::response::Answer;
use crate::session::Session;
use crate::views::SalvageView;

/// Maximum number of CDRs per request.
const CDRS_MAX: usize = 256;

/// CDRs that were recovered from a lost node.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Salvage {
    /// CDRs. Up to 256 CDRs in their stored binary form, in hexadecimal, as `tandem salvage` sends them. The example is
    /// shortened. Example: `["b201782235663063"]`.
    cdrs: Vec<String>,
}

/// Import salvaged CDRs
///
/// Adds recovered CDRs that are missing from the archive. Existing CDRs are never changed; the response lists those
/// that differ. `tandem salvage` uses this route.
#[utoipa::path(post, path = "/v1/cluster/salvage", tag = "cluster", request_body = Salvage,
    responses((status = 200, body = SalvageView)))]
pub(crate) async fn salvage(api: Shared, change: Change<Salvage>) -> Result<Answer<SalvageView>, Problem> {
    change.session.operator()?;
    if change.body.cdrs.len() > CDRS_MAX {
        return Err(Problem::invalid("cdrs", format!("a request may have at most {CDRS_MAX} CDRs")));
    }
    let mut told = SalvageView::default();
    for (at, text) in change.body.cdrs.iter().enumerate() {
        let cdr = tandem_cluster::cdr_of_text(text)
            .ok_or_else(|| Problem::invalid("cdrs", format!("item {at} is not a stored CDR")))?;
        take_over(&api, &change.session, cdr, &mut told).await?;
    }
    Ok(Answer::ok(api.cluster.applied(), told))
}

async fn take_over(api: &Api, session: &Session, cdr: Cdr, told: &mut SalvageView) -> Result<(), Problem> {
    let archive = api.cluster.archive();
    let call = cdr.call;
    let known = blocking(move || archive.cdrs_of_call(call)).await??;
    match known.into_iter().find(|known| known.id == cdr.id) {
        Some(known) if known == cdr => told.known += 1,
        Some(_) => told.different.push(cdr.id),
        None if is_refused(session, &cdr, told)? => {}
        None => import(api, session, cdr, told).await?,
    }
    Ok(())
}

/// Checks whether the state would refuse the CDR, and reports it if so. Such a CDR is not proposed, because the refusal
/// would be stored under the idempotency key and block a later, valid import.
fn is_refused(session: &Session, cdr: &Cdr, told: &mut SalvageView) -> Result<bool, Problem> {
    let view = &session.view;
    if view.tenant(cdr.tenant).is_none() {
        told.of_no_tenant.push(cdr.id.clone());
        return Ok(true);
    }
    if view.calls.active.contains_key(&cdr.call) {
        told.different.push(cdr.id.clone());
        return Ok(true);
    }
    Ok(false)
}

async fn import(api: &Api, session: &Session, cdr: Cdr, told: &mut SalvageView) -> Result<(), Problem> {
    let id = cdr.id.clone();
    // The key makes concurrent salvages of the same directory import each CDR once.
    let key = own_key(&format!("salvage {id}"));
    let committed =
        api.cluster.propose(session.principal(), Some(key), Command::Salvage { cdr: Box::new(cdr) }).await?;
    match committed.outcome {
        Ok(_) => told.imported += 1,
        Err(Refusal::NoTenant(_)) => told.of_no_tenant.push(id),
        Err(Refusal::Exists(_)) => told.different.push(id),
        Err(other) => return Err(other.into()),
    }
    Ok(())
}
