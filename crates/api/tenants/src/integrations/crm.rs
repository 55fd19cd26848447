//! CRMs: the templates on offer, the test of a connection, and the validation of changes. The connections, the
//! provider's templates and the contacts are ordinary resources.

mod phone_book;
mod screen_pops;

use std::time::Instant;

use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::integrations::crm::{CrmOffer, CrmRecord, LookupResult, TestLookup};
use tandem_integrations::crm::{self, Connection};
use tandem_state::config::{Crm, CrmTemplate};
use tandem_state::{TenantId, message};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(offers), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Whole);
    table.route(handler!(built_in), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
    table.route(handler!(test_lookup), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    phone_book::add_to(table);
    screen_pops::add_to(table);
}

/// List the CRMs that a tenant can connect
///
/// Returns the built-in templates and the provider's own, each with the parameters that a connection needs.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/crm-catalog", tag = "crms",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<CrmOffer>)))]
async fn offers(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        session.tenant(&tenant)?;
        let built_in = crm::built_in_templates().iter().map(|template| &**template);
        let all = built_in.chain(session.view.all_of::<CrmTemplate>(TenantId::PROVIDER));
        Ok(List { items: all.map(CrmOffer::of).collect(), next_cursor: None })
    })
    .await
}

/// List the built-in CRM templates
///
/// Returns each template in full. To adapt one, store it under another name in `crm_templates`.
#[utoipa::path(get, path = "/v1/built-in-crm-templates", tag = "crm_templates", params(ReadConsistency),
    responses((status = 200, body = List<CrmTemplate>)))]
async fn built_in(list: Listing) -> Listed {
    list.read(move |_, _| {
        let items = crm::built_in_templates().iter().map(|template| CrmTemplate::clone(template)).collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Test a CRM's caller lookup
///
/// Asks the CRM for a number, without the cache, and waits up to five seconds. A failure of the CRM is part of the
/// result, and becomes its `last_error`.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/crms/{key}/lookup", tag = "crms",
    params(("tenant" = String, Path), ("key" = String, Path)), request_body = TestLookup,
    responses((status = 200, body = LookupResult)))]
async fn test_lookup(
    api: Shared,
    _: Repeatable,
    Path((tenant, key)): Path<(String, String)>,
    JsonRequest { mut session, body, .. }: JsonRequest<TestLookup>,
) -> Result<JsonResponse<LookupResult>, Problem> {
    // The connection may just have been saved through another node.
    session.view = api.consistent_view().await?;
    let (id, own) = session.tenant(&tenant)?;
    let connection =
        session.view.find::<Crm>(id, &key).and_then(|one| Connection::of(&session.view, id, one));
    let connection = connection.ok_or_else(|| Problem::not_found(format!("no CRM {key}")))?;
    if connection.template.lookup.is_empty() {
        return Err(Problem::conflict("this CRM's template has no lookup; it only logs calls"));
    }
    let number = crm::searchable_number(&body.number, own.dial_rules.as_ref()).ok_or_else(|| {
        Problem::invalid(
            "number",
            message!(
                expects(example = "+44 20 7946 0321"),
                "number must have 6 to 20 digits, such as {example}"
            ),
        )
    })?;
    let began = Instant::now();
    let result = crm::test_lookup(&api.egress, &session.view, connection, &number).await;
    let duration_ms = u32::try_from(began.elapsed().as_millis()).unwrap_or(u32::MAX);
    let error = result.as_ref().err().map(ToString::to_string);
    Ok(session.respond(LookupResult {
        number,
        record: result.ok().flatten().map(CrmRecord::from),
        error,
        duration_ms,
    }))
}
