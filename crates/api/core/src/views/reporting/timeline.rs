//! The timeline of an interaction: its stored decisions, merged with the attempts and carriers in its CDRs.

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::{decisions, is_accepted_outbound, is_answered_locally, is_consultation};
use tandem_state::calls::{Decision, DecisionKind, ROTA_TARGET};
use tandem_state::privacy::Person;
use tandem_state::{CallDirection, CarrierResponse, Cdr, ClusterTime};
use utoipa::ToSchema;

use super::interaction::Visible;
use crate::views::{non_empty, variant_name};

/// One thing that happened to a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TimelineEntryView {
    /// Time. When it happened, in UTC. A `carrier` entry has the time of its attempt.
    #[schema(format = DateTime)]
    pub at: String,
    /// Kind. `dialled`, `flow`, `schedule`, `night_mode`, `caller`,
    /// `menu`, `step`, `forward`, `skipped`, `queue`, `callback`, `conference`,
    /// `attempt`, `carrier`, `connected`, `consulted`, `pickup`, `transfer`, `parked`, `mailbox`, `message` or `ended`.
    /// A ring group has `ring_group`, a rota `rota`, and an extension that the caller chose has `directory` or `direct_dial`.
    /// Later releases may add kinds. Example: `"menu"`.
    pub kind: String,
    /// Name. The call flow, step, ring group, queue, conference, parking slot or trunk. Example: `"main-menu"`.
    pub name: Option<String>,
    /// Party. The number of the party that acted, was connected, or whose settings decided. Example: `"101"`.
    pub party: Option<String>,
    /// Target. The number that was dialled, tried, or forwarded or transferred to. Example: `"102"`.
    pub to: Option<String>,
    /// Result. A step's exit, such as a menu key, a forwarding rule, `answered` or the hangup cause of an attempt, or a
    /// carrier's SIP status. Example: `"1"`.
    pub result: Option<String>,
}

type Timed = (ClusterTime, TimelineEntryView);

fn entry(at: ClusterTime, kind: &str, [name, party, to, result]: [&str; 4]) -> Timed {
    let [name, party, to, result] = [name, party, to, result].map(non_empty);
    (at, TimelineEntryView { at: at.rfc3339(), kind: kind.to_owned(), name, party, to, result })
}

/// Only operators see the carriers that failed, as in a CDR.
pub fn timeline(visible: Visible<'_>, is_operator: bool) -> Vec<TimelineEntryView> {
    let call = visible.call;
    let mut entries = vec![entry(call.start, "dialled", ["", &call.from.number, &call.dialled.number, ""])];
    for cdr in &call.cdrs {
        entries.extend(decisions(cdr).filter_map(|(at, decision)| noted(visible, cdr, at, decision)));
    }
    for cdr in visible.cdrs().filter(|cdr| !cdr.is_stream() && !is_answered_locally(&call.cdrs, cdr)) {
        let is_consulted = |timed: &Cdr| timed.call == cdr.call && is_consultation(&call.cdrs, timed);
        if cdr.answer.is_some() && cdr.carriers.is_empty() && call.cdrs.iter().any(is_consulted) {
            // The entry `consulted` stands for this attempt.
            continue;
        }
        let is_taken = if cdr.direction == CallDirection::Outbound {
            is_accepted_outbound(cdr)
        } else {
            cdr.answer.is_some()
        };
        let result = if is_taken { "answered".to_owned() } else { variant_name(cdr.cause) };
        entries.push(entry(cdr.start, "attempt", ["", "", &cdr.to.number, &result]));
        let carriers = cdr.carriers.iter().filter(|one| is_operator || one.trunk == cdr.trunk);
        entries.extend(carriers.map(|one| carrier(cdr, one)));
    }
    entries.push(entry(call.end, "ended", [""; 4]));
    entries.sort_by_key(|(at, _)| *at);
    // Both calls of a semi-attended transfer note the target's answer.
    entries.dedup_by(|(_, one), (_, former)| {
        one.kind == "connected" && one.kind == former.kind && one.party == former.party
    });
    entries.into_iter().map(|(_, view)| view).collect()
}

/// The entry for a decision of this CDR's call. Before its transfer, a consultation does not connect the caller.
fn noted(visible: Visible<'_>, cdr: &Cdr, at: ClusterTime, decision: &Decision) -> Option<Timed> {
    let call = visible.call;
    let at = at.min(call.end).max(call.start);
    if decision.kind == DecisionKind::Connected && is_consultation(&call.cdrs, cdr) {
        if decision.party == call.from.number {
            return None;
        }
        let mut all = call.cdrs.iter().flat_map(decisions);
        if !all.any(|(when, one)| one.kind == DecisionKind::Transfer && (cdr.start..=at).contains(&when)) {
            let consulted = entry(at, "consulted", ["", &cdr.from.number, &decision.party, ""]);
            let is_own = |own: &str| own == cdr.from.number || own == decision.party;
            return visible.extension.is_none_or(is_own).then_some(consulted);
        }
    }
    is_shown(visible, decision).then(|| decided(at, decision))
}

/// The entries of a CDR's timeline that name a person, for the export of personal data.
pub fn entries_naming(person: &Person, cdr: &Cdr) -> Vec<TimelineEntryView> {
    let dialled = cdr.summary.as_ref().map(|summary| {
        let from = &summary.from.as_ref().unwrap_or(&cdr.from).number;
        let to = Some(summary.timeline.dialled()).filter(|number| !number.is_empty());
        entry(summary.start, "dialled", ["", from, to.unwrap_or(&cdr.to.number), ""])
    });
    let all = dialled.into_iter().chain(decisions(cdr).map(|(at, decision)| decided(at, decision)));
    let names_person = |view: &TimelineEntryView| {
        [&view.name, &view.party, &view.to].into_iter().flatten().any(|text| person.is_in(text))
    };
    all.map(|(_, view)| view).filter(names_person).collect()
}

fn decided(at: ClusterTime, Decision { kind, name, party, to, result }: &Decision) -> Timed {
    match name.strip_prefix(ROTA_TARGET).filter(|_| *kind == DecisionKind::RingGroup) {
        Some(rota) => entry(at, "rota", [rota, party, to, result]),
        None => entry(at, &variant_name(kind), [name, party, to, result].map(String::as_str)),
    }
}

/// A user sees the decisions of call flows and queues, and those about the own extension.
fn is_shown(visible: Visible<'_>, decision: &Decision) -> bool {
    let is_impersonal = decision.party.is_empty() && decision.to.is_empty();
    visible.extension.is_none_or(|own| is_impersonal || own == decision.party || own == decision.to)
}

fn carrier(cdr: &Cdr, response: &CarrierResponse) -> Timed {
    let has_answered = cdr.answer.is_some() && response.trunk == cdr.trunk;
    let status = if has_answered { Some(200) } else { response.failure() };
    let status = status.map(|status| status.to_string()).unwrap_or_default();
    entry(cdr.start, "carrier", [&response.trunk, "", &cdr.to.number, &status])
}
