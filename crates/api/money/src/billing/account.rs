//! Prepaid accounts: balances, the ledger, top-ups and refunds, and fraud blocks on extensions.

use std::ops::Bound;

use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::ledger::visit_entries_since;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::{ErrorCode, Problem};
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{AccountView, BalanceView, FraudBlockView, LedgerEntryView, NewLedgerEntryView};
use tandem_billing::accounting::ledger::Ledger;
use tandem_cluster::archive::ArchiveError;
use tandem_state::billing::money::Money;
use tandem_state::billing::{Corrected, LedgerAction, legacy};
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::Action;
use tandem_state::{ClusterTime, Command, EntryKind, NewEntry, Reply, TenantId};
use utoipa::ToSchema;

use super::accounting::scope::{END, PeriodQuery};
use super::corrections::OldRates;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(ledger), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Archive);
    table.route(handler!(add_entry), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(list_all_blocks), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(blocks), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(lift_block), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Get a tenant's account
///
/// Returns the balance, the reserved credit and the spend so far. Returns 404 if the tenant has no account, which means
/// that its calls are not charged.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/account", tag = "money",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = AccountView)))]
pub(crate) async fn show(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<AccountView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let none = || Problem::not_found(format!("tenant {tenant} has no account: its calls are not charged"));
    Ok(session.respond(AccountView::of(&session.view, id).ok_or_else(none)?))
}

/// List all accounts
///
/// Returns the balance of every tenant that has a prepaid account. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/accounts", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<BalanceView>)))]
pub(crate) async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let first = page.after::<TenantId>()?.map_or(Bound::Unbounded, Bound::Excluded);
        let accounts = session.view.billing.accounts().range((first, Bound::Unbounded));
        let accounts = accounts.filter(|(id, _)| session.sells_to(**id));
        let accounts = accounts.filter_map(|(id, _)| Some((*id, BalanceView::of(&session.view, *id)?)));
        let (found, next_cursor) = page.paginate(accounts, |(id, _)| *id)?;
        Ok(List { items: found.into_iter().map(|(_, account)| account).collect(), next_cursor })
    })
    .await
}

/// List a tenant's ledger entries
///
/// Returns every change of the balance, newest first. The ledger of a deleted tenant stays readable.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/ledger", tag = "money",
    params(("tenant" = String, Path), PeriodQuery, PageQuery, ReadConsistency),
        responses((status = 200, body = List<LedgerEntryView>)))]
pub(crate) async fn ledger(
    api: Shared,
    list: Listing,
    Path(tenant): Path<String>,
    Query(period): Query<PeriodQuery>,
) -> Listed {
    list.read(move |session, page| {
        let (id, archive) = (session.account(&tenant)?, api.cluster.archive());
        let ledger = Ledger { source: &archive, tenant: id, now: api.cluster.now() };
        let numbers = match period.range(&TimeZone::UTC)? {
            whole if whole == (ClusterTime(0)..END) => 1..u64::MAX,
            period => ledger.numbers_in(&period).map_err(Problem::unavailable)?,
        };
        let end = numbers.end.to_string();
        let found = archive.ledger(id, Some(page.cursor().unwrap_or(&end)), page.limit()?)?;
        let has_more = found.items.last().is_some_and(|last| last.number > numbers.start);
        let within = found.items.iter().filter(|entry| numbers.contains(&entry.number));
        let items = within.map(|entry| LedgerEntryView::of(&session.view, entry)).collect();
        Ok(List { items, next_cursor: found.next_cursor.filter(|_| has_more) })
    })
    .await
}

/// A manual ledger entry.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = EntryBody)]
pub(crate) struct LedgerEntryBody {
    /// Kind. `top_up` for a payment, `refund`, or `adjustment` for a correction in either direction.
    /// Example: `"top_up"`.
    #[schema(value_type = String)]
    kind: EntryKind,
    /// Amount. A decimal in the tenant's currency. It must be positive for a top-up or refund. Example: `"25.00"`.
    #[schema(value_type = String)]
    amount: Money,
    /// Reason. Free text that is stored in the ledger.
    /// Example: `"bank transfer 4711"`.
    reason: String,
    /// CDR ID. The call that the entry refers to, if any. A refund cannot exceed the remaining cost of that call.
    /// Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130-1"`.
    #[serde(default)]
    cdr: Option<String>,
}

/// Add a ledger entry
///
/// Tops up, refunds or adjusts the account. Only operators and the tenant's reseller may do this. Send an
/// `Idempotency-Key` header, so that a repeated request is posted only once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/ledger", tag = "money", params(("tenant" = String, Path)),
    request_body = LedgerEntryBody, responses((status = 201, body = NewLedgerEntryView)))]
pub(crate) async fn add_entry(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<LedgerEntryBody>,
) -> Result<JsonResponse<NewLedgerEntryView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let LedgerEntryBody { kind, amount, reason, cdr } = body;
    let cdr = cdr.unwrap_or_default();
    let mut original = None;
    if !cdr.is_empty() {
        let unknown = || Problem::invalid("cdr", format!("tenant {tenant} has no CDR with this ID"));
        let (cost, charge) = cost_of(&api, id, cdr.clone()).await?.ok_or_else(unknown)?;
        if kind == EntryKind::Refund && amount > cost {
            let why = format!("the refund exceeds the call's remaining cost of {cost}");
            return Err(Problem::invalid("amount", why));
        }
        original = charge.filter(|_| kind == EntryKind::Refund && !legacy::predates_books(&session.view));
    }
    let command = match original {
        Some(mut corrects) => {
            OldRates::default().complete(&api, &session.view, id, &mut corrects).await?;
            Command::from(Action::Ledger(id, LedgerAction::RefundCall { amount, cdr, reason, corrects }))
        }
        None => Command::PostEntry { tenant: id, entry: NewEntry { kind, amount, cdr, reason } },
    };
    post_entry(&api, &session, key, (id, command)).await
}

/// Executes a command that posts one entry to the tenant's ledger.
pub(super) async fn post_entry(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    (tenant, command): (TenantId, Command),
) -> Result<JsonResponse<NewLedgerEntryView>, Problem> {
    let held = session.view.billing.held_by_nodes(tenant);
    let hint = format!("the nodes hold {held} for survival mode, until `survival_allowance` is lowered");
    let explain = |problem: Problem| match problem.code {
        ErrorCode::InsufficientCredit if held > Money(0) => problem.append_detail(&hint),
        _ => problem,
    };
    let done = execute(api, session, key, command).await.map_err(explain)?;
    let Reply::Entered(number, balance) = done.reply else { return Err(Problem::internal()) };
    let view = NewLedgerEntryView { id: format!("{tenant}-{number}"), balance: balance.to_string() };
    Ok(JsonResponse::created(done.position, view))
}

/// The net cost of a call after refunds, and the entry that has charged it.
type CallCost = (Money, Option<Corrected>);

/// `None` if the tenant has no CDR with this ID.
async fn cost_of(api: &Api, tenant: TenantId, id: String) -> Result<Option<CallCost>, Problem> {
    let Some(call) = id.split('-').next().and_then(|call| call.parse().ok()) else { return Ok(None) };
    let archive = api.cluster.archive();
    let read = move || {
        let cdrs = archive.cdrs_of_call(call)?;
        let Some(cdr) = cdrs.into_iter().find(|cdr| cdr.id == id && cdr.tenant == tenant) else {
            return Ok(None);
        };
        let (mut cost, mut charge) = (Money(0), None);
        visit_entries_since(&archive, tenant, cdr.end, |one| {
            if one.entry.cdr == id {
                cost = cost.minus(one.entry.amount);
                if one.entry.is_cost_of_call() {
                    charge = Some(Corrected { at: cdr.start, ..Corrected::of(&one) });
                }
            }
        })?;
        Ok(Some((cost, charge)))
    };
    let cost: Result<Option<CallCost>, ArchiveError> = tandem_api_core::workers::blocking(read).await?;
    Ok(cost?)
}

type Blocks = Result<List<FraudBlockView>, Problem>;

/// List all blocked extensions
///
/// Returns the extensions of all tenants whose outbound calls fraud detection has blocked. A reseller gets those of its
/// customers.
#[utoipa::path(get, path = "/v1/blocks", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<FraudBlockView>)))]
pub(crate) async fn list_all_blocks(list: Listing) -> Listed {
    list.read(move |session, page| blocks_in(session, page, None)).await
}

/// List a tenant's blocked extensions
///
/// Returns the extensions whose outbound calls fraud detection has blocked.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/blocks", tag = "money",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<FraudBlockView>)))]
pub(crate) async fn blocks(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        blocks_in(session, page, Some(tenant))
    })
    .await
}

fn blocks_in(session: &Session, page: &PageQuery, only: Option<TenantId>) -> Blocks {
    let after = page.after::<(TenantId, String)>()?;
    let first = only.or(after.as_ref().map(|(tenant, _)| *tenant)).map_or(Bound::Unbounded, Bound::Included);
    let accounts = session.view.billing.accounts().range((first, Bound::Unbounded));
    let accounts = accounts.take_while(|(tenant, _)| only.is_none_or(|only| only == **tenant));
    let accounts = accounts.filter(|(tenant, _)| only.is_some() || session.sells_to(**tenant));
    let blocked = accounts.flat_map(|(tenant, account)| {
        let of = |(number, caller): (&String, &_)| {
            Some(((*tenant, number.clone()), FraudBlockView::of(&session.view, *tenant, number, caller)?))
        };
        account.callers.iter().filter_map(of).collect::<Vec<_>>()
    });
    let blocked = blocked.filter(|(row, _)| after.as_ref().is_none_or(|after| row > after));
    let (found, next_cursor) = page.paginate(blocked, |(row, _)| row.clone())?;
    Ok(List { items: found.into_iter().map(|(_, block)| block).collect(), next_cursor })
}

/// Unblock an extension
///
/// Lifts a fraud block, so that the extension can make outbound calls again. Change its password and check its call
/// forwarding first.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/blocks/{extension}", tag = "money",
    params(("tenant" = String, Path), ("extension" = String, Path)),
    responses((status = 204, description = "The block is lifted")))]
pub(crate) async fn lift_block(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let done = execute(&api, &session, key, Command::LiftBlock { tenant, number }).await?;
    Ok(NoContent { position: done.position })
}
