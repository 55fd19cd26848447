//! All acknowledged registrations, API writes and top-ups are on all nodes at the end, or a recovery's output names
//! them. Removing a node from the cluster also removes its registrations; that is accepted only if an event reports it.

use super::CheckResult;
use crate::history::{FinalNodeState, History, Registration};
use serde_json::Value;
use std::collections::BTreeSet;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let gone = removed_with_their_node(history);
    let is_kept = |one: &&Registration| {
        one.acknowledged_ms.is_some() && !gone.contains(&(one.number.clone(), one.contact.clone()))
    };
    let registered: Vec<&Registration> = history.registrations.iter().filter(is_kept).collect();
    let written: Vec<&str> = history
        .writes
        .iter()
        .filter(|write| write.acknowledged_ms.is_some())
        .map(|write| write.token.as_str())
        .filter(|token| !is_named(history, token))
        .collect();
    let paid = history.balance_ops.iter().filter(|op| op.response.is_some() && !op.reason.is_empty());
    let paid = Vec::from_iter(paid.map(|op| op.reason.as_str()).filter(|reason| !is_named(history, reason)));
    for node in &history.final_states {
        let (contacts, tokens) =
            (contacts(node), node.tokens.iter().map(String::as_str).collect::<BTreeSet<_>>());
        let lost =
            registered.iter().filter(|one| !contacts.contains(&(one.number.clone(), one.contact.clone())));
        result.violations.extend(lost.map(|one| {
            let when = history.format_time(one.acknowledged_ms.unwrap_or(0));
            format!(
                "{}: the registration of {} by {}, acknowledged at {when}, is gone",
                node.name, one.number, one.contact
            )
        }));
        let lost = written.iter().filter(|token| !tokens.contains(*token));
        result.violations.extend(lost.map(|token| format!("{}: the token {token} is gone", node.name)));
        // A salvage puts a note before the reason.
        let reasons = || node.ledger.iter().filter_map(|entry| entry.get("reason")?.as_str());
        let lost = paid.iter().filter(|paid| !reasons().any(|reason| reason.ends_with(**paid)));
        result.violations.extend(lost.map(|reason| format!("{}: the top-up of {reason} is gone", node.name)));
    }
    result.checked = (registered.len() + written.len()) * history.final_states.len();
    result.stats = format!(
        "{} registrations, {} writes, {} registrations removed with their node",
        registered.len(),
        written.len(),
        gone.len()
    );
    result
}

/// All names end with a number.
fn is_named(history: &History, name: &str) -> bool {
    history.recoveries.iter().any(|recovery| {
        recovery.report.split(name).skip(1).any(|rest| !rest.starts_with(|next: char| next.is_ascii_digit()))
    })
}

/// Extension and Contact user of each registration.
fn contacts(node: &FinalNodeState) -> BTreeSet<(String, String)> {
    node.registrations.iter().filter_map(contact).collect()
}

fn contact(registration: &Value) -> Option<(String, String)> {
    let text = |key: &str| Some(registration.get(key)?.as_str()?.to_owned());
    let user = text("contact")?.split_once("sip:")?.1.split_once('@')?.0.to_owned();
    Some((text("number")?, user))
}

/// The registrations that the state machine removed together with a node.
fn removed_with_their_node(history: &History) -> BTreeSet<(String, String)> {
    if !history.events.iter().any(|event| event.name == "node.removed") {
        return BTreeSet::new();
    }
    let ended = history.events.iter().filter(|event| {
        event.name == "registration.removed"
            && event.body.get("cause").and_then(Value::as_str) == Some("connection_lost")
    });
    ended.filter_map(|event| contact(event.body.get("registration")?)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_registration_that_one_node_lacks_is_found() {
        let mut history = fixture::history();
        history.registrations.truncate(1);
        history.final_states[1].registrations.clear();
        assert!(check(&history).violations[0].starts_with("n2: the registration of 5000 by c0"));
    }

    #[test]
    fn a_write_that_one_node_lacks_is_found() {
        let mut history = fixture::history();
        history.final_states[2].tokens.remove(0);
        assert_eq!(check(&history).violations, ["n3: the token chaos-0 is gone"]);
    }

    #[test]
    fn an_unacknowledged_write_may_be_missing() {
        let mut history = fixture::history();
        history.writes.push(crate::history::Write { token: "open".into(), ..Default::default() });
        assert!(check(&history).holds());
    }

    #[test]
    fn a_write_may_be_missing_only_if_a_recovery_names_it() {
        let violations = |report: &str| {
            let mut history = fixture::history();
            history.final_states[0].tokens.retain(|token| token != "chaos-1");
            history.final_states[0].ledger.clear();
            history.recoveries.push(crate::history::Recovery { report: report.into(), ..Default::default() });
            check(&history).violations
        };
        let unnamed = violations("put token chaos-12");
        assert_eq!(
            unnamed[..2],
            ["n1: the token chaos-1 is gone", "n1: the top-up of client 0, round 0 is gone"]
        );
        assert_eq!(violations("put token chaos-1\n(client 0, round 0)").len(), unnamed.len() - 2);
    }

    #[test]
    fn a_registration_may_disappear_only_when_a_node_is_removed() {
        let event = |name: &str| crate::history::ObservedEvent {
            name: name.into(),
            body: serde_json::json!({"cause": "connection_lost",
                "registration": {"number": "5000", "contact": "sip:c0@127.0.70.112:5060"}}),
            ..Default::default()
        };
        let mut history = fixture::history();
        history.final_states.iter_mut().for_each(|node| node.registrations.clear());
        history.events.push(event("registration.removed"));
        assert!(!check(&history).holds());
        history.events.push(event("node.removed"));
        assert!(check(&history).holds());
    }
}
