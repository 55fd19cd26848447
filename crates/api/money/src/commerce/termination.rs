//! A termination on a date: its quote, the notice, and its withdrawal.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::termination::{NoticeBody, TerminationView};
use tandem_billing::texts::Locale;
use tandem_state::TenantId;
use tandem_state::billing::money::Money;
use tandem_state::billing::{Day, Notice, NoticeGiver};
use tandem_state::commerce::TenantAction;
use utoipa::IntoParams;

use crate::commerce::act;

type Answer = Result<JsonResponse<TerminationView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(quote).strict(), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(give_notice), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(withdraw_notice), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct QuoteQuery {
    /// The last day of service. The default is that of the notice, or else the first that costs nothing.
    #[param(value_type = Option<String>, format = Date, example = "2028-06-30")]
    last_day: Option<Day>,
}

fn giver(session: &Session, tenant: TenantId) -> NoticeGiver {
    match session.require_reseller(tenant) {
        _ if session.is_operator() => NoticeGiver::Provider,
        Ok(_) => NoticeGiver::Reseller,
        Err(_) => NoticeGiver::Customer,
    }
}

/// Quote a termination
///
/// Returns the charge for ending the service with a day, the ends of the notice period and of the minimum term, and the
/// notice that has been given. Returns 404 if the tenant has no account.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/termination", tag = "standing",
    params(("tenant" = String, Path), QuoteQuery, ReadConsistency), responses((status = 200, body = TerminationView)))]
async fn quote(session: Session, Path(tenant): Path<String>, Query(query): Query<QuoteQuery>) -> Answer {
    let ((id, config), view) = (session.tenant(&tenant)?, &session.view);
    config.account.as_ref().ok_or_else(|| Problem::not_found(format!("tenant {tenant} has no account")))?;
    if query.last_day.is_some_and(|day| day < view.billing.today(view, id)) {
        return Err(Problem::bad_parameter("last_day", "last_day must not be before today"));
    }
    Ok(session.respond(TerminationView::of(view, id, query.last_day)))
}

/// Give notice
///
/// Terminates the tenant at the end of a day, and books the charge then. A later notice replaces this one. A customer
/// needs a plan with a notice period, must keep that period, and must accept the quoted charge. Its staff can choose any
/// day from today on, and any charge.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/termination", tag = "standing",
    params(("tenant" = String, Path)), request_body = NoticeBody, responses((status = 200, body = TerminationView)))]
async fn give_notice(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<NoticeBody>,
) -> Answer {
    let ((id, config), view) = (session.tenant(&tenant)?, &session.view);
    let (quote, today) =
        (view.billing.termination_quote(view, id, body.last_day), view.billing.today(view, id));
    let text = Locale::of_tenant(view, id).tr("Early termination of the contract").to_owned();
    let action = match body.charge {
        None if quote.charge > Money(0) && quote.last_day >= today => {
            let (day, charge) = (quote.last_day, quote.charge.in_currency(&config.currency));
            let why =
                format!("ending on {day} costs {charge} {}; give `charge` to accept that", config.currency);
            Err(Problem::invalid("charge", why))
        }
        charge => Ok(TenantAction::GiveNotice(Box::new(Notice {
            by: giver(&session, id),
            given: today,
            last_day: quote.last_day,
            charge: charge.unwrap_or_default(),
            text,
            reason: body.reason,
        }))),
    };
    act(&api, &mut session, key, id, action).await?;
    Ok(session.respond(TerminationView::of(&session.view, id, None)))
}

/// Withdraw a notice
///
/// The service goes on. A customer cannot withdraw a notice of its staff, nor a reseller one of the provider.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/termination/withdraw", tag = "standing",
    params(("tenant" = String, Path)), responses((status = 200, body = TerminationView)))]
async fn withdraw_notice(
    api: Shared,
    Path(tenant): Path<String>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Answer {
    let (id, _) = session.tenant(&tenant)?;
    let action = TenantAction::WithdrawNotice(giver(&session, id));
    act(&api, &mut session, key, id, Ok(action)).await?;
    Ok(session.respond(TerminationView::of(&session.view, id, None)))
}
