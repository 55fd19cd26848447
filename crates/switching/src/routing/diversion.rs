//! Diversion history (RFC 5806, RFC 7044): who has forwarded a call, across tenants and carriers (decision 0089).
//!
//! | Receiver | Gets in `Diversion` |
//! |---|---|
//! | a phone | the forwarding extensions of its tenant, and the public numbers of other forwarders |
//! | a PBX, or a carrier with `shows: caller` | public numbers |
//! | another tenant's call | the whole history, with the parameter `by` that only a node's INVITE to itself can have |

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::calls::{DIVERSIONS_MAX, Diversion, DiversionReason};
use tandem_state::config::{Extension, ForwardedCallerId, Number, NumberTarget, Trunk};
use tandem_state::numbers::caller_id::presented;
use tandem_state::{Attempt, Call, CallDirection, Cause, State, TenantId};

use super::caller_id::requests_privacy;
use super::numbering_plan::NumberingPlan;
use crate::call::invite_of;
use crate::failover::last_transferor;

/// The most entries in a header to or from a carrier or a phone. The INVITE should fit into one datagram.
const SHOWN_MAX: usize = 4;
/// The longest number that is taken from a header.
const NUMBER_MAX: usize = 32;
/// An anonymous call to a DID counts as a loop if this many anonymous calls to that DID ring outside already. Until
/// then it counts as another caller.
const ANONYMOUS_ROUNDS_MAX: usize = 3;

/// The forwards around a leg to a phone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Forwards {
    /// The diversions that have led to the phone.
    pub(crate) history: Vec<Diversion>,
    /// The `Diversion` header of its INVITE.
    pub(crate) header: Option<String>,
    /// A member of a group forwards the call to this number after ringing for this many milliseconds.
    pub(crate) no_answer: Option<(String, u64)>,
}

impl Forwards {
    /// `None` for a call without any history.
    pub(super) fn towards(
        state: &State,
        tenant: TenantId,
        extension: &Extension,
        history: &[Diversion],
    ) -> Option<Arc<Forwards>> {
        let domain = &state.tenant(tenant).filter(|_| !history.is_empty())?.domain;
        let named = |one: &Diversion| {
            let is_colleague = one.tenant == tenant && extension.pbx.is_none();
            let number = if is_colleague { &one.extension } else { &one.number };
            Diversion { number: number.clone(), ..one.clone() }
        };
        let shown = shown(history.iter().filter(|one| !is_did_of(one, tenant) && !one.is_private).map(named));
        let header = header(&shown, |one| value(&format!("<sip:{}@{domain}>", one.number), one));
        Some(Arc::new(Forwards { history: history.to_vec(), header, no_answer: None }))
    }
}

/// Whether the entry is a DID through which the call has entered the tenant.
pub(super) fn is_did_of(entry: &Diversion, tenant: TenantId) -> bool {
    entry.tenant == tenant && entry.extension.is_empty()
}

pub(crate) fn has_forwarded(history: &[Diversion], tenant: TenantId, extension: &str) -> bool {
    !extension.is_empty() && history.iter().any(|one| one.tenant == tenant && one.extension == extension)
}

/// The history of a call that dials one of the tenant's DIDs.
pub(super) fn entering(history: &[Diversion], tenant: TenantId, did: &str) -> Vec<Diversion> {
    let entry = Diversion { tenant, number: did.to_owned(), ..Diversion::default() };
    if history.last() == Some(&entry) { history.to_vec() } else { with(history, entry) }
}

/// The history of a call that an extension forwards.
pub(super) fn forwarded(
    state: &State,
    tenant: TenantId,
    history: &[Diversion],
    extension: &str,
    reason: DiversionReason,
) -> Vec<Diversion> {
    let number = presented(state, tenant, extension).unwrap_or_default().to_owned();
    with(history, Diversion { tenant, extension: extension.to_owned(), number, reason, is_private: false })
}

fn with(history: &[Diversion], entry: Diversion) -> Vec<Diversion> {
    let surplus = (history.len() + 1).saturating_sub(DIVERSIONS_MAX);
    history.iter().skip(surplus).cloned().chain([entry]).collect()
}

/// The last entries that have a number. Of several in a row with the same number, the last one stays.
fn shown(entries: impl DoubleEndedIterator<Item = Diversion>) -> Vec<Diversion> {
    let mut shown: Vec<Diversion> = entries.rev().filter(|one| !one.number.is_empty()).collect();
    shown.dedup_by(|earlier, later| earlier.number == later.number);
    shown.truncate(SHOWN_MAX);
    shown.reverse();
    shown
}

/// The history that a carrier gets. It ends with the number `own`, which pays for the call.
pub(super) fn for_carrier(history: &[Diversion], own: &str) -> Vec<Diversion> {
    let (reason, earlier) = match history.split_last() {
        Some((last, earlier)) if !last.extension.is_empty() => (last.reason, earlier),
        _ => (DiversionReason::Unconditional, history),
    };
    let last = Diversion { number: own.to_owned(), reason, ..Diversion::default() };
    shown(earlier.iter().cloned().chain([last]))
}

/// A `Diversion` header, which has the latest entry first.
pub(super) fn header(entries: &[Diversion], value: impl Fn(&Diversion) -> String) -> Option<String> {
    (!entries.is_empty()).then(|| entries.iter().rev().map(value).collect::<Vec<String>>().join(", "))
}

pub(super) fn value(uri: &str, entry: &Diversion) -> String {
    format!("{uri};reason={}{}", token(entry.reason), if entry.is_private { ";privacy=full" } else { "" })
}

/// A `History-Info` header for these URIs, oldest first, each of which was retargeted to the next.
pub(super) fn history_info(uris: impl Iterator<Item = String>) -> String {
    let value = |(depth, uri): (usize, String)| match depth {
        0 => format!("{uri};index=1"),
        _ => format!("{uri};index=1{};mp=1{}", ".1".repeat(depth), ".1".repeat(depth - 1)),
    };
    uris.enumerate().map(value).collect::<Vec<String>>().join(", ")
}

/// The `Diversion` header of an on-net call.
pub(super) fn between_tenants(history: &[Diversion], host: &str) -> Option<String> {
    header(history, |one| {
        let user = if one.number.is_empty() { "anonymous" } else { one.number.as_str() };
        format!("{};by={}.{}", value(&format!("<sip:{user}@{host}>"), one), one.tenant.0, one.extension)
    })
}

fn token(reason: DiversionReason) -> &'static str {
    match reason {
        DiversionReason::Unconditional => "unconditional",
        DiversionReason::Busy => "user-busy",
        DiversionReason::NoAnswer => "no-answer",
        DiversionReason::Unreachable => "unavailable",
        DiversionReason::Redirect => "deflection",
    }
}

/// The history in an INVITE from a carrier or a PBX, or with `trunk: None` from another tenant.
pub(crate) fn reported(invite: &Message, trunk: Option<&Trunk>) -> Vec<Diversion> {
    let entries = |name: Header<'static>| -> Vec<Diversion> {
        invite.routes(name).take(DIVERSIONS_MAX).map(|value| read(&value, trunk)).collect()
    };
    let mut history = entries(Header::Diversion);
    history.reverse();
    if trunk.is_none() {
        return history;
    }
    if history.is_empty() {
        history = entries(Header::HistoryInfo);
        // The last entry is the request's own target.
        history.pop();
    }
    shown(history.into_iter())
}

fn read(value: &NameAddr<'_>, trunk: Option<&Trunk>) -> Diversion {
    let param = |name: &str| value.param(name).unwrap_or_default().trim_matches('"');
    let uri = value.parse_uri().ok();
    let is_number =
        |text: &String| text.len() <= NUMBER_MAX && text.bytes().all(|b| b.is_ascii_digit() || b == b'+');
    let number =
        uri.as_ref().and_then(|uri| Some(uri.number()?.into_owned())).filter(is_number).unwrap_or_default();
    let public =
        trunk.and_then(|trunk| NumberingPlan::of(&trunk.country).read(&number, trunk.dialect().inbound));
    let by = param("by").split_once('.').filter(|_| trunk.is_none());
    let by = by.and_then(|(tenant, extension)| Some((TenantId(tenant.parse().ok()?), extension.to_owned())));
    let (tenant, extension) = by.unwrap_or((TenantId::PROVIDER, String::new()));
    let reason =
        DiversionReason::ALL.into_iter().find(|reason| param("reason").eq_ignore_ascii_case(token(*reason)));
    let hides_history = uri.is_some_and(|uri| uri.headers.to_ascii_lowercase().contains("privacy=history"));
    let is_private = hides_history || matches!(param("privacy"), "full" | "uri");
    Diversion {
        tenant,
        extension,
        number: public.unwrap_or(number),
        reason: reason.unwrap_or_default(),
        is_private,
    }
}

/// The history of an inbound call from `caller` to the tenant's `did`, given the one that its INVITE reports.
///
/// A call that comes back to a DID rings the DID's extension without forwarding. A call flow, a queue or a conference
/// would take the caller a second time, so there the call is busy, and the first round goes on with its other targets.
pub(crate) fn on_arrival(
    state: &State,
    tenant: TenantId,
    did: &str,
    caller: &str,
    mut history: Vec<Diversion>,
) -> Result<Vec<Diversion>, Cause> {
    let mut has_returned = history.iter().any(|one| is_did_of(one, tenant) && one.number == did);
    let mut forwarders: Vec<&str> = Vec::new();
    let mut anonymous_rounds = BTreeSet::new();
    for (call, by, is_certain) in echoes(state, tenant, caller, &history) {
        forwarders.extend((is_certain || !is_anonymous(caller)).then_some(by));
        let is_same_did = [call.timeline.dialled(), call.to.number.as_str()].contains(&did);
        has_returned |= is_certain && is_same_did;
        anonymous_rounds.extend((is_same_did && is_anonymous(caller)).then_some(call.id));
    }
    has_returned |= anonymous_rounds.len() >= ANONYMOUS_ROUNDS_MAX;
    match state.find::<Number>(tenant, did).filter(|_| has_returned).map(|number| &number.to) {
        Some(NumberTarget::Extension(extension)) => forwarders.push(extension),
        Some(_) => return Err(Cause::Busy),
        None => {}
    }
    // Some carriers report the DID itself as a diversion of every call.
    history.retain(|one| one.tenant != TenantId::PROVIDER || one.number != did);
    for extension in forwarders {
        if state.extension(tenant, extension).is_some() && !has_forwarded(&history, tenant, extension) {
            history = forwarded(state, tenant, &history, extension, DiversionReason::Unconditional);
        }
    }
    Ok(entering(&history, tenant, did))
}

/// Whether the call with this history is the echo of one that `extension` has transferred.
pub(super) fn echoes_transfer(
    state: &State,
    tenant: TenantId,
    history: &[Diversion],
    extension: &str,
) -> bool {
    let (before_entry, _) =
        history.split_at(history.iter().rposition(|one| is_did_of(one, tenant)).unwrap_or(0));
    let is_echoed = |attempt: &Attempt| {
        attempt.by.as_ref().is_some_and(|by| has_forwarded(before_entry, tenant, &by.number))
    };
    !before_entry.is_empty()
        && state.calls.forwarded_out(tenant).any(|(call, attempt)| {
            is_echoed(attempt) && last_transferor(state, call).is_some_and(|by| by.number == extension)
        })
}

/// The calls that an inbound call from `caller` may be an echo of, each with its forwarder and whether that is certain.
/// Such a call may be an echo itself, in a loop through several mobiles.
fn echoes<'a>(
    state: &'a State,
    tenant: TenantId,
    caller: &str,
    history: &[Diversion],
) -> Vec<(&'a Call, &'a str, bool)> {
    // Between tenants the history arrives whole, so nothing is guessed about an on-net attempt.
    let is_on_net = history.iter().any(|one| one.tenant != TenantId::PROVIDER);
    // A call that this tenant has itself sent to the other one has passed no carrier.
    let has_begun = |attempt: &Attempt| {
        let is_first = |first: &Diversion| first.extension.is_empty() && first.number == attempt.to.number;
        attempt.trunk.is_empty() && attempt.end.is_none() && history.first().is_some_and(is_first)
    };
    let attempts = || state.calls.of_tenant(tenant).flat_map(|call| call.attempts.values());
    // Nor has one that has entered by no DID.
    let has_no_did = history.iter().all(|one| !one.extension.is_empty());
    if is_on_net && (has_no_did || attempts().any(has_begun)) {
        return Vec::new();
    }
    let direct = |caller: &str, history: &[Diversion]| {
        let attempts =
            state.calls.forwarded_out(tenant).filter(|(_, attempt)| !is_on_net || !attempt.trunk.is_empty());
        let found = attempts
            .filter_map(|(call, attempt)| Some((call, echo_of(state, call, attempt, caller, history)?)));
        found.map(|(call, (by, is_certain))| (call, by, is_certain)).collect::<Vec<_>>()
    };
    let (mut found, mut next) = (direct(caller, history), 0);
    while let Some(&(call, _, is_certain)) = found.get(next) {
        if is_certain && call.direction == CallDirection::Inbound {
            let mut earlier = direct(&call.from.number, &[]);
            earlier.retain(|(one, _, is_certain)| {
                *is_certain && found.iter().all(|(known, ..)| known.id != one.id)
            });
            found.append(&mut earlier);
        }
        next += 1;
    }
    found
}

/// The forwarder of a ringing outbound attempt, if an inbound call from `caller` may be that attempt coming back, and
/// whether that is certain. A carrier need not return the history, and with `shows: own` it gets none.
fn echo_of<'a>(
    state: &State,
    call: &Call,
    attempt: &'a Attempt,
    caller: &str,
    history: &[Diversion],
) -> Option<(&'a str, bool)> {
    let by = attempt.by.as_ref()?.number.as_str();
    let public = |number: &str| presented(state, call.tenant, number);
    let is_internal = !call.is_left_by_caller && state.extension(call.tenant, &call.from.number).is_some();
    if public(by) == Some(caller) || (is_internal && public(&call.from.number) == Some(caller)) {
        return Some((by, true));
    }
    let mentions = |number: &str| history.iter().any(|one| one.number == number);
    let trunk = state.find::<Trunk>(TenantId::PROVIDER, &attempt.trunk);
    let shows_caller =
        caller.starts_with('+') && trunk.is_some_and(|trunk| trunk.shows == ForwardedCallerId::Caller);
    let is_certain = mentions(&attempt.to.number) || (shows_caller && public(by).is_some_and(mentions));
    if is_anonymous(caller) {
        let is_withheld = || invite_of(call).is_some_and(|invite| requests_privacy(&invite));
        return (is_anonymous(&call.from.number) || is_withheld()).then_some((by, is_certain));
    }
    (call.from.number == caller && (is_certain || shows_caller)).then_some((by, is_certain))
}

/// Carriers present `anonymous`, `unavailable`, `restricted` or nothing.
fn is_anonymous(number: &str) -> bool {
    !number.bytes().any(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests;
