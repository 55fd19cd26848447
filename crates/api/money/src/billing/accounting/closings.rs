//! Closes the books of a period.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_billing::accounting::period::latest_today;
use tandem_state::billing::Day;
use tandem_state::commerce::Action;
use tandem_state::config::Issuer;
use tandem_state::{Command, TenantId};
use utoipa::ToSchema;

use super::scope::own_books;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_closings), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(close_books), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// A request to close a period.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClosingBody {
    /// Issuer. The issuer whose books are closed. If omitted, all of the caller's own books are. Example:
    /// `"tandem-ltd"`.
    #[serde(default)]
    issuer: Option<String>,
    /// Until. The first date that stays open. It must not be after today. Example: `"2027-02-01"`.
    until: String,
}

/// The end of the closed period of some books.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClosingView {
    /// Issuer. Null for all books of the seller. Example: `"tandem-ltd"`.
    issuer: Option<String>,
    /// Reseller. The reseller that has closed its books. Null for the provider. Example: `"partner"`.
    reseller: Option<String>,
    /// Until. The first date that is open. Example: `"2027-02-01"`.
    until: String,
}

impl ClosingView {
    fn of(session: &Session, (seller, issuer): (TenantId, &str), until: Day) -> ClosingView {
        let reseller = (seller != TenantId::PROVIDER).then(|| session.view.tenant_name(seller));
        ClosingView {
            issuer: (!issuer.is_empty()).then(|| issuer.to_owned()),
            reseller,
            until: until.to_string(),
        }
    }
}

/// Whether an issuer is the caller's own, or invoices one of its customers.
fn is_concerned(session: &Session, issuer: &str) -> bool {
    let view = &session.view;
    let Some(name) = own_books(session).map(|reseller| view.tenant_name(reseller)) else { return true };
    let is_invoiced = |tenant: TenantId| {
        view.billing
            .claims_on(tenant)
            .is_some_and(|claims| claims.creditors().any(|one| one.issuer == issuer))
    };
    let issuer = view.find::<Issuer>(TenantId::PROVIDER, issuer);
    issuer.is_some_and(|one| {
        one.reseller == name || view.resold_by(&name).any(|(tenant, _)| is_invoiced(tenant))
    })
}

/// List the closed periods
///
/// Returns the date before which each issuer's books are closed. A reseller gets its own, and those of the provider
/// that apply to its customers.
#[utoipa::path(get, path = "/v1/closed-periods", tag = "money", params(ReadConsistency),
    responses((status = 200, body = List<ClosingView>)))]
async fn list_closings(session: Session, list: Listing) -> Listed {
    let is_shown = |seller: TenantId, issuer: &str| {
        own_books(&session).is_none_or(|own| own == seller)
            || (seller == TenantId::PROVIDER && is_concerned(&session, issuer))
    };
    let rows =
        session.view.billing.closed_books().iter().filter(|((seller, issuer), _)| is_shown(*seller, issuer));
    let rows = rows.map(|((seller, issuer), until)| ClosingView::of(&session, (*seller, issuer), *until));
    list.whole(rows.collect::<Vec<_>>()).await
}

/// Close a period
///
/// Closes the books before a date. Their reports then never change: what arrives later counts on the first open day.
/// An operator closes an issuer for all sellers, and a reseller only for its own customers. A period cannot be opened
/// again, so an earlier date than the last gets 409.
#[utoipa::path(post, path = "/v1/closed-periods", tag = "money", request_body = ClosingBody,
    responses((status = 201, body = ClosingView)))]
async fn close_books(
    api: Shared,
    JsonRequest { session, key, body }: JsonRequest<ClosingBody>,
) -> Result<JsonResponse<ClosingView>, Problem> {
    let (seller, issuer) =
        (own_books(&session).unwrap_or(TenantId::PROVIDER), body.issuer.unwrap_or_default());
    if !issuer.is_empty() && !is_concerned(&session, &issuer) {
        return Err(Problem::not_found("no such issuer"));
    }
    let until: Day = body.until.parse().map_err(|why| Problem::invalid("until", format!("until {why}")))?;
    let today = latest_today(&session.view, &issuer, api.cluster.now());
    if until > today {
        return Err(Problem::invalid("until", format!("until must not be after today, {today}")));
    }
    let done = execute(&api, &session, key, Command::from(Action::CloseBooks(seller, issuer.clone(), until)))
        .await?;
    Ok(JsonResponse::created(done.position, ClosingView::of(&session, (seller, &issuer), until)))
}
