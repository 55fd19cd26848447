//! Imports the CDRs, payments and audio that `tandem salvage` recovers from a node's data directory.

mod audio;
mod payments;

use std::collections::BTreeMap;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute, internal_key, write_audit_record};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::SalvageView;
use tandem_api_core::workers::blocking;
use tandem_state::archive::{ArchivePayload, ArchiveRecord};
use tandem_state::survival::{EndedCall, SurvivalAction};
use tandem_state::{Cdr, Command, LedgerEntry, Record, Refusal, Reply, TenantId};
use utoipa::ToSchema;

/// Maximum number of CDRs, and of payments, per request.
const RECORDS_MAX: usize = 256;
/// The calls of a journal in one command.
const REPORTED_MAX: usize = 20;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(salvage), Access::OPERATOR, BodyLimit::Bulk, ListKind::No);
    audio::add_to(table);
}

/// Records that were recovered from a lost or diverged node.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Salvage)]
pub(crate) struct SalvageBody {
    /// CDRs. Up to 256 CDRs in their stored binary form, in hexadecimal, as `tandem salvage` sends them. The example is
    /// shortened. Example: `["b201782235663063"]`.
    cdrs: Vec<String>,
    /// Payments. Up to 256 ledger entries of payments, refunds and adjustments, in the same form. Example: `[]`.
    #[serde(default)]
    payments: Vec<String>,
    /// Tenants. The node's name for each tenant ID in the records. A record is not imported if its ID has another name
    /// here. Example: `{"1": "acme"}`.
    #[serde(default)]
    tenants: BTreeMap<String, String>,
    /// Journal. Up to 256 calls from the node's journal of survival mode, in the same form and in their order.
    /// Example: `[]`.
    #[serde(default)]
    journal: Vec<String>,
    /// Node. The ID of the node, which `journal` needs. Example: `"5f0c9d1e2b3a4c77"`.
    #[serde(default)]
    node: String,
    /// Changes. Up to 256 audit records, in the same form. The response lists those that the cluster lacks.
    /// Example: `[]`.
    #[serde(default)]
    changes: Vec<String>,
    /// Audio. Up to 256 recordings and voicemail messages, in the same form. Send them before the CDRs. Example: `[]`.
    #[serde(default)]
    audio: Vec<String>,
    /// CDRs of the audio. Up to 256: one of each call in `audio` that the node has seen end. They are only compared
    /// with the cluster's. Example: `[]`.
    #[serde(default)]
    audio_cdrs: Vec<String>,
    /// List lost files. The response lists referenced files that no reachable node has.
    #[serde(default)]
    list_lost_files: bool,
    /// Receipt. Says how far the node's disk has been salvaged, which ends the alert `lost_node_served`. Only `tandem
    /// salvage` can make one. Example: `""`.
    #[serde(default)]
    receipt: String,
    /// Accept lost writes. The name or ID of a lost node whose disk cannot be salvaged. This ends its alert
    /// `lost_node_served`. Example: `""`.
    #[serde(default)]
    accept_lost_writes: String,
}

/// Import salvaged CDRs and payments
///
/// Adds recovered CDRs and payments that are missing from the archive. Existing records are never changed; the response
/// lists what has to be compared by hand. `tandem salvage` uses this route.
#[utoipa::path(post, path = "/v1/cluster/salvage", tag = "cluster", request_body = SalvageBody,
    responses((status = 200, body = SalvageView)))]
pub(crate) async fn salvage(
    api: Shared,
    change: JsonRequest<SalvageBody>,
) -> Result<JsonResponse<SalvageView>, Problem> {
    let (body, session) = (&change.body, &change.session);
    let (cdrs, entries) =
        (decode::<Cdr>("cdrs", &body.cdrs)?, decode::<LedgerEntry>("payments", &body.payments)?);
    let name_there = |id: TenantId| body.tenants.get(&id.to_string());
    let is_other =
        |id: TenantId| name_there(id).zip(session.view.tenant(id)).is_some_and(|(name, it)| *name != it.name);
    let mut report = SalvageView::default();
    let ends = decode::<Cdr>("audio_cdrs", &body.audio_cdrs)?;
    for change in decode("audio", &body.audio)? {
        audio::add_if_new(&api, session, (change, &ends), &mut report).await?;
    }
    if body.list_lost_files {
        report.lost_files = api.cluster.lost_files().await.iter().map(ToString::to_string).collect();
    }
    for cdr in cdrs {
        match is_other(cdr.tenant) {
            true => report.of_no_tenant.push(cdr.id),
            false => import_if_new(&api, session, cdr, &mut report).await?,
        }
    }
    let mut calls = decode::<EndedCall>("journal", &body.journal)?;
    let foreign = calls.extract_if(.., |call| call.cdrs.iter().any(|cdr| is_other(cdr.tenant)));
    report.of_no_tenant.extend(foreign.flat_map(|call| call.cdrs).map(|cdr| cdr.id.clone()));
    import_journal(&api, session, &body.node, calls, &mut report).await?;
    for entry in entries {
        let tenant =
            name_there(entry.tenant).cloned().unwrap_or_else(|| session.view.tenant_name(entry.tenant));
        let outcome = match is_other(entry.tenant) {
            true => payments::Outcome::Left("its tenant does not exist here".to_owned()),
            false => payments::book_if_new(&api, session, &entry).await?,
        };
        outcome.add_to(&mut report, &tenant, &entry);
    }
    report.changes_left = changes_left(&api, decode("changes", &body.changes)?).await?;
    if !body.receipt.is_empty() {
        let receipt = tandem_cluster::salvaged_from_text(&body.receipt);
        let receipt = receipt.ok_or_else(|| Problem::invalid("receipt", "is not from `tandem salvage`"))?;
        api.cluster.note_salvaged(&receipt).map_err(Problem::unavailable)?;
    }
    if !body.accept_lost_writes.is_empty() {
        accept_lost_writes(&api, session, &body.accept_lost_writes).await?;
    }
    Ok(JsonResponse::ok(api.cluster.applied(), report))
}

async fn changes_left(api: &Api, records: Vec<ArchiveRecord>) -> Result<Vec<String>, Problem> {
    let archive = api.cluster.archive();
    let compare = move || -> Result<_, Problem> {
        let mut left = Vec::new();
        for record in &records {
            if let ArchivePayload::Audit(audit) = &record.payload
                && archive.lacks(record)?
            {
                left.push(format!("{} {}", rfc3339(audit.at), audit.action));
            }
        }
        Ok(left)
    };
    blocking(compare).await?
}

async fn accept_lost_writes(api: &Api, session: &Session, wanted: &str) -> Result<(), Problem> {
    let mut lost = api.cluster.status().await.recovery.lost_nodes;
    lost.retain(|node| node.name == wanted || node.id.to_string() == wanted);
    if lost.is_empty() {
        return Err(Problem::invalid("accept_lost_writes", "no node that was declared lost has this name"));
    }
    write_audit_record(api, session, None, format!("accept the lost writes of node {wanted}")).await?;
    lost.iter().try_for_each(|node| api.cluster.accept_lost_writes(node.id)).map_err(Problem::unavailable)
}

fn decode<T: Record>(field: &'static str, texts: &[String]) -> Result<Vec<T>, Problem> {
    if texts.len() > RECORDS_MAX {
        return Err(Problem::invalid(field, format!("a request may have at most {RECORDS_MAX} of them")));
    }
    let invalid = |at: usize| Problem::invalid(field, format!("item {at} is not a stored record"));
    texts
        .iter()
        .enumerate()
        .map(|(at, text)| tandem_cluster::salvaged_from_text(text).ok_or_else(|| invalid(at)))
        .collect()
}

/// Books the calls as their node would, so that they stay single even if that node reports them later.
async fn import_journal(
    api: &Api,
    session: &Session,
    node: &str,
    calls: Vec<EndedCall>,
    report: &mut SalvageView,
) -> Result<(), Problem> {
    for some in calls.chunks(REPORTED_MAX) {
        let node =
            node.parse().map_err(|_| Problem::invalid("node", "a journal needs the ID of its node"))?;
        let done = execute(api, session, None, SurvivalAction::Report(node, some.to_vec()).into()).await?;
        let new = if let Reply::Ended(count) = done.reply { u64::from(count) } else { 0 };
        report.imported += new;
        report.known += some.iter().map(|call| call.cdrs.len() as u64).sum::<u64>().saturating_sub(new);
    }
    Ok(())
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
