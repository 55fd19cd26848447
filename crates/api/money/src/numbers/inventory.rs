//! The number inventory, and the search for numbers to order.

pub(crate) mod available;
mod documents;
pub(crate) mod suppliers;
pub(crate) mod typed;

use axum::body::HttpBody;
use axum::extract::{FromRequest, Request};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::numbers::inventory::{
    AvailableNumbersView, InventoryNumberView, InventoryShareView, NumberRequirementsView,
};
use tandem_api_core::workers::blocking;
use tandem_state::commerce::{Action, InventoryEntry, InventoryQuery, NumberState};
use tandem_state::config::{PostalAddress, check_e164};
use tandem_state::emergency::registration::{AddressRegistration, DidAddress, RegistrationStage};
use tandem_state::names::fold;
use tandem_state::{Command, State};
use utoipa::{IntoParams, ToSchema};

use self::available::{Buyer, NumberQuery};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Archive);
    table.route(handler!(report), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
    table.route(handler!(end_aging), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(confirm_emergency_address), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(available_numbers), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Indexed);
    table.route(handler!(requirements), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    documents::add_to(table);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct StateQuery {
    /// Only numbers in this state: `available`, `reserved`, `in_service`, `porting_in`, `porting_out`, `aging` or
    /// `ported_out`.
    #[param(example = "available")]
    state: Option<String>,
}

impl StateQuery {
    fn parse(&self) -> Result<Option<NumberState>, Problem> {
        let why =
            "state must be available, reserved, in_service, porting_in, porting_out, aging or ported_out";
        let parse = |name: String| {
            serde_json::from_value(name.into()).map_err(|_| Problem::bad_parameter("state", why))
        };
        self.state.clone().filter(|name| !name.is_empty()).map(parse).transpose()
    }
}

/// List the number inventory
///
/// Returns the numbers of the provider's ranges, the DIDs of all tenants, and the numbers that are being ordered or
/// ported or are ageing, in ascending order. Here, `q` can also be a part of a tenant's name.
#[utoipa::path(get, path = "/v1/inventory", tag = "inventory",
    params(StateQuery, NumberQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<InventoryNumberView>)))]
async fn list(
    list: Listing,
    Query(state): Query<StateQuery>,
    Query(mut search): Query<NumberQuery>,
) -> Listed {
    let tenant = search.q.take_if(|text| text.chars().any(char::is_alphabetic));
    list.read(move |session, page| {
        let ((prefix, contains), after) = (search.parse(None)?, page.after::<String>()?.unwrap_or_default());
        let query =
            InventoryQuery { prefix: &prefix, contains: &contains, state: state.parse()?, after: &after };
        let wanted = page.limit()? + 1;
        let found = match &tenant {
            Some(name) => numbers_of_tenants(&session.view, query, &fold(name.trim()), wanted),
            None => session.view.numbers.inventory(&session.view.common, query).take(wanted).collect(),
        };
        let (found, next_cursor) = page.paginate(found.into_iter(), |entry| entry.number.clone())?;
        let items = found.into_iter().map(|entry| InventoryNumberView::of(&session.view, entry)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// The first numbers of the tenants whose names contain `name`. The available numbers are not looked at.
fn numbers_of_tenants<'a>(
    state: &'a State,
    query: InventoryQuery<'a>,
    name: &str,
    wanted: usize,
) -> Vec<InventoryEntry<'a>> {
    use NumberState::{Aging, InService, PortedOut, PortingIn, PortingOut, Reserved};
    let has_name = |id| state.tenant_name(id).contains(name) || fold(&state.tenant_label(id)).contains(name);
    let is_named = |entry: &InventoryEntry<'_>| entry.tenant.is_some_and(has_name);
    let states = [Reserved, InService, PortingIn, PortingOut, Aging, PortedOut].map(Some);
    let states = states.into_iter().filter(|one| query.state.is_none() || query.state == *one);
    let of_state = |one| {
        state
            .numbers
            .inventory(&state.common, InventoryQuery { state: one, ..query })
            .filter(is_named)
            .take(wanted)
    };
    let mut found: Vec<InventoryEntry<'a>> = states.flat_map(of_state).collect();
    found.sort_unstable_by(|one, other| one.number.cmp(&other.number));
    found
}

/// Report the inventory by supplier
///
/// Returns one row for each supplier and currency: the numbers in each state, their share of the inventory, and the
/// monthly cost of all numbers and of the idle ones.
#[utoipa::path(get, path = "/v1/reports/inventory", tag = "inventory", params(ReadConsistency),
    responses((status = 200, body = List<InventoryShareView>)))]
async fn report(session: Session, list: Listing) -> Listed {
    let view = session.view.clone();
    let items = blocking(move || InventoryShareView::all(&view)).await?;
    list.whole(items).await
}

/// End a number's ageing
///
/// A number of a range becomes available at once. A number that was bought from a supplier is released there, which
/// cannot be undone.
#[utoipa::path(post, path = "/v1/inventory/{number}/end-aging", tag = "inventory",
    params(("number" = String, Path, description = "The number in E.164 form.")),
    responses((status = 204, description = "The ageing has ended")))]
async fn end_aging(
    api: Shared,
    Path(number): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let action = Action::EndAging(typed::prefix("number", &number, None)?);
    Ok(NoContent { position: execute(&api, &session, key, Command::from(action)).await?.position })
}

/// The confirmation of an emergency address.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AddressConfirmation {
    /// Address. The address that you have registered. If the DID has another one by now, the request is refused with
    /// 409. If omitted, the DID's present address is confirmed.
    address: Option<PostalAddress>,
    /// Trunk. The trunk of the carrier that has the address. Emergency calls that present the DID try it first. If
    /// omitted, it is the trunk of the DID's supplier. Example: `"carrier"`.
    trunk: Option<String>,
}

/// A confirmation, whose body may be omitted.
struct ConfirmationRequest(JsonRequest<AddressConfirmation>);

impl FromRequest<Api> for ConfirmationRequest {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        if !request.body().is_end_stream() {
            return JsonRequest::<AddressConfirmation>::from_request(request, api)
                .await
                .map(ConfirmationRequest);
        }
        let WriteRequest { session, key } = WriteRequest::from_request(request, api).await?;
        Ok(ConfirmationRequest(JsonRequest { session, key, body: AddressConfirmation::default() }))
    }
}

/// Confirm the registration of an emergency address
///
/// Records that you have registered the DID's present emergency address with its carrier. Its `emergency_registration`
/// is then `registered` until the address changes. Tandem sends nothing to the carrier. The body may be omitted.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/numbers/{number}/emergency-registration", tag = "inventory",
    params(("tenant" = String, Path), ("number" = String, Path, description = "The DID in E.164 form.")),
    request_body = AddressConfirmation,
    responses((status = 204, description = "The address counts as registered")))]
async fn confirm_emergency_address(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    ConfirmationRequest(JsonRequest { session, key, body }): ConfirmationRequest,
) -> Result<NoContent, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let number = typed::prefix("number", &number, None)?;
    let report = DidAddress::of(&session.view, id, &number)
        .map(|did| did.report(RegistrationStage::Registered))
        .ok_or_else(|| Problem::not_found(format!("no DID {number} with an emergency address")))?;
    // `apply` refuses the report if the address changes from here on.
    if body.address.is_some_and(|named| named != report.address) {
        return Err(Problem::conflict(format!("{number} has another emergency address by now")));
    }
    let command = Command::RegisterAddress(Box::new(AddressRegistration {
        trunk: body.trunk.unwrap_or_default(),
        ..report
    }));
    Ok(NoContent { position: execute(&api, &session, key, command).await?.position })
}

/// Search for numbers to order
///
/// Returns up to `limit` numbers of the provider's stock, at the tenant's prices. The first page also has up to `limit`
/// offers of the suppliers. Without a `prefix`, they are asked for the tenant's country. The prefix can be in national
/// form. If a supplier does not answer, the result is marked `incomplete`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/available-numbers", tag = "inventory",
    params(("tenant" = String, Path), NumberQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = AvailableNumbersView)))]
async fn available_numbers(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<NumberQuery>,
    Query(page): Query<PageQuery>,
) -> Result<JsonResponse<AvailableNumbersView>, Problem> {
    let (id, tenant) = session.tenant(&tenant)?;
    let buyer = Buyer::of(&session.view, id, tenant);
    let found = buyer.available_numbers(&api, &query, &page, session.is_operator()).await?;
    Ok(session.respond(found))
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RequirementsQuery {
    /// One of the available numbers.
    number: String,
}

/// Get a number's regulatory requirements
///
/// Returns the questions that the order of a supplier's number must answer in `requirements`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/number-requirements", tag = "inventory",
    params(("tenant" = String, Path), RequirementsQuery, ReadConsistency),
    responses((status = 200, body = NumberRequirementsView)))]
async fn requirements(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<RequirementsQuery>,
) -> Result<JsonResponse<NumberRequirementsView>, Problem> {
    let (_, tenant) = session.tenant(&tenant)?;
    let number = typed::prefix("number", &query.number, tenant.dial_rules.as_ref())?;
    check_e164("number", &number).map_err(|_| Problem::bad_parameter("number", "number is missing"))?;
    let items = match session.view.numbers.is_in_inventory(&session.view.common, &number) {
        true => Vec::new(),
        false => suppliers::requirements_of(&api, &session.view, &number).await?,
    };
    Ok(session.respond(NumberRequirementsView { number, items }))
}
