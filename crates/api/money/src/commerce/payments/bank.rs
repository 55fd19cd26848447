//! Imports bank statements, and lets staff assign the transfers that match no invoice.

use std::collections::BTreeSet;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, Upload, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::saved_mapping::ChosenMapping;
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::ImportColumnView;
use tandem_api_core::views::commerce::bank::{
    AssignedPart, AssignmentBody, BankImportView, BankTransferView,
};
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::bank::{Debits, Lookalikes, Matcher, Plan};
use tandem_cluster::InvoiceReader;
use tandem_sheets::bank;
use tandem_state::billing::money::Money;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{
    BankAction, BankCredit, BankTransfer, IMPORTED_MAX, KEPT_DAYS, NewTransfer, TransferPart,
    importable_dates,
};
use tandem_state::{ClusterTime, Message, State, TenantId};
use utoipa::IntoParams;

use super::invoice_number;

/// The most transfers in the response to an import.
const SHOWN_MAX: usize = 1_000;

type TransferResult = Result<JsonResponse<BankTransferView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(import), Access::RESELLER, BodyLimit::File(bank::BYTES_MAX), ListKind::No);
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(assign), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(ignore), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// The owner of the caller's bank accounts.
fn owner_of(session: &Session) -> TenantId {
    if session.is_operator() { TenantId::PROVIDER } else { session.identity.owner }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct StatementOptions {
    /// Report what the import would do, and book nothing.
    #[serde(default)]
    dry_run: bool,
    /// For a table: comma-separated mappings of a field to a column's header or number, such as `text=Memo,amount=4`.
    #[serde(default)]
    map: String,
    /// Remember `map` for later tables with the same header, or with an empty one forget it. A dry run saves nothing.
    #[serde(default)]
    save_map: bool,
    /// The currency of a table that states none. If omitted, it is the one that all of the caller's customers have.
    #[serde(default)]
    #[param(example = "GBP")]
    currency: String,
}

/// Import a bank statement
///
/// Reads CAMT.053, a ZIP archive of such files, or a CSV or XLSX file as banks export it. An incoming transfer is
/// booked if its text names unpaid invoices, its amount is theirs, and no other fact is against it. The others are kept
/// as `unassigned`. Transfers of earlier imports are skipped, so files may overlap, and an interrupted import can be
/// repeated. A reseller imports for its own customers.
#[utoipa::path(post, path = "/v1/bank-statements", tag = "money", params(StatementOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = BankImportView)))]
pub(crate) async fn import(
    api: Shared,
    Query(options): Query<StatementOptions>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<BankImportView>, Problem> {
    let StatementOptions { dry_run, map, save_map, currency } = options;
    let (state, owner, now) = (api.consistent_view().await?, owner_of(&session), api.cluster.now());
    let (mut position, invoices) = (state.position, api.cluster.invoices());
    let read = move || {
        let currency = if currency.is_empty() { only_currency(&state, owner) } else { currency };
        let source = bank::layout_name(&bytes).map(|name| format!("bank {name}"));
        let chosen = ChosenMapping::of(&state, (owner, source), &map, save_map)?;
        let mut statement =
            bank::read(&bytes, &chosen.mapping, &currency).map_err(|error| chosen.explain(error))?;
        statement.report.notes.extend(chosen.note);
        let state = with_named_invoices(&invoices, &state, statement.credits.iter())?;
        Ok::<_, Problem>((plan(&state, owner, statement, now), chosen.saving))
    };
    let ((view, transfers), saving) = blocking(read).await??;
    if !dry_run {
        if let Some(command) = saving {
            position = execute(&api, &session, None, command).await?.position;
        }
        // The commands take no idempotency key: a repetition is planned again, and has only what is still missing.
        for batch in transfers.chunks(IMPORTED_MAX) {
            let command = Action::Bank(owner, BankAction::Import(batch.to_vec())).into();
            position = execute(&api, &session, None, command).await?.position;
        }
    }
    Ok(JsonResponse::ok(position, view))
}

fn with_named_invoices<'a>(
    invoices: &InvoiceReader,
    state: &State,
    credits: impl Iterator<Item = &'a BankCredit>,
) -> Result<State, Problem> {
    let sealed = tandem_billing::accounting::bank::sealed_invoices_in(state, credits);
    invoices.view_with(state, sealed.iter().map(String::as_str)).map_err(unreadable)
}

/// The currency that all of a seller's accounts have; empty if they have several.
fn only_currency(state: &State, owner: TenantId) -> String {
    let own = state
        .billing
        .accounts()
        .keys()
        .filter(|id| state.reseller(**id).unwrap_or(TenantId::PROVIDER) == owner);
    let all: BTreeSet<&str> = own.map(|id| state.billing.account_currency(&state.common, *id)).collect();
    all.first().filter(|_| all.len() == 1).map(|only| (*only).to_owned()).unwrap_or_default()
}

/// The response to an import, and the transfers that it stores.
fn plan(
    state: &State,
    owner: TenantId,
    statement: bank::Statement,
    now: ClusterTime,
) -> (BankImportView, Vec<NewTransfer>) {
    let bank::Statement { credits, debits, reversals, outgoing, pending, report, .. } = statement;
    let ((first, last), mut notes) = (importable_dates(now), Message::texts(&report.notes));
    let (credits, outside): (Vec<BankCredit>, Vec<BankCredit>) =
        credits.into_iter().partition(|one| (&first..=&last).contains(&&one.date));
    if let Some(example) = outside.first() {
        notes.push(format!(
            "transfers that are older than {KEPT_DAYS} days or in the future are left out: {}, such as one of {}",
            outside.len(),
            example.date
        ));
    }
    let Plan { new, known, undone } = Plan::of(state, owner, credits, Debits { reversals, others: outgoing });
    notes.extend(undone.iter().take(SHOWN_MAX).map(|(debit, (date, number), is_booked)| {
        let (kind, advice) =
            if *is_booked { ("booked", "refund its payments") } else { ("unassigned", "ignore it") };
        format!(
            "the debit of {} {} on {} takes back the {kind} transfer {date}-{number}; {advice}",
            debit.amount, debit.currency, debit.date
        )
    }));
    let (mut left_over, mut matched, mut lookalikes) = (Vec::new(), Vec::new(), Lookalikes::default());
    for (NewTransfer { number, credit, parts, .. }, unmatched) in &new {
        let similar = lookalikes.earlier(state, owner, *number, credit);
        match unmatched {
            Some(why) => {
                left_over.push(BankTransferView::unassigned(state, (*number, credit), Err(*why), similar))
            }
            None => matched.push(BankTransferView::matched(state, (*number, credit), parts)),
        }
    }
    let (booked, unassigned) = (matched.len(), left_over.len());
    let transfers = left_over.into_iter().chain(matched).take(SHOWN_MAX).collect();
    let columns = report.columns.into_iter().map(ImportColumnView::of).collect();
    let view = BankImportView { booked, unassigned, known, debits, pending, transfers, columns, notes };
    (view, new.into_iter().map(|(transfer, _)| transfer).collect())
}

/// Renders an owner's stored transfers.
struct Views<'a> {
    state: &'a State,
    owner: TenantId,
    matcher: Matcher<'a>,
    lookalikes: Lookalikes,
}

impl<'a> Views<'a> {
    fn new(state: &'a State, owner: TenantId) -> Views<'a> {
        Views { state, owner, matcher: Matcher::new(state, owner), lookalikes: Lookalikes::default() }
    }

    fn of(&mut self, number: u32, transfer: &BankTransfer) -> BankTransferView {
        if !transfer.is_unassigned() {
            return BankTransferView::settled(self.state, number, transfer);
        }
        let credit = &transfer.credit;
        let similar = self.lookalikes.earlier(self.state, self.owner, number, credit);
        BankTransferView::unassigned(
            self.state,
            (number, credit),
            self.matcher.parts_of_stored(transfer),
            similar,
        )
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct TransferQuery {
    /// Only the transfers that wait for staff.
    #[serde(default)]
    unassigned: bool,
}

/// List imported bank transfers
///
/// Returns the incoming transfers of the caller's bank statements, newest first. A booked or ignored one is kept for
/// 400 days.
#[utoipa::path(get, path = "/v1/bank-transfers", tag = "money", params(TransferQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<BankTransferView>)))]
pub(crate) async fn list(api: Shared, list: Listing, Query(only): Query<TransferQuery>) -> Listed {
    let invoices = api.cluster.invoices();
    list.read(move |session, page| {
        let (state, owner) = (&*session.view, owner_of(session));
        // A date begins with a digit, and so sorts before any letter.
        let (date, number) = page.after::<(String, u32)>()?.unwrap_or_else(|| ("A".to_owned(), 0));
        let older = state.commerce.transfers().range((owner, String::new(), 0)..(owner, date, number)).rev();
        let wanted = older.filter(|(_, one)| !only.unassigned || one.is_unassigned());
        let (found, next_cursor) = page.paginate(wanted, |(key, _)| (key.1.clone(), key.2))?;
        let unassigned = found.iter().filter(|(_, one)| one.is_unassigned()).map(|(_, one)| &one.credit);
        let state = with_named_invoices(&invoices, state, unassigned)?;
        let mut views = Views::new(&state, owner);
        Ok(List { items: found.into_iter().map(|(key, one)| views.of(key.2, one)).collect(), next_cursor })
    })
    .await
}

/// The date and the number in an ID, and the transfer that has them.
fn find<'a>(state: &'a State, owner: TenantId, id: &str) -> Result<(String, u32, &'a BankTransfer), Problem> {
    let found = id.rsplit_once('-').and_then(|(date, number)| {
        let key = (owner, date.to_owned(), number.parse::<u32>().ok()?);
        let transfer = &**state.commerce.transfers().get(&key)?;
        Some((key.1, key.2, transfer))
    });
    found.ok_or_else(|| Problem::not_found(format!("no bank transfer {id}")))
}

async fn act(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    id: &str,
    action: BankAction,
) -> TransferResult {
    let owner = owner_of(session);
    execute(api, session, key, Action::Bank(owner, action).into()).await?;
    let state = api.consistent_view().await?;
    let (_, number, transfer) = find(&state, owner, id)?;
    Ok(JsonResponse::ok(state.position, BankTransferView::settled(&state, number, transfer)))
}

/// Assign a bank transfer
///
/// Books an imported transfer for one tenant, or in parts for several tenants or invoices. A transfer that is booked
/// gets 409; refund its payments to assign it again.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/assign", tag = "money",
    params(("id" = String, Path, description = "The transfer's ID.", example = "2026-01-15-3")),
    request_body = AssignmentBody, responses((status = 200, body = BankTransferView)))]
pub(crate) async fn assign(
    api: Shared,
    Path(id): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<AssignmentBody>,
) -> TransferResult {
    let state = api.consistent_view().await?;
    let (date, number, transfer) = find(&state, owner_of(&session), &id)?;
    let given: Money = body.parts.iter().filter_map(|part| part.amount).sum();
    let mut parts = Vec::new();
    for AssignedPart { tenant, invoice, amount } in body.parts {
        let (tenant, _) = session.tenant(&tenant)?;
        session.require_reseller(tenant)?;
        let amount = amount.unwrap_or(transfer.credit.amount.minus(given));
        parts.push(TransferPart { tenant, invoice: invoice_number(invoice), amount });
    }
    act(&api, &session, key, &id, BankAction::Assign(date, number, parts)).await
}

/// Ignore a bank transfer
///
/// Notes that an imported transfer is not to be booked, such as interest, or a payment that was entered by hand. It can
/// still be assigned later.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/ignore", tag = "money",
    params(("id" = String, Path, description = "The transfer's ID.", example = "2026-01-15-3")),
    responses((status = 200, body = BankTransferView)))]
pub(crate) async fn ignore(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> TransferResult {
    let state = api.consistent_view().await?;
    let (date, number, _) = find(&state, owner_of(&session), &id)?;
    act(&api, &session, key, &id, BankAction::Ignore(date, number)).await
}
