//! Two tenants with the same extension numbers are isolated. No phone rings for a call from another domain, or receives
//! SIP or RTP of another call. No tenant has a CDR for a call that its phones did not make.

use super::Judgement;
use crate::history::{History, PhonesSeen};
use crate::script::By;
use crate::world::content::SHOP;
use serde_json::Value;
use std::collections::BTreeSet;
use tandem_phones::monitor::{Call, Heard, Kind};

pub(super) fn judge(history: &History) -> Judgement {
    let mut judgement = Judgement::default();
    for phones in &history.phones {
        judgement.looked_at += phones.seen.heard.len();
        judgement.broken.extend(strangers(history, phones));
        // Packets that Tandem generates or mixes cannot be attributed to a call.
        if phones.seen.crossed > 0 && phones.by == By::Number {
            let (count, what) = (phones.seen.crossed, &phones.what);
            judgement.broken.push(format!("{what}: {count} packets of another call's audio"));
        }
    }
    let called: BTreeSet<(&str, &str, &str)> =
        history.calls().map(|(tenant, call)| (tenant, call.from.as_str(), call.to.as_str())).collect();
    for node in &history.end {
        for cdr in &node.cdrs {
            let text = |key: &str| cdr.get(key).and_then(Value::as_str).unwrap_or_default();
            let is_known = |to| called.contains(&(text("tenant"), text("from"), to));
            let behind = [By::Queue, By::Room].iter().find_map(|by| text("to").strip_prefix(by.prefix()));
            if !is_known(text("to")) && !behind.is_some_and(is_known) {
                let name = &node.name;
                judgement.broken.push(format!("{name}: no phone made the call of this CDR: {cdr}"));
            }
        }
    }
    judgement.figures = format!("{} messages at phones", judgement.looked_at);
    judgement
}

fn strangers(history: &History, phones: &PhonesSeen) -> Vec<String> {
    let calls = &phones.seen.calls;
    let domain = calls.first().map(|call| call.domain.as_str()).unwrap_or_default();
    let mut own: BTreeSet<&str> = calls
        .iter()
        .flat_map(|call| [Some(call.caller_id.as_str()), call.callee_id.as_deref()])
        .flatten()
        .collect();
    own.extend(cancelled_legs(phones));
    let is_strange = |heard: &&Heard| {
        let is_call = heard.kind == Kind::Request && heard.method != "OPTIONS" && heard.method != "NOTIFY";
        // A carrier sees numbers at its own host, not at a tenant's domain.
        let is_of_domain = heard.from_host == domain || phones.tenant == SHOP.name;
        is_call && !(own.contains(heard.call_id.as_str()) && is_of_domain)
    };
    let strange = phones.seen.heard.iter().filter(is_strange);
    strange
        .map(|heard| {
            let (when, Heard { method, from, from_host, .. }) = (history.time(heard.at_ms), heard);
            format!("{}: {method} from {from} at {when} matches no call (From: {from_host})", phones.what)
        })
        .collect()
}

/// The Call-IDs of legs that a call's new owner cancelled before it rang the callee again. The callee may never have
/// received such a leg's INVITE: the Raft log has the leg, and cannot know whether the INVITE arrived. A CANCEL counts
/// only between the parties of one of these phones' calls, around the time when that call was ringing.
fn cancelled_legs(phones: &PhonesSeen) -> impl Iterator<Item = &str> {
    /// A CANCEL may arrive after the new leg's answer, or after the caller has given up.
    const LATE_MS: u64 = 2_000;
    let was_ringing = |heard: &Heard, call: &Call| {
        let is_over = call.answered_ms.or(call.ended_ms).is_some_and(|at_ms| at_ms + LATE_MS < heard.at_ms);
        heard.parties == (call.from.clone(), call.to.clone()) && !is_over
    };
    let cancels =
        phones.seen.heard.iter().filter(|heard| heard.kind == Kind::Request && heard.method == "CANCEL");
    cancels
        .filter(move |heard| phones.seen.calls.iter().any(|call| was_ringing(heard, call)))
        .map(|heard| heard.call_id.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn broken(change: impl FnOnce(&mut History)) -> String {
        fixture::broken(judge, change)
    }

    #[test]
    fn a_call_of_another_domain_is_found() {
        let found = broken(|history| history.phones[0].seen.heard[0].from_host = "village.example".into());
        assert!(found.contains("From: village.example"), "{found}");
    }

    #[test]
    fn a_message_of_a_dialog_that_is_not_ones_own_is_found() {
        let found = broken(|history| history.phones[0].seen.heard[0].call_id = "theirs".into());
        assert!(found.contains("matches no call"), "{found}");
    }

    /// Adds a CANCEL of an unknown leg, which arrives while the history's call rings.
    fn with_cancel(history: &mut History, change: impl FnOnce(&mut Heard)) {
        let heard = &mut history.phones[0].seen.heard;
        let mut cancel =
            Heard { call_id: "lost".into(), method: "CANCEL".into(), at_ms: 900, ..heard[0].clone() };
        change(&mut cancel);
        heard.insert(0, cancel);
    }

    #[test]
    fn a_cancel_of_a_leg_whose_invite_was_lost_belongs_to_its_call() {
        let mut history = fixture::history();
        with_cancel(&mut history, |_| {});
        assert_eq!(judge(&history).broken, Vec::<String>::new());
    }

    #[test]
    fn a_cancel_of_another_domain_other_parties_or_another_time_is_found() {
        let changes: [fn(&mut Heard); 3] = [
            |cancel| cancel.from_host = "village.example".into(),
            |cancel| cancel.parties.0 = "1001".into(),
            |cancel| cancel.at_ms = 6_000,
        ];
        for change in changes {
            assert!(broken(|history| with_cancel(history, change)).contains("CANCEL from"));
        }
    }

    #[test]
    fn sound_of_another_call_is_found() {
        assert!(broken(|history| history.phones[0].seen.crossed = 3).contains("3 packets"));
    }

    #[test]
    fn a_cdr_in_the_wrong_tenant_is_found() {
        let found = broken(|history| history.end[0].cdrs[0]["tenant"] = "village".into());
        assert!(found.contains("no phone made the call"), "{found}");
    }
}
