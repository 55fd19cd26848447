//! Two tenants with the same extension numbers are isolated. No phone rings for a call from another domain, or receives
//! SIP or RTP of another call. No tenant has a CDR for a call that its phones did not make.

use super::CheckResult;
use crate::history::{History, PhoneGroup};
use crate::script::RouteBy;
use crate::world::content::SHOP;
use serde_json::Value;
use std::collections::BTreeSet;
use tandem_test_phones::monitor::{Call, Kind, ReceivedMessage};

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    for phones in &history.phones {
        result.checked += phones.observed.received.len();
        result.violations.extend(foreign_requests(history, phones));
        // Packets that Tandem generates or mixes cannot be attributed to a call.
        if phones.observed.crossed > 0 && phones.by == RouteBy::Number {
            let (count, what) = (phones.observed.crossed, &phones.label);
            result.violations.push(format!("{what}: {count} packets of another call's audio"));
        }
    }
    let called: BTreeSet<(&str, &str, &str)> =
        history.calls().map(|(tenant, call)| (tenant, call.from.as_str(), call.to.as_str())).collect();
    for node in &history.final_states {
        for cdr in &node.cdrs {
            let text = |key: &str| cdr.get(key).and_then(Value::as_str).unwrap_or_default();
            let is_known = |to| called.contains(&(text("tenant"), text("from"), to));
            let behind =
                [RouteBy::Queue, RouteBy::Room].iter().find_map(|by| text("to").strip_prefix(by.prefix()));
            if !is_known(text("to")) && !behind.is_some_and(is_known) {
                let name = &node.name;
                result.violations.push(format!("{name}: no phone made the call of this CDR: {cdr}"));
            }
        }
    }
    result.stats = format!("{} messages at phones", result.checked);
    result
}

fn foreign_requests(history: &History, phones: &PhoneGroup) -> Vec<String> {
    let calls = &phones.observed.calls;
    let domain = calls.first().map(|call| call.domain.as_str()).unwrap_or_default();
    let mut own: BTreeSet<&str> = calls
        .iter()
        .flat_map(|call| [Some(call.caller_id.as_str()), call.callee_id.as_deref()])
        .flatten()
        .collect();
    own.extend(cancelled_legs(phones));
    let is_foreign = |message: &&ReceivedMessage| {
        let is_call =
            message.kind == Kind::Request && message.method != "OPTIONS" && message.method != "NOTIFY";
        // A carrier sees numbers at its own host, not at a tenant's domain.
        let is_of_domain = message.from_host == domain || phones.tenant == SHOP.name;
        is_call && !(own.contains(message.call_id.as_str()) && is_of_domain)
    };
    let foreign = phones.observed.received.iter().filter(is_foreign);
    foreign
        .map(|message| {
            let (when, ReceivedMessage { method, from, from_host, .. }) =
                (history.format_time(message.at_ms), message);
            format!("{}: {method} from {from} at {when} matches no call (From: {from_host})", phones.label)
        })
        .collect()
}

/// The Call-IDs of legs that a call's new owner cancelled before it rang the callee again. The callee may never have
/// received such a leg's INVITE: the Raft log has the leg, and cannot know whether the INVITE arrived. A CANCEL counts
/// only between the parties of one of these phones' calls, around the time when that call was ringing.
fn cancelled_legs(phones: &PhoneGroup) -> impl Iterator<Item = &str> {
    /// A CANCEL may arrive after the new leg's answer, or after the caller has given up.
    const LATE_MS: u64 = 2_000;
    let was_ringing = |message: &ReceivedMessage, call: &Call| {
        let is_over = call.answered_ms.or(call.ended_ms).is_some_and(|at_ms| at_ms + LATE_MS < message.at_ms);
        // The carrier gets no caller ID, because the tenant has no DID.
        let from = if phones.tenant == SHOP.name { "anonymous" } else { &call.from };
        message.parties.0 == from
            && message.parties.1.trim_start_matches('+') == call.to.trim_start_matches('+')
            && !is_over
    };
    let cancels = phones
        .observed
        .received
        .iter()
        .filter(|message| message.kind == Kind::Request && message.method == "CANCEL");
    cancels
        .filter(move |message| phones.observed.calls.iter().any(|call| was_ringing(message, call)))
        .map(|message| message.call_id.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn violations(change: impl FnOnce(&mut History)) -> String {
        fixture::violations(check, change)
    }

    #[test]
    fn a_call_of_another_domain_is_found() {
        let found =
            violations(|history| history.phones[0].observed.received[0].from_host = "village.example".into());
        assert!(found.contains("From: village.example"), "{found}");
    }

    #[test]
    fn a_message_of_a_foreign_dialog_is_found() {
        let found = violations(|history| history.phones[0].observed.received[0].call_id = "theirs".into());
        assert!(found.contains("matches no call"), "{found}");
    }

    /// Adds a CANCEL of an unknown leg, which arrives while the history's call rings.
    fn with_cancel(history: &mut History, change: impl FnOnce(&mut ReceivedMessage)) {
        let received = &mut history.phones[0].observed.received;
        let mut cancel = ReceivedMessage {
            call_id: "lost".into(),
            method: "CANCEL".into(),
            at_ms: 900,
            ..received[0].clone()
        };
        change(&mut cancel);
        received.insert(0, cancel);
    }

    #[test]
    fn a_cancel_of_a_leg_whose_invite_was_lost_belongs_to_its_call() {
        let mut history = fixture::history();
        with_cancel(&mut history, |_| {});
        assert_eq!(check(&history).violations, Vec::<String>::new());
    }

    #[test]
    fn a_cancel_at_the_carrier_belongs_to_its_call_without_a_caller_id() {
        let to_carrier = |to: &str| {
            let mut history = fixture::history();
            let parties = ("anonymous".into(), to.into());
            with_cancel(&mut history, |cancel| cancel.parties = parties);
            let cancel = history.phones[0].observed.received.remove(0);
            let carrier = history.phones.iter_mut().find(|phones| phones.tenant == SHOP.name).unwrap();
            carrier.observed.received.push(cancel);
            check(&history).violations.len()
        };
        assert_eq!((to_carrier("+12125550100"), to_carrier("+12125550101")), (0, 1));
    }

    #[test]
    fn a_cancel_of_another_domain_other_parties_or_another_time_is_found() {
        let changes: [fn(&mut ReceivedMessage); 3] = [
            |cancel| cancel.from_host = "village.example".into(),
            |cancel| cancel.parties.0 = "1001".into(),
            |cancel| cancel.at_ms = 6_000,
        ];
        for change in changes {
            assert!(violations(|history| with_cancel(history, change)).contains("CANCEL from"));
        }
    }

    #[test]
    fn audio_of_another_call_is_found() {
        assert!(violations(|history| history.phones[0].observed.crossed = 3).contains("3 packets"));
    }

    #[test]
    fn a_cdr_in_the_wrong_tenant_is_found() {
        let found = violations(|history| history.final_states[0].cdrs[0]["tenant"] = "village".into());
        assert!(found.contains("no phone made the call"), "{found}");
    }
}
