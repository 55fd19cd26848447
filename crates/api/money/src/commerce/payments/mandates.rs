//! Direct debit mandates, and the returns that staff enter.

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::debit::{DebitReturnBody, MandateBody, MandateSetupBody, MandateView};
use tandem_api_core::views::commerce::payment::PaymentView;
use tandem_state::billing::Day;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::debit::{BankDetails, DebitAction, SignedMandate};
use tandem_state::commerce::{Action, NewPayment, PaymentMethod, TenantAction};
use tandem_state::{Command, TenantId, message};

use super::{PaymentResult, find, parse_id, return_url, sealed, start};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(set_up), Access::PAYER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(enter), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(end), Access::PAYER, BodyLimit::None, ListKind::No);
    table.route(handler!(enter_return), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(undo_return), Access::RESELLER, BodyLimit::None, ListKind::No);
}

fn command(tenant: TenantId, action: DebitAction) -> Command {
    Action::Tenant(tenant, TenantAction::Debit(Box::new(action))).into()
}

pub(super) fn parse_day(field: &'static str, text: &str) -> Result<Day, Problem> {
    let why = || message!(expects(example = "2027-01-15"), "{field} must be a date such as {example}");
    text.parse().map_err(|_| Problem::invalid(field, why()))
}

/// List mandates
///
/// Returns the direct debit mandate of each customer that has one. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/mandates", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<MandateView>)))]
pub(crate) async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let after = page.after::<u32>()?;
        let tenants = session.view.commerce.customers().keys().copied();
        let own =
            tenants.filter(|tenant| after.is_none_or(|last| tenant.0 > last) && session.sells_to(*tenant));
        let mandates = own.filter_map(|tenant| Some((tenant, MandateView::of(&session.view, tenant)?)));
        let (found, next_cursor) = page.paginate(mandates, |(tenant, _)| tenant.0)?;
        Ok(List { items: found.into_iter().map(|(_, mandate)| mandate).collect(), next_cursor })
    })
    .await
}

/// Set up direct debit
///
/// Starts a payment of zero. The customer gives the mandate at its `checkout_url`, under the scheme of the account's
/// currency. It replaces an earlier mandate. The payment settings show it.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/mandate-setups", tag = "money", params(("tenant" = String, Path)),
    request_body = MandateSetupBody, responses((status = 201, body = PaymentView)))]
pub(crate) async fn set_up(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<MandateSetupBody>,
) -> PaymentResult {
    let (tenant, _) = session.tenant(&tenant)?;
    let return_url = return_url(&api, &session, tenant, body.return_url)?;
    let request = NewPayment { method: PaymentMethod::MandateSetup, return_url, ..NewPayment::default() };
    start(&api, &session, key, tenant, request).await
}

/// Enter a signed mandate
///
/// Stores a SEPA Core mandate whose debits go into collection files. It replaces an earlier mandate. The tenant's
/// issuer needs `sepa`. Only operators and the tenant's reseller may do this. No route shows the IBAN again, except in
/// a collection file.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/mandate", tag = "money", params(("tenant" = String, Path)),
    request_body = MandateBody, responses((status = 200, body = MandateView)))]
pub(crate) async fn enter(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<MandateBody>,
) -> Result<JsonResponse<MandateView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    session.require_reseller(tenant)?;
    let MandateBody { reference, holder, iban, bic, address, signed } = body;
    let account = BankDetails { iban, bic: bic.unwrap_or_default(), address: address.map(Box::new) };
    let signed = parse_day("signed", &signed)?;
    let mandate = SignedMandate { reference: reference.trim().to_owned(), holder, signed, account };
    let done = execute(&api, &session, key, command(tenant, DebitAction::EnterMandate(mandate))).await?;
    let view = MandateView::of(&api.cluster.view(), tenant);
    Ok(JsonResponse::ok(
        done.position,
        view.ok_or_else(|| Problem::conflict("the mandate has ended meanwhile"))?,
    ))
}

/// End a mandate
///
/// No further invoice is collected by direct debit. A debit that is submitted already goes on.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/mandate", tag = "money", params(("tenant" = String, Path)),
    responses((status = 204, description = "The mandate has ended")))]
pub(crate) async fn end(
    api: Shared,
    Path(tenant): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let done = execute(&api, &session, key, command(tenant, DebitAction::EndMandate)).await?;
    Ok(NoContent { position: done.position })
}

async fn act_on_debit(
    api: &Api,
    (session, key): (&Session, Option<IdempotencyKey>),
    (tenant, id): (&str, &str),
    action: impl FnOnce(u64) -> DebitAction,
) -> PaymentResult {
    let (tenant, _) = session.tenant(tenant)?;
    session.require_reseller(tenant)?;
    let id = parse_id(id)?;
    sealed::unseal(api, session.principal(), (tenant, id)).await?;
    let done = execute(api, session, key, command(tenant, action(id))).await?;
    Ok(JsonResponse::ok(done.position, find(session, &api.cluster.view(), tenant, id)?))
}

/// Enter a returned debit
///
/// Books that the bank has refused or taken back a debit of a collection file. Its invoice is unpaid, and the customer
/// gets an e-mail. The return and its line on a statement count once. Only operators and the tenant's reseller may do
/// this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/payments/{id}/return", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The payment's ID.", example = "1768469400000")),
    request_body = DebitReturnBody, responses((status = 200, body = PaymentView)))]
pub(crate) async fn enter_return(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<DebitReturnBody>,
) -> PaymentResult {
    act_on_debit(&api, (&session, key), (&tenant, &id), |id| DebitAction::Return(id, body.reason)).await
}

/// Undo the return of a debit
///
/// Corrects a return that staff have entered by mistake. If a statement has the return, unassign its line.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/payments/{id}/undo-return", tag = "money",
    params(("tenant" = String, Path),
        ("id" = String, Path, description = "The payment's ID.", example = "1768469400000")),
    responses((status = 200, body = PaymentView)))]
pub(crate) async fn undo_return(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> PaymentResult {
    act_on_debit(&api, (&session, key), (&tenant, &id), DebitAction::UndoReturn).await
}
