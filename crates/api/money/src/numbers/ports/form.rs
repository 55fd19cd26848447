//! Turns the bodies of port order requests into the state machine's forms and updates.

use std::collections::{BTreeMap, BTreeSet};

use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::views::numbers::port::{PortOrderBody, PortProgressBody};
use tandem_state::bounds::{PORT_NUMBERS_MAX, truncate};
use tandem_state::commerce::{PortDirection, PortForm, PortOrder, PortState, PortUpdate, check_portable};
use tandem_state::config::{NumberSupplier, NumberTarget, PostalAddress, Tenant, check_e164};
use tandem_state::{ClusterTime, State, TenantId};

use crate::commerce::orders::check_destination;
use crate::commerce::parse_time;
use crate::numbers::inventory::typed;

/// A requested date counts as past after this time, so that today is accepted in every time zone.
const PAST_MS: u64 = 24 * 3_600_000;

type Routes = Vec<(String, Option<NumberTarget>)>;

/// Fails with 403 for a port-out, unless the session is an operator's.
pub(super) fn check_direction(session: &Session, direction: PortDirection) -> Result<(), Problem> {
    if direction == PortDirection::Out && !session.is_operator() {
        return Err(Problem::forbidden(
            "only the provider can handle a port-out; the gaining carrier requests it",
        ));
    }
    Ok(())
}

/// The form of a new port order, or the one that replaces the form of `former`.
pub(super) fn port_form(
    session: &Session,
    (id, tenant): (TenantId, &Tenant),
    body: PortOrderBody,
    former: Option<&PortOrder>,
) -> Result<PortForm, Problem> {
    let direction = former.map(|port| port.direction).or(body.direction).unwrap_or_default();
    check_direction(session, direction)?;
    if body.direction.is_some_and(|given| given != direction) {
        return Err(Problem::invalid("direction", "the direction cannot change; create another port order"));
    }
    let numbers = routes(tenant, &body)?;
    if former.is_none_or(|port| port.revision == 0) {
        check_numbers(&session.view, id, direction, &numbers)?;
    }
    if direction == PortDirection::In {
        check_routes(session, id, &numbers)?;
    }
    let supplier = supplier(session, body.supplier, former, &numbers)?;
    let requested = requested(session, tenant, body.requested.as_deref())?;
    let mut holder = body.holder;
    holder.address = holder.address.filter(|address| *address != PostalAddress::default());
    for number in [&mut holder.billing_number, &mut holder.new_billing_number] {
        if !number.is_empty() {
            *number = typed::number(number, tenant.dial_rules.as_ref());
        }
    }
    holder.answers.retain(|_, answer| !answer.trim().is_empty());
    Ok(PortForm { direction, numbers, holder, requested, supplier, supplier_ref: String::new() })
}

fn routes(tenant: &Tenant, body: &PortOrderBody) -> Result<Routes, Problem> {
    let e164 = |number: &String| typed::number(number, tenant.dial_rules.as_ref());
    let own: BTreeMap<String, &NumberTarget> =
        body.destinations.iter().map(|(number, to)| (e164(number), to)).collect();
    let listed =
        |text: &String| typed::range(text, tenant.dial_rules.as_ref()).unwrap_or_else(|| vec![e164(text)]);
    let numbers: Vec<String> = body.numbers.iter().flat_map(listed).take(PORT_NUMBERS_MAX + 1).collect();
    if let Some(stray) = own.keys().find(|number| !numbers.contains(number)) {
        let why = format!("destinations has {}, which is not one of the numbers", truncate(stray, 32));
        return Err(Problem::invalid("destinations", why));
    }
    let to = |number: &String| own.get(number).copied().or(body.to.as_ref()).cloned();
    Ok(numbers.iter().map(|number| (number.clone(), to(number))).collect())
}

/// Whether no carrier can have the number. The shortest have 10 digits after +1, 7 after +44, and 7 in all elsewhere.
fn is_too_short(number: &str) -> bool {
    let digits = number.len().saturating_sub(1);
    [("+1", 11), ("+44", 9), ("+", 7)]
        .iter()
        .any(|(prefix, least)| number.starts_with(prefix) && digits < *least)
}

/// Names all entries that cannot be ported, where the state machine would stop at the first.
fn check_numbers(
    state: &State,
    tenant: TenantId,
    direction: PortDirection,
    routes: &Routes,
) -> Result<(), Problem> {
    let (mut malformed, mut repeated, mut refused) = (Vec::new(), Vec::new(), Vec::new());
    let (mut short, mut seen) = (Vec::new(), BTreeSet::new());
    for (number, _) in routes.iter().take(PORT_NUMBERS_MAX) {
        if check_e164("numbers", number).is_err() {
            malformed.push(format!("{:?}", truncate(number, 32)));
        } else if direction == PortDirection::In && is_too_short(number) {
            short.push(number.clone());
        } else if !seen.insert(number) {
            repeated.push(number.clone());
        } else if check_portable(&state.common, &state.numbers, tenant, direction, number).is_err() {
            refused.push(number.clone());
        }
    }
    let is_conflict = malformed.is_empty() && short.is_empty() && repeated.is_empty();
    let refusal = match direction {
        PortDirection::In => "already with this provider, or being ported",
        PortDirection::Out => "not in service at this tenant",
    };
    let groups = [
        ("not in E.164 form", malformed),
        ("too short", short),
        ("listed twice", repeated),
        (refusal, refused),
    ];
    let bad = groups.iter().filter(|(_, numbers)| !numbers.is_empty());
    let parts: Vec<String> = bad.map(|(why, numbers)| format!("{why}: {}", numbers.join(", "))).collect();
    if parts.is_empty() {
        return Ok(());
    }
    let detail = format!("some numbers are {}", parts.join("; "));
    Err(if is_conflict { Problem::conflict(detail) } else { Problem::invalid("numbers", detail) })
}

fn check_routes(session: &Session, tenant: TenantId, routes: &Routes) -> Result<(), Problem> {
    for (number, to) in routes {
        let why = || format!("to is missing; say where the calls to {} go", truncate(number, 32));
        check_destination(
            &session.view,
            tenant,
            "to",
            to.as_ref().ok_or_else(|| Problem::invalid("to", why()))?,
        )?;
    }
    Ok(())
}

/// An edit that names no supplier keeps the former one, as long as that serves the new numbers.
fn supplier(
    session: &Session,
    given: Option<String>,
    former: Option<&PortOrder>,
    routes: &Routes,
) -> Result<String, Problem> {
    if given.as_ref().is_some_and(|name| !name.is_empty()) && !session.is_operator() {
        return Err(Problem::forbidden("only the provider can choose the supplier; leave out supplier"));
    }
    let kept = former.and_then(|port| {
        let supplier = session.view.find::<NumberSupplier>(TenantId::PROVIDER, &port.supplier)?;
        let had = |number: &String| port.numbers.iter().any(|one| one.number == *number);
        routes.iter().all(|(number, _)| supplier.serves(number) || had(number)).then(|| supplier.name.clone())
    });
    Ok(given.filter(|_| session.is_operator()).or(kept).unwrap_or_default())
}

fn requested(
    session: &Session,
    tenant: &Tenant,
    given: Option<&str>,
) -> Result<Option<ClusterTime>, Problem> {
    let time = given
        .filter(|text| !text.is_empty())
        .map(|text| parse_time("requested", text, tenant))
        .transpose()?;
    if time.is_some_and(|time| time.plus_ms(PAST_MS) < session.view.time) {
        return Err(Problem::invalid(
            "requested",
            "the requested date is in the past; choose a later one, or none",
        ));
    }
    Ok(time)
}

/// One update for each number that the news is about.
pub(super) fn port_updates(
    tenant: &Tenant,
    port: &PortOrder,
    body: &PortProgressBody,
) -> Result<Vec<PortUpdate>, Problem> {
    if matches!(body.state, PortState::ActionRequired | PortState::Rejected) && body.reason.trim().is_empty()
    {
        return Err(Problem::invalid(
            "reason",
            "reason is missing; tell the customer what the carrier objects to",
        ));
    }
    let foc = body.foc.as_deref().map(|text| parse_time("foc", text, tenant)).transpose()?;
    let named: Vec<String> =
        body.numbers.iter().map(|one| typed::number(one, tenant.dial_rules.as_ref())).collect();
    let all = || port.numbers.iter().map(|one| one.number.clone()).collect();
    let numbers: Vec<String> = if named.is_empty() { all() } else { named };
    let is_final =
        |number: &String| port.numbers.iter().any(|one| one.number == *number && has_ended(one.state, body));
    if numbers.iter().all(is_final) {
        return Err(Problem::conflict("the port of these numbers has ended, and cannot change any more"));
    }
    let (state, reason) = (body.state, &body.reason);
    let update =
        |number| PortUpdate { number, state, foc, supplier_ref: String::new(), reason: reason.clone() };
    Ok(numbers.into_iter().map(update).collect())
}

/// Whether a number's port has ended in another way than the news says.
fn has_ended(state: PortState, news: &PortProgressBody) -> bool {
    state >= PortState::Completed && state != news.state
}
