//! As seen by the phones, a fenced node sends no requests, and no final responses except 503 with Retry-After to a new
//! request and 200 to a BYE. A node counts as fenced from its `node.down` event until its `node.up` event. It may still
//! relay another owner's messages over a phone's flow that it holds; their SDP has that owner's address.

use super::{CheckResult, one_owner::epoch};
use crate::history::{History, PhoneGroup};
use std::net::Ipv4Addr;
use tandem_test_phones::monitor::{Kind, ReceivedMessage};

/// The node learns that it is up before the event arrives here, so messages this shortly before `node.up` are ignored.
const EVENT_LAG_MS: u64 = 500;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut allowed = 0;
    for (index, host) in history.hosts.iter().enumerate() {
        for (from, until) in history.down_intervals(index) {
            result.checked += 1;
            let until = until.saturating_sub(EVENT_LAG_MS);
            for phones in &history.phones {
                let sent = phones.observed.received.iter().filter(|message| {
                    message.from.ip() == host && message.at_ms > from && message.at_ms < until
                });
                for message in sent {
                    if is_allowed(phones, message, *host) {
                        allowed += 1;
                    } else {
                        result.violations.push(describe(history, message, index, from));
                    }
                }
            }
        }
    }
    result.stats = format!("{} fenced intervals, {allowed} allowed messages", result.checked);
    result
}

fn is_allowed(phones: &PhoneGroup, message: &ReceivedMessage, host: Ipv4Addr) -> bool {
    match message.kind {
        Kind::Response(..200) => true,
        Kind::Response(503) => message.retry_after,
        Kind::Response(200) if message.method == "BYE" => true,
        Kind::Request | Kind::Response(_) => owner(phones, message).is_some_and(|owner| owner != host),
    }
}

/// The owner that sent a message: the address in its SDP, or in the last SDP of the same dialog and epoch.
fn owner(phones: &PhoneGroup, message: &ReceivedMessage) -> Option<Ipv4Addr> {
    let before = phones.observed.received.iter().rev().filter(|other| {
        let is_same = other.call_id == message.call_id && epoch(other) == epoch(message);
        is_same && other.kind == Kind::Request && other.at_ms <= message.at_ms
    });
    let media = message.media.or_else(|| before.filter_map(|other| other.media).next());
    media.map(|media| *media.ip())
}

fn describe(history: &History, message: &ReceivedMessage, index: usize, from: u64) -> String {
    let what = match message.kind {
        Kind::Request => message.method.clone(),
        Kind::Response(status) => format!("{status} to {}", message.method),
    };
    format!(
        "n{} was declared down at {} and sent {what} (CSeq {}) at {}",
        index + 1,
        history.format_time(from),
        message.cseq,
        history.format_time(message.at_ms)
    )
}

#[cfg(test)]
mod tests {
    use super::super::one_owner::CSEQ_PER_EPOCH;
    use super::*;
    use crate::invariants::fixture;

    /// The violations for a message that n1 sends while it is down.
    fn violations_for(kind: Kind, change: impl FnOnce(&mut ReceivedMessage)) -> Vec<String> {
        let mut history = fixture::history();
        let received = &mut history.phones[0].observed.received;
        let mut late = received[0].clone();
        late.from = "127.0.70.1:5060".parse().unwrap();
        (late.at_ms, late.kind, late.cseq) = (7_000, kind, CSEQ_PER_EPOCH + 7);
        change(&mut late);
        received.push(late);
        check(&history).violations
    }

    #[test]
    fn a_request_or_final_response_from_a_fenced_node_is_found() {
        let found = violations_for(Kind::Request, |message| message.method = "BYE".into());
        assert!(found[0].contains("sent BYE"), "{found:?}");
        let found = violations_for(Kind::Response(200), |_| {});
        assert!(found[0].contains("200 to INVITE"), "{found:?}");
        assert_eq!(violations_for(Kind::Response(503), |message| message.retry_after = false).len(), 1);
    }

    #[test]
    fn a_fenced_node_may_send_allowed_responses_and_relay_for_another_owner() {
        assert_eq!(violations_for(Kind::Response(503), |message| message.retry_after = true), [""; 0]);
        assert_eq!(violations_for(Kind::Response(200), |message| message.method = "BYE".into()), [""; 0]);
        assert_eq!(violations_for(Kind::Response(100), |_| {}), [""; 0]);
        let other = |message: &mut ReceivedMessage| message.media = "127.0.70.2:20000".parse().ok();
        assert_eq!(violations_for(Kind::Request, other), [""; 0]);
        assert_eq!(violations_for(Kind::Request, |_| {}).len(), 1, "the same request for its own call");
    }
}
