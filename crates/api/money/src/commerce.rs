//! Sign-up, orders, payments and a customer's standing.
//!
//! The steps that the routes of orders, port orders and standing share.

mod banners;
mod bulk;
pub(crate) mod catalog;
pub(crate) mod offers;
pub(crate) mod orders;
pub(crate) mod payments;
mod quotes;
pub(crate) mod signup;
pub(crate) mod standing;
mod termination;

use std::cmp::Reverse;

use tandem_api_core::api::Api;
use tandem_api_core::change::{execute, is_repeated};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::route_table::RouteTable;
use tandem_api_core::session::Session;
use tandem_api_core::time::parse_rfc3339;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{Action, Records, TenantAction};
use tandem_state::config::Tenant;
use tandem_state::{ClusterTime, Command, Reply, TenantId, message};

pub(super) fn add_to(table: &mut RouteTable) {
    banners::add_to(table);
    bulk::add_to(table);
    catalog::add_to(table);
    offers::add_to(table);
    orders::add_to(table);
    payments::add_to(table);
    quotes::add_to(table);
    signup::add_to(table);
    standing::add_to(table);
    termination::add_to(table);
}

/// Commits an action, and moves the session's view past it. Returns the ID of the record that it created, if any.
///
/// An action that could not be prepared fails with its problem, unless the request is a repetition. That gets the first
/// outcome, whatever has changed since.
pub(super) async fn act(
    api: &Api,
    session: &mut Session,
    key: Option<IdempotencyKey>,
    tenant: TenantId,
    action: Result<TenantAction, Problem>,
) -> Result<Option<u64>, Problem> {
    let action = match action {
        // The stored outcome replaces that of the empty order, which can change nothing.
        Err(_) if is_repeated(session, key.as_ref()) => TenantAction::PlaceOrder(Vec::new()),
        action => action?,
    };
    let done = execute(api, session, key, Command::from(Action::Tenant(tenant, action))).await?;
    session.view = api.cluster.view();
    Ok(if let Reply::Placed(id) = done.reply { Some(id) } else { None })
}

/// Parses the ID in a path. `noun` names the record for the 404.
pub(super) fn record_id(noun: &str, id: &str) -> Result<u64, Problem> {
    id.parse().map_err(|_| Problem::not_found(format!("no {noun} {id}")))
}

/// A page of one tenant's records, newest first.
pub(super) fn tenant_page<T, V>(
    table: &Records<T>,
    tenant: TenantId,
    page: &PageQuery,
    view: impl Fn(&T) -> V,
) -> Result<List<V>, Problem> {
    let last = page.after::<u64>()?.map_or(u64::MAX, |id| id.saturating_sub(1));
    let rows = table.range((tenant, 0)..=(tenant, last)).rev();
    let (found, next_cursor) = page.paginate(rows, |((_, id), _)| *id)?;
    Ok(List { items: found.into_iter().map(|(_, one)| view(one)).collect(), next_cursor })
}

/// A page of the records of all tenants that the session sells to, newest first.
pub(super) fn provider_page<T, V>(
    session: &Session,
    table: &Records<T>,
    page: &PageQuery,
    view: impl Fn(TenantId, &T) -> V,
) -> Result<List<V>, Problem> {
    let before = page.after::<u64>()?.unwrap_or(u64::MAX);
    let mut rows: Vec<_> =
        table.iter().filter(|((tenant, id), _)| *id < before && session.sells_to(*tenant)).collect();
    rows.sort_unstable_by_key(|((_, id), _)| Reverse(*id));
    let (found, next_cursor) = page.paginate(rows.into_iter(), |((_, id), _)| *id)?;
    Ok(List { items: found.into_iter().map(|((tenant, _), one)| view(*tenant, one)).collect(), next_cursor })
}

/// Parses an RFC 3339 time, or a date. A date means noon in the tenant's time zone, which is the same day in UTC for
/// nearly all zones.
pub(super) fn parse_time(field: &str, text: &str, tenant: &Tenant) -> Result<ClusterTime, Problem> {
    let noon = || {
        let date = text.parse::<jiff::civil::Date>().ok().filter(|_| text.len() == "2027-01-15".len())?;
        let noon = date.at(12, 0, 0, 0).in_tz(&tenant.timezone).ok()?;
        u64::try_from(noon.timestamp().as_millisecond()).ok().map(ClusterTime)
    };
    parse_rfc3339(text).or_else(noon).ok_or_else(|| {
        Problem::invalid(
            field,
            message!(
                expects(example = "2027-01-15"),
                "{field} must be a date or a time, such as {example} or 2027-01-15T09:00:00Z"
            ),
        )
    })
}
