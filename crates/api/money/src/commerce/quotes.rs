//! The quote of a change that alters a tenant's fees.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::commerce::order::OrderItemBody;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{Quote, QuoteRequest};
use utoipa::ToSchema;

use super::orders::lines;
use super::record_id;
use crate::numbers::inventory::available::Buyer;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(quote), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// A change that a tenant considers. Its parts can be combined.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct QuoteBody {
    /// Items. Those of an order, as they would be ordered.
    items: Vec<OrderItemBody>,
    /// Extensions. How many extensions would be added. Negative for those that would be removed. Example: `12`.
    extensions: i32,
    /// Port order. The ID of a port-in that would be submitted. Example: `"1768469400000"`.
    port: Option<String>,
}

/// The cost of a change. All amounts include tax.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct QuoteView {
    /// Monthly fees now. The fees of a whole month for all that the tenant has, without calls. Example: `"25.50"`.
    monthly_before: String,
    /// Monthly fees afterwards. The same after the change. Example: `"57.50"`.
    monthly_after: String,
    /// One-time fees. The set-up and porting fees. Example: `"2.00"`.
    one_time: String,
    /// Credit needed. The available credit without which the change is refused: the one-time fees, and a whole month of
    /// the change and of this month's earlier orders. Extensions need none. Example: `"61.00"`.
    credit_needed: String,
    /// Available credit. The balance and the credit limit, less reservations. Example: `"35.50"`.
    credit_available: String,
    /// Missing credit. The amount to pay before the change is accepted. Example: `"25.50"`.
    credit_missing: String,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    currency: String,
}

/// Get a quote
///
/// Returns what an order, a port order or further extensions would cost, and whether the credit is enough. It changes
/// nothing. An order that would be refused for another reason than credit gets that refusal.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/quote", tag = "orders", params(("tenant" = String, Path)),
    request_body = QuoteBody, responses((status = 200, body = QuoteView)))]
async fn quote(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, body, .. }: JsonRequest<QuoteBody>,
) -> Result<JsonResponse<QuoteView>, Problem> {
    let (view, (tenant, config)) = (&session.view, session.tenant(&tenant)?);
    let order = match body.items.is_empty() {
        true => Vec::new(),
        false => lines::order_lines(&api, &Buyer::of(view, tenant, config), &body.items).await?,
    };
    let port = body.port.as_deref().map(|id| record_id("port order", id)).transpose()?;
    let quote = Quote::of(view, tenant, QuoteRequest { order: &order, extensions: body.extensions, port });
    let quote = quote.map_err(|refusal| lines::locate(refusal.into(), &body.items))?;
    let (currency, available) =
        (&config.currency, view.billing.available_credit(view, &view.commerce, tenant));
    // The printed amounts add up, and paying the missing one is enough.
    let (needed, available) =
        (quote.credit_needed.rounded_up(currency), available.negated().rounded_up(currency).negated());
    let missing = if needed.is_zero() { Money(0) } else { needed.minus(available) };
    Ok(session.respond(QuoteView {
        monthly_before: quote.monthly_before.in_currency(currency),
        monthly_after: quote.monthly_after.in_currency(currency),
        one_time: quote.one_time.in_currency(currency),
        credit_needed: needed.in_currency(currency),
        credit_available: available.in_currency(currency),
        credit_missing: missing.max(Money(0)).in_currency(currency),
        currency: currency.clone(),
    }))
}
