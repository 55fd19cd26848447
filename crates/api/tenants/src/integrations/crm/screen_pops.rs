//! Screen pops: the records of the outside parties whose calls ring at an extension, or are connected to it.
//!
//! A pop is computed from the replicated call and a cached lookup, so any node can serve it, also after a takeover.

use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::integrations::crm::{CrmRecord, ScreenPop, ScreenPops};
use tandem_integrations::crm::{CallFacts, Lookup};
use tandem_state::config::{Contact, Crm};
use tandem_state::{Call, LegDirection, State, TenantId};
use tokio::time::{Instant, timeout_at};
use utoipa::IntoParams;

/// The longest wait for the CRMs. The lookups go on, and a later request has their results.
const LOOKUP_WAIT: Duration = Duration::from_millis(800);
const POPS_MAX: usize = 10;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::No);
}

/// Selects the extension of the screen pops.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct PopOptions {
    /// The extension. If omitted, it is the user's own. The role `user` cannot name another.
    #[serde(default)]
    extension: String,
}

/// List an extension's screen pops
///
/// Returns the inbound calls that ring at the extension, and the outside calls in which it takes part, each with the
/// other party's record from a CRM or the phone book.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/screen-pops", tag = "crms",
    params(("tenant" = String, Path), PopOptions, ReadConsistency), responses((status = 200, body = ScreenPops)))]
pub(super) async fn list(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(options): Query<PopOptions>,
) -> Result<JsonResponse<ScreenPops>, Problem> {
    let ((tenant, _), view) = (session.tenant(&tenant)?, &*session.view);
    let extension =
        if options.extension.is_empty() { &session.identity.extension } else { &options.extension };
    if session.only_extension().is_some_and(|own| own != extension) {
        return Err(Problem::forbidden("a user can see only the screen pops of the own extension"));
    }
    let pops = calls_of(view, tenant, extension);
    let lookups: Vec<Lookup> =
        pops.iter().map(|pop| Lookup::start(&api.egress, view, tenant, &pop.number)).collect();
    let (deadline, mut items) = (Instant::now() + LOOKUP_WAIT, Vec::new());
    for (pop, mut lookup) in pops.into_iter().zip(lookups) {
        let is_pending = timeout_at(deadline, lookup.settle()).await.is_err();
        let contact =
            || view.crms.contact_with_number(&view.common, tenant, &pop.number).map(CrmRecord::of_contact);
        items.push(ScreenPop {
            record: lookup.record().map(CrmRecord::from).or_else(contact),
            is_pending,
            ..pop
        });
    }
    let is_enabled =
        view.all_of::<Crm>(tenant).any(|crm| crm.lookup) || view.all_of::<Contact>(tenant).next().is_some();
    Ok(session.respond(ScreenPops { items, is_enabled }))
}

fn calls_of(view: &State, tenant: TenantId, extension: &str) -> Vec<ScreenPop> {
    if !view.calls.legs_per_number().contains_key(&(tenant, extension.into())) {
        return Vec::new();
    }
    let calls = view.calls.of_tenant(tenant);
    calls.filter_map(|call| pop(view, call, extension)).take(POPS_MAX).collect()
}

fn pop(view: &State, call: &Call, extension: &str) -> Option<ScreenPop> {
    let legs = call.legs.iter().filter_map(|leg| view.calls.legs().get(leg));
    let own = legs
        .filter(|leg| leg.party.number == extension && leg.trunk.is_empty())
        .max_by_key(|leg| leg.answered)?;
    let facts = CallFacts::of_active(view, call);
    // After a transfer, the outside party is the peer in a call that began as an internal one.
    let peer = view.calls.peer_party(own).filter(|peer| peer.number.starts_with('+'));
    let remote = facts.as_ref().map(|facts| &facts.remote).or(peer)?;
    Some(ScreenPop {
        call: call.id.to_string(),
        is_inbound: facts.as_ref().is_none_or(|facts| facts.is_inbound),
        is_answered: match &facts {
            Some(outbound) if !outbound.is_inbound => outbound.answer.is_some(),
            _ => own.direction == LegDirection::In || own.answered.is_some(),
        },
        number: remote.number.clone(),
        name: remote.name.clone(),
        record: None,
        is_pending: false,
    })
}
