//! Lets staff assign, classify and correct the lines of imported bank statements.

use std::sync::Arc;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::commerce::bank::{
    AssignedPart, AssignmentBody, BankTransferView, ClassificationBody, LinePurpose,
};
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::bank::{Collections, Entered, Lookalikes, Matcher};
use tandem_cluster::InvoiceReader;
use tandem_state::billing::money::Money;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::bank::{
    BankAction, BankCredit, BankTransfer, Decider, OUTGOING, Purpose, TransferKey, TransferPart, is_outgoing,
};
use tandem_state::commerce::legacy::predates_bank_books;
use tandem_state::commerce::{Action, Payment};
use tandem_state::{State, TenantId};
use utoipa::IntoParams;

use super::invoice_number;

type TransferResult = Result<JsonResponse<BankTransferView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(assign), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(ignore), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(classify), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(unassign), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// The owner of the caller's bank accounts.
pub(super) fn owner_of(session: &Session) -> TenantId {
    if session.is_operator() { TenantId::PROVIDER } else { session.identity.owner }
}

pub(super) fn with_named_invoices<'a>(
    invoices: &InvoiceReader,
    state: &State,
    credits: impl Iterator<Item = &'a BankCredit>,
) -> Result<State, Problem> {
    let sealed = tandem_billing::accounting::bank::sealed_invoices_in(state, credits);
    invoices.view_with(state, sealed.iter().map(String::as_str)).map_err(unreadable)
}

/// Gives stored lines the payments and refunds that staff have entered since, of one tenant or of all. Returns the
/// state afterwards.
pub(super) async fn link_entered(
    api: &Api,
    session: &Session,
    (owner, tenant): (TenantId, Option<TenantId>),
) -> Result<Arc<State>, Problem> {
    let state = api.consistent_view().await?;
    if state.commerce.bank_books_of(owner).next().is_none() {
        return Ok(state);
    }
    for ((_, date, number), purpose) in blocking(move || Entered::of(&state, owner, tenant).links()).await? {
        let action = BankAction::Classify(date, number, purpose, Decider::Match);
        // Staff may have dealt with the line meanwhile. Otherwise the next import links it.
        let _ = execute(api, session, None, Action::Bank(owner, action).into()).await;
    }
    api.consistent_view().await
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

    fn of(&mut self, key: &TransferKey, transfer: &BankTransfer) -> BankTransferView {
        if !transfer.is_unassigned() || is_outgoing(key) {
            return BankTransferView::stored(self.state, key, transfer);
        }
        let (credit, matched) = (&transfer.credit, self.matcher.parts_of_stored(transfer));
        let similar = self.lookalikes.earlier(self.state, self.owner, key.2, credit);
        let books = self.state.commerce.account_books(self.owner, transfer.account);
        let view = BankTransferView::unassigned(self.state, (key, credit), matched, similar);
        view.in_account(books.map(|books| books.account().name.as_str()))
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct TransferQuery {
    /// Only the transfers that wait for staff.
    #[serde(default)]
    unassigned: bool,
    /// The outgoing lines, in place of the incoming ones.
    #[serde(default)]
    outgoing: bool,
}

/// List imported bank transfers
///
/// Returns the incoming or the outgoing lines of the caller's bank statements, newest first. A booked or ignored one is
/// kept for 400 days.
#[utoipa::path(get, path = "/v1/bank-transfers", tag = "money", params(TransferQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<BankTransferView>)))]
pub(crate) async fn list(api: Shared, list: Listing, Query(only): Query<TransferQuery>) -> Listed {
    let invoices = api.cluster.invoices();
    list.read(move |session, page| {
        let (state, owner) = (&*session.view, owner_of(session));
        // A date begins with a digit, and so sorts before any letter.
        let first = if only.outgoing { OUTGOING } else { "" };
        let end = (format!("{first}A"), 0);
        let (date, number) = page
            .after::<(String, u32)>()?
            .map_or(end.clone(), |after| after.clamp((first.to_owned(), 0), end));
        let older =
            state.commerce.transfers().range((owner, first.to_owned(), 0)..(owner, date, number)).rev();
        let wanted = older.filter(|(_, one)| !only.unassigned || one.is_unassigned());
        let (found, next_cursor) = page.paginate(wanted, |(key, _)| (key.1.clone(), key.2))?;
        let unassigned = found.iter().filter(|(_, one)| one.is_unassigned()).map(|(_, one)| &one.credit);
        let state = with_named_invoices(&invoices, state, unassigned)?;
        let mut views = Views::new(&state, owner);
        Ok(List { items: found.into_iter().map(|(key, one)| views.of(key, one)).collect(), next_cursor })
    })
    .await
}

/// The key in an ID, and the line that has it.
fn find<'a>(state: &'a State, owner: TenantId, id: &str) -> Result<(TransferKey, &'a BankTransfer), Problem> {
    let found = id.rsplit_once('-').and_then(|(date, number)| {
        let key = (owner, date.to_owned(), number.parse::<u32>().ok()?);
        let transfer = &**state.commerce.transfers().get(&key)?;
        Some((key, transfer))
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
    let mut state = api.consistent_view().await?;
    if find(&state, owner, id)?.1.is_reversed {
        state = link_entered(api, session, (owner, None)).await?;
    }
    let (key, transfer) = find(&state, owner, id)?;
    Ok(JsonResponse::ok(state.position, BankTransferView::stored(&state, &key, transfer)))
}

/// The payment or refund of a tenant that staff have entered, and that a line shows.
fn entered_payment(
    state: &State,
    key: &TransferKey,
    line: &BankTransfer,
    part: &TransferPart,
) -> Option<Purpose> {
    let fits = |payment: &Payment| {
        let invoice = &payment.request.invoice;
        part.amount == line.credit.amount
            && (invoice.is_empty() || part.invoice.is_empty() || *invoice == part.invoice)
    };
    if let Some(Purpose::Payment(tenant, id)) = line.purpose
        && tenant == part.tenant
        && state.commerce.payment(tenant, id).is_some_and(fits)
    {
        return line.purpose.clone();
    }
    let entered = Entered::of(state, key.0, Some(part.tenant));
    let (tenant, payment) =
        entered.like(is_outgoing(key), &line.credit).find(|(_, payment)| fits(payment))?;
    Some(Purpose::Payment(tenant, payment.id))
}

/// The tenant's direct debit that a line credits or returns.
fn direct_debit(
    state: &State,
    key: &TransferKey,
    line: &BankTransfer,
    part: &TransferPart,
) -> Option<Purpose> {
    match line.purpose {
        _ if part.amount != line.credit.amount => None,
        Some(Purpose::Debit(tenant, _) | Purpose::Return(tenant, ..)) if tenant == part.tenant => {
            line.purpose.clone()
        }
        _ => Collections::of(state, key.0).debit_for(
            &line.credit,
            is_outgoing(key),
            (part.tenant, &part.invoice),
        ),
    }
}

/// Assign a bank transfer
///
/// Books an imported transfer for one tenant, or in parts for several tenants or invoices. If staff have entered a
/// bank transfer of that tenant with this amount and about this date, the line is that payment, and nothing is booked
/// again. The same holds for a direct debit of a collection file. An outgoing line is assigned to the tenant whose
/// refund it pays, or whose debit it returns; name the invoice if it includes a fee. A transfer that is booked gets
/// 409; unassign it first.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/assign", tag = "money",
    params(("id" = String, Path, description = "The transfer's ID.", example = "2026-01-15-3")),
    request_body = AssignmentBody, responses((status = 200, body = BankTransferView)))]
pub(crate) async fn assign(
    api: Shared,
    Path(id): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<AssignmentBody>,
) -> TransferResult {
    let state = api.consistent_view().await?;
    let (line, transfer) = find(&state, owner_of(&session), &id)?;
    let given: Money = body.parts.iter().filter_map(|part| part.amount).sum();
    let mut parts = Vec::new();
    for AssignedPart { tenant, invoice, amount } in body.parts {
        let (tenant, _) = session.tenant(&tenant)?;
        session.require_reseller(tenant)?;
        let amount = amount.unwrap_or(transfer.credit.amount.minus(given));
        parts.push(TransferPart { tenant, invoice: invoice_number(invoice), amount });
    }
    let may_be_entered = !body.new_payment && !predates_bank_books(&state) && transfer.payments.is_empty();
    let entered = match parts.as_slice() {
        [only] if may_be_entered => entered_payment(&state, &line, transfer, only)
            .or_else(|| direct_debit(&state, &line, transfer, only)),
        _ => None,
    };
    let action = match entered {
        Some(purpose) => BankAction::Classify(line.1, line.2, purpose, Decider::Staff),
        None if is_outgoing(&line) => {
            return Err(Problem::conflict(
                "no refund or direct debit of that tenant awaits this line; refund its payment first",
            ));
        }
        None => BankAction::Assign(line.1, line.2, parts),
    };
    act(&api, &session, key, &id, action).await
}

/// Ignore a bank transfer
///
/// Notes that an imported line is not to become a payment, such as interest. If it fits a payment that was entered by
/// hand, it is that payment. If an earlier file has described the same transfer, it is a duplicate. It can still be
/// assigned later.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/ignore", tag = "money",
    params(("id" = String, Path, description = "The transfer's ID.", example = "2026-01-15-3")),
    responses((status = 200, body = BankTransferView)))]
pub(crate) async fn ignore(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> TransferResult {
    let (state, owner, own_id) = (api.consistent_view().await?, owner_of(&session), id.clone());
    let plan = move || {
        let (line, transfer) = find(&state, owner, &own_id)?;
        if predates_bank_books(&state) {
            return Ok(BankAction::Ignore(line.1, line.2));
        }
        let purpose = Entered::of(&state, owner, None).purpose_of_ignored(&line, transfer);
        Ok::<_, Problem>(BankAction::Classify(line.1, line.2, purpose, Decider::Ignored))
    };
    act(&api, &session, key, &id, blocking(plan).await??).await
}

/// Classify a line of a statement
///
/// Says what a line is that becomes no payment, and so which account of the journal gets it. A transfer that is booked
/// gets 409; unassign it first.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/classify", tag = "money",
    params(("id" = String, Path, description = "The line's ID.", example = "2026-01-15-3")),
    request_body = ClassificationBody, responses((status = 200, body = BankTransferView)))]
pub(crate) async fn classify(
    api: Shared,
    Path(id): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<ClassificationBody>,
) -> TransferResult {
    let state = api.consistent_view().await?;
    let ((owner, date, number), transfer) = find(&state, owner_of(&session), &id)?;
    let ClassificationBody { purpose, gateway, fee } = body;
    if purpose != LinePurpose::Payout && (gateway.is_some() || fee.is_some()) {
        let field = if fee.is_some() { "fee" } else { "gateway" };
        return Err(Problem::invalid(field, format!("{field} applies only to a payout")));
    }
    let purpose = match purpose {
        LinePurpose::Payout => {
            let seller = state.tenant(owner).map_or("", |reseller| reseller.name.as_str());
            let usual =
                || state.gateway_of_seller(seller, &transfer.credit.currency).map(|one| one.name.clone());
            let none = || Problem::invalid("gateway", "you have no payment gateway for this currency");
            Purpose::Payout(gateway.or_else(usual).ok_or_else(none)?, fee.unwrap_or_default())
        }
        LinePurpose::Collection => {
            let known = transfer.purpose.clone().filter(|one| matches!(one, Purpose::Collection(_)));
            let found = known.or_else(|| Collections::of(&state, owner).file_for(&transfer.credit));
            found.ok_or_else(|| Problem::conflict("no collection awaits a line of this amount"))?
        }
        LinePurpose::ReturnedDebit => {
            return Err(Problem::invalid("purpose", "assign a returned debit's line to its customer"));
        }
        LinePurpose::Entered => Purpose::Entered,
        LinePurpose::Fee => Purpose::Fee,
        LinePurpose::Other => Purpose::Other,
        LinePurpose::Duplicate => Purpose::Duplicate,
    };
    act(&api, &session, key, &id, BankAction::Classify(date, number, purpose, Decider::Staff)).await
}

/// Unassign a bank transfer
///
/// Corrects a mistake: the line waits for staff again, and the payments that it has become are cancelled. The
/// correction has the date of the line, or of the first open day, and the bank's account does not change.
#[utoipa::path(post, path = "/v1/bank-transfers/{id}/unassign", tag = "money",
    params(("id" = String, Path, description = "The transfer's ID.", example = "2026-01-15-3")),
    responses((status = 200, body = BankTransferView)))]
pub(crate) async fn unassign(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> TransferResult {
    let state = api.consistent_view().await?;
    let ((_, date, number), _) = find(&state, owner_of(&session), &id)?;
    act(&api, &session, key, &id, BankAction::Unassign(date, number)).await
}
