//! One-off charges, write-offs, and reversals of what staff have entered.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::NewLedgerEntryView;
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::check_printable;
use tandem_state::Command;
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, LedgerAction, LedgerSource, NumberSeries};
use tandem_state::commerce::Action;
use utoipa::ToSchema;

use super::account::post_entry;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(add_charge), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(write_off), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(reverse_entry), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// A one-off charge.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChargeBody {
    /// Amount. In the tenant's currency, with tax if its prices are gross. A negative amount is a discount.
    /// Example: `"50.00"`.
    #[schema(value_type = String)]
    amount: Money,
    /// Text. The description of the invoice line. Example: `"Installation"`.
    text: String,
    /// Kind of product. It selects the taxes. If omitted, it is `one_time`.
    #[serde(default)]
    product: Option<ChargeKind>,
}

/// Add a one-off charge
///
/// Debits the amount, which becomes a line of the next invoice. It can take the balance below the credit limit. Only
/// operators and the tenant's reseller may do this. Send an `Idempotency-Key` header, so that a repeated request is
/// charged only once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/charges", tag = "money", params(("tenant" = String, Path)),
    request_body = ChargeBody, responses((status = 201, body = NewLedgerEntryView)))]
pub(crate) async fn add_charge(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<ChargeBody>,
) -> Result<JsonResponse<NewLedgerEntryView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let ChargeBody { amount, text, product } = body;
    check_printable("text", &text)?;
    let charge = LedgerAction::Charge { amount, text, product: product.unwrap_or(ChargeKind::OneTime) };
    post_entry(&api, &session, key, (id, Command::from(Action::Ledger(id, charge)))).await
}

/// A request to give up a debt.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WriteOffBody {
    /// Reason. Free text that is stored in the ledger. Example: `"insolvency"`.
    reason: String,
    /// Invoice. The number of the unpaid invoice. If omitted, the account's debt is written off, without the charges
    /// that await an invoice. Example: `"00000017"`.
    #[serde(default)]
    invoice: Option<String>,
    /// Amount. The part to write off. If omitted, it is all that is unpaid. Example: `"5.00"`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    amount: Option<Money>,
}

/// Write off a debt
///
/// Credits an unpaid amount without a payment. An invoice that this settles gets the status `written_off`, and keeps
/// its tax. Returns 409 if nothing is unpaid. Only operators and the tenant's reseller may do this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/write-offs", tag = "money", params(("tenant" = String, Path)),
    request_body = WriteOffBody, responses((status = 201, body = NewLedgerEntryView)))]
pub(crate) async fn write_off(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<WriteOffBody>,
) -> Result<JsonResponse<NewLedgerEntryView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let WriteOffBody { reason, invoice, amount } = body;
    let invoice = invoice.as_deref().map(NumberSeries::padded).unwrap_or_default();
    let action = LedgerAction::WriteOff { invoice, amount, reason };
    post_entry(&api, &session, key, (id, Command::from(Action::Ledger(id, action)))).await
}

/// A request to undo a ledger entry.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReversalBody {
    /// Reason. Free text that is stored in the ledger. Example: `"wrong customer"`.
    reason: String,
}

/// Reverse a ledger entry
///
/// Undoes a top-up, an entered bank transfer or its refund, an adjustment, a write-off, a refund, a discount, or a
/// charge that is on no invoice yet. The reversal of money has the date of the mistake, or of the first open day. Any
/// other entry, and one that is reversed already, gets 409. Only operators and the tenant's reseller may do this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/ledger/{id}/reverse", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The entry's ID, or its last part.", example = "1-42")),
    request_body = ReversalBody, responses((status = 201, body = NewLedgerEntryView)))]
pub(crate) async fn reverse_entry(
    api: Shared,
    Path((tenant, entry)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<ReversalBody>,
) -> Result<JsonResponse<NewLedgerEntryView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    check_printable("reason", &body.reason)?;
    let unknown = || Problem::not_found(format!("tenant {tenant} has no ledger entry {entry}"));
    let number: u64 =
        entry.strip_prefix(&format!("{id}-")).unwrap_or(&entry).parse().map_err(|_| unknown())?;
    let archive = api.cluster.archive();
    let read = blocking(move || archive.entries_before(id, number.saturating_add(1), 1)).await?;
    let found =
        read.map_err(Problem::unavailable)?.pop().filter(|one| one.number == number).ok_or_else(unknown)?;
    // A reseller corrects only its own books.
    let seller = found.booking.as_ref().and_then(|booking| booking.reseller);
    if !session.is_operator() && seller != Some(session.identity.owner) {
        return Err(Problem::conflict("the entry is in another seller's books"));
    }
    let action = LedgerAction::Reverse(Box::new(found), body.reason);
    post_entry(&api, &session, key, (id, Command::from(Action::Ledger(id, action)))).await
}
