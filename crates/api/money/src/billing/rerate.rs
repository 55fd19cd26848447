//! Re-rates calls after a rate deck is corrected, and posts the differences to the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::ledger::visit_entries_since;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::time::parse_rfc3339;
use tandem_api_core::views::{RerateAccountView, RerateView, RerateViewItem};
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{ArchiveError, CdrQuery};
use tandem_state::billing::money::Money;
use tandem_state::billing::{Corrected, RefundRoom, legacy};
use tandem_state::bounds::CORRECTIONS_MAX;
use tandem_state::{ClusterTime, Command, Correction, EntryKind, State, TenantId, message};
use utoipa::ToSchema;

use super::corrections::OldRates;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(rerate), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

/// A request to re-rate the calls of a period.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RerateBody {
    /// From. Calls that started at or after this time are re-rated.
    #[schema(format = DateTime)]
    since: String,
    /// Until. Calls that started before this time are re-rated. If omitted, now.
    #[serde(default)]
    #[schema(format = DateTime)]
    until: Option<String>,
    /// Reason. Free text that is stored in the ledger entries.
    /// Example: `"corrected mobile rates"`.
    reason: String,
    /// Dry run. Report the differences without posting them.
    #[serde(default)]
    dry_run: bool,
    /// Prices. The versions of the rate decks that apply. If omitted, `at_call`.
    #[serde(default)]
    prices: RerateBasis,
}

/// The prices of a re-rating.
///
/// - `at_call`: each call gets the version of its own time. Backdate a corrected rate sheet first.
/// - `current`: all calls get today's prices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum RerateBasis {
    #[default]
    AtCall,
    Current,
}

/// CDRs per read from the archive.
const PAGE: usize = 1_000;
/// Maximum number of calls in the response.
const CALLS_SHOWN_MAX: usize = 1_000;
/// Maximum wait for applied ledger entries to reach the archive.
const ARCHIVE_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Re-rate a tenant's calls
///
/// Rates the calls of a period again, and credits or charges the difference to the tenant and its reseller. CDRs are
/// not changed, and calls with a refund are skipped. The credits for an invoice's calls are at most what its credit
/// notes and write-offs have left. Repeating the request posts nothing more. Only operators may do this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/rerate", tag = "money", params(("tenant" = String, Path)),
    request_body = RerateBody, responses((status = 200, body = RerateView)))]
pub(crate) async fn rerate(
    api: Shared,
    _: Repeatable,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<RerateBody>,
) -> Result<JsonResponse<RerateView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let time = |name: &'static str, text: &str| {
        let invalid_time = || {
            Problem::invalid(
                name,
                message!(
                    expects(example = "2027-01-01T00:00:00Z"),
                    "expected an RFC 3339 time such as {example}"
                ),
            )
        };
        parse_rfc3339(text).ok_or_else(invalid_time)
    };
    let since = time("since", &body.since)?;
    let until = body.until.as_deref().map(|until| time("until", until)).transpose()?;
    if until.is_some_and(|until| until <= since) {
        return Err(Problem::invalid("until", "`until` must be after `since`"));
    }
    let after = session.view.billing.accounts().get(&id).map(|account| account.reratings);
    let none = || Problem::not_found(format!("tenant {tenant} has no account: its calls are not charged"));
    let after = after.ok_or_else(none)?;
    let payers: Vec<TenantId> = std::iter::once(id).chain(session.view.reseller(id)).collect();
    for payer in &payers {
        await_ledger(&api, &session.view, *payer).await?;
    }
    let (known, during, prices) = (Api::clone(&api), (since, until), body.prices);
    let found = blocking(move || rated(&known, id, &payers, during, prices)).await??;
    let RerateResult { examined, unpriced, changes: wanted } = found;
    if wanted.len() > CORRECTIONS_MAX {
        let why = message!(
            at_most(most = CORRECTIONS_MAX),
            "more than {CORRECTIONS_MAX} calls would change price; choose a shorter period"
        );
        return Err(Problem::invalid("since", why));
    }
    let (mut changes, mut old_rates, mut reduced) = (Vec::new(), OldRates::default(), 0);
    let mut room = RefundRoom::new(&session.view);
    for (mut correction, cost) in wanted {
        correction.corrects = correction.corrects.filter(|_| !legacy::predates_books(&session.view));
        let whole = correction.amount;
        if let Some(charge) = &mut correction.corrects {
            old_rates.complete(&api, &session.view, correction.payer, charge).await?;
            correction.amount = room.take(correction.payer, charge, whole);
        }
        reduced += u64::from(correction.amount != whole);
        let cost = cost.plus(whole.minus(correction.amount));
        changes.extend((!correction.amount.is_zero()).then_some((correction, cost)));
    }
    let view = RerateView { unpriced, reduced, ..rerate_view(&session.view, examined, &changes) };
    if body.dry_run || changes.is_empty() {
        return Ok(session.respond(view));
    }
    let corrections = changes.into_iter().map(|(correction, _)| correction).collect();
    let command = Command::Rerate { tenant: id, after, corrections, reason: body.reason };
    let done = execute(&api, &session, key, command).await?;
    Ok(JsonResponse::ok(done.position, view))
}

/// Waits until the archive has all of the account's ledger entries that the view counts.
pub(super) async fn await_ledger(api: &Api, view: &State, payer: TenantId) -> Result<(), Problem> {
    let entries = view.billing.accounts().get(&payer).map_or(0, |account| account.entries);
    let deadline = tokio::time::Instant::now() + ARCHIVE_TIMEOUT;
    loop {
        let archive = api.cluster.archive();
        let last = blocking(move || archive.ledger(payer, None, 1)).await??;
        if last.items.first().map_or(0, |entry| entry.number) >= entries {
            return Ok(());
        }
        if tokio::time::Instant::now() > deadline {
            return Err(Problem::unavailable("this node has not archived all ledger entries yet; try again"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

struct RerateResult {
    examined: u64,
    unpriced: u64,
    /// Each correction, with the call's new cost.
    changes: Vec<(Correction, Money)>,
}

fn rated(
    api: &Api,
    tenant: TenantId,
    payers: &[TenantId],
    (since, until): (ClusterTime, Option<ClusterTime>),
    prices: RerateBasis,
) -> Result<RerateResult, ArchiveError> {
    let archive = api.cluster.archive();
    let mut charged: BTreeMap<(TenantId, String), (i64, Option<Corrected>)> = BTreeMap::new();
    let mut refunded: BTreeSet<(TenantId, String)> = BTreeSet::new();
    for payer in payers {
        visit_entries_since(&archive, *payer, since, |one| {
            let charge = one.entry.is_cost_of_call().then(|| Corrected::of(&one));
            let row = (*payer, one.entry.cdr);
            match one.entry.kind {
                EntryKind::Call => {
                    let (cost, known) = charged.entry(row).or_default();
                    (*cost, *known) = (*cost - one.entry.amount.0, charge.or(known.take()));
                }
                // A refund has already corrected this call.
                EntryKind::Refund => drop(refunded.insert(row)),
                _ => {}
            }
        })?;
    }
    let (mut rated, mut cursor) = (RerateResult { examined: 0, unpriced: 0, changes: Vec::new() }, None);
    loop {
        let query = CdrQuery { tenant: Some(tenant), since: Some(since), until, cursor, limit: PAGE };
        let page = archive.cdrs(&query)?;
        let is_charged = |cdr: &&tandem_state::Cdr| cdr.charge.is_some() && cdr.answer.is_some();
        for cdr in page.items.iter().filter(is_charged).filter(|cdr| !cdr.lacks_destination()) {
            rated.examined += 1;
            // The call was priced a moment after its start, when a new version may have begun.
            let own = cdr.start.max(cdr.charge.as_ref().map(|charge| charge.since).unwrap_or_default());
            let levels =
                api.switch.rerate(cdr, if prices == RerateBasis::Current { api.cluster.now() } else { own });
            rated.unpriced += u64::from(levels.is_none());
            for (payer, cost) in levels.into_iter().flatten().filter(|(payer, _)| payers.contains(payer)) {
                let row = (payer, cdr.id.clone());
                if refunded.contains(&row) {
                    continue;
                }
                let (before, charge) = charged.remove(&row).unwrap_or_default();
                let amount = Money(before.saturating_sub(cost.0));
                if amount != Money(0) {
                    let corrects = charge.map(|charge| Corrected { at: cdr.start, ..charge });
                    rated.changes.push((Correction { payer, cdr: cdr.id.clone(), amount, corrects }, cost));
                }
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() || rated.changes.len() > CORRECTIONS_MAX {
            return Ok(rated);
        }
    }
}

fn rerate_view(view: &State, examined: u64, changes: &[(Correction, Money)]) -> RerateView {
    let sum = changes.iter().fold(0_i64, |sum, (correction, _)| sum.saturating_add(correction.amount.0));
    let item = |(Correction { payer, cdr, amount, .. }, cost): &(Correction, Money)| RerateViewItem {
        cdr: cdr.clone(),
        tenant: tandem_api_core::views::tenant_name(view, *payer),
        before: Money(cost.0.saturating_add(amount.0)).to_string(),
        after: cost.to_string(),
    };
    RerateView {
        calls: examined,
        unpriced: 0,
        reduced: 0,
        changed: changes.iter().map(|(one, _)| &one.cdr).collect::<BTreeSet<_>>().len() as u64,
        difference: Money(sum).to_string(),
        accounts: RerateAccountView::of_all(view, changes.iter().map(|(one, _)| (one.payer, one.amount))),
        changes: changes.iter().take(CALLS_SHOWN_MAX).map(item).collect(),
    }
}
