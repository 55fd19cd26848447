//! A tenant's SMS opt-out list.

use tandem_api_core::api::Shared;
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::messaging::sms::SmsOptOutView;
use tandem_api_core::warnings::Warned;
use tandem_state::config::{ConfigChange, Kind, Resource, SmsOptOut};
use tandem_state::crm::ContactNumber;
use tandem_state::{Command, e164};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(add), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(remove), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// The E.164 form of a number as the tenant's users write it.
fn normalised(session: &Session, tenant: &str, written: &str) -> Result<String, Problem> {
    let (_, config) = session.tenant(tenant)?;
    let plain = ContactNumber::plain(written);
    Ok(e164(config.dial_rules.as_ref(), &plain).unwrap_or(plain))
}

/// List the SMS opt-outs
///
/// Returns the numbers that have sent STOP, or that an administrator has added. The tenant can send them no SMS.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/sms-opt-outs", tag = "chat",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<SmsOptOutView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        resources::list_with(session, session.tenant(&tenant)?.0, page, SmsOptOutView::of)
    })
    .await
}

/// Get an SMS opt-out
///
/// Returns the number's entry, or 404 if the number has not opted out.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/sms-opt-outs/{number}", tag = "chat",
    params(("tenant" = String, Path),
        ("number" = String, Path, description = "The recipient's number.", example = "+447700900123"), ReadConsistency),
    responses((status = 200, body = SmsOptOutView)))]
async fn show(
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<JsonResponse<SmsOptOutView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let entry = session.view.find::<SmsOptOut>(id, &normalised(&session, &tenant, &number)?);
    let entry = entry.ok_or_else(|| Problem::not_found("the number has not opted out"))?;
    Ok(session.respond(SmsOptOutView::of(entry)))
}

/// Add an SMS opt-out
///
/// Lists a number that has opted out by other means than STOP. An existing entry stays as it is.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/sms-opt-outs/{number}", tag = "chat",
    params(("tenant" = String, Path),
        ("number" = String, Path, description = "The recipient's number.", example = "+447700900123")),
    responses((status = 200, body = SmsOptOutView)))]
async fn add(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<JsonResponse<SmsOptOutView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let number = normalised(&session, &tenant, &number)?;
    let listed = session.view.find::<SmsOptOut>(id, &number).cloned();
    let entry = listed.unwrap_or_else(|| SmsOptOut { number, time: api.cluster.now(), did: String::new() });
    entry.check()?;
    let changes = vec![ConfigChange::put(tenant, entry.clone())];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, SmsOptOutView::of(&entry)))
}

/// Remove an SMS opt-out
///
/// Lets the tenant send SMS to the number again. Do this only with the recipient's consent.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/sms-opt-outs/{number}", tag = "chat",
    params(("tenant" = String, Path),
        ("number" = String, Path, description = "The recipient's number.", example = "+447700900123")),
    responses((status = 204, description = "The number is off the list")))]
async fn remove(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    let number = normalised(&order.session, &tenant, &number)?;
    resources::remove(&api, Kind::SmsOptOut, (tenant, number), order).await
}
