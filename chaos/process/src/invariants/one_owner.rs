//! At most one owner acts per call and epoch, as seen in the packets at the phones. The owner relays the media, so its
//! SDP has its own address. The CSeq of a request gives the epoch: each epoch's range starts at epoch x 65,536. A
//! request from an older owner after one from a newer owner is also a violation.

use super::CheckResult;
use crate::history::{History, PhoneGroup};
use crate::script::RouteBy;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use tandem_test_phones::monitor::{Call, Kind, ReceivedMessage};

/// The size of each epoch's CSeq range.
pub(super) const CSEQ_PER_EPOCH: u32 = 65_536;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut moved = 0;
    for phones in &history.phones {
        for call in &phones.observed.calls {
            let requests = requests(phones, call);
            result.checked += requests.len();
            moved += usize::from(requests.iter().any(|message| epoch(message) > 1));
            let parties = format!("{}, {} to {}", phones.tenant, call.from, call.to);
            // Each conference participant has a separate call.
            let (own, others): (Vec<&ReceivedMessage>, Vec<&ReceivedMessage>) = requests
                .into_iter()
                .partition(|message| phones.by != RouteBy::Room || message.call_id == call.caller_id);
            for requests in [own, others] {
                result.violations.extend(two_owners(history, &requests, &parties));
                result.violations.extend(old_after_new(history, &requests, &parties));
            }
        }
    }
    result.stats = format!("{} requests at phones, {moved} calls moved", result.checked);
    result
}

pub(super) fn epoch(message: &ReceivedMessage) -> u32 {
    message.cseq / CSEQ_PER_EPOCH
}

/// The requests that a call's phones received.
fn requests<'a>(phones: &'a PhoneGroup, call: &Call) -> Vec<&'a ReceivedMessage> {
    phones
        .observed
        .received
        .iter()
        .filter(|message| message.kind == Kind::Request && message.is_of(call))
        .collect()
}

fn two_owners(history: &History, requests: &[&ReceivedMessage], parties: &str) -> Vec<String> {
    let mut owners: BTreeMap<u32, Ipv4Addr> = BTreeMap::new();
    let mut violations = Vec::new();
    for message in requests {
        let Some(host) = message.media.map(|media| *media.ip()) else { continue };
        let first = *owners.entry(epoch(message)).or_insert(host);
        if first != host {
            let when = history.format_time(message.at_ms);
            violations.push(format!(
                "{parties}: in epoch {} both {first} and, at {when}, {host} acted",
                epoch(message)
            ));
        }
    }
    violations
}

fn old_after_new(history: &History, requests: &[&ReceivedMessage], parties: &str) -> Vec<String> {
    let mut newest: BTreeMap<&str, u32> = BTreeMap::new();
    let mut violations = Vec::new();
    for message in requests {
        let newest = newest.entry(&message.call_id).or_default();
        if epoch(message) < *newest && message.method != "ACK" {
            let (when, method, from) = (history.format_time(message.at_ms), &message.method, message.from);
            violations.push(format!(
                "{parties}: {method} of epoch {} from {from} at {when}, after epoch {newest} was seen",
                epoch(message)
            ));
        }
        *newest = (*newest).max(epoch(message));
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn two_hosts_in_one_epoch_are_found() {
        let mut history = fixture::history();
        let received = &mut history.phones[0].observed.received;
        let mut second = received[0].clone();
        second.media = "127.0.70.3:20000".parse().ok();
        received.push(second);
        assert!(check(&history).violations[0].contains("both 127.0.70.1 and"), "{:?}", check(&history));
    }

    #[test]
    fn a_request_from_an_old_owner_after_the_new_one_is_found() {
        let mut history = fixture::history();
        let received = &mut history.phones[0].observed.received;
        let mut late = received[0].clone();
        (late.method, late.cseq, late.media) = ("BYE".into(), CSEQ_PER_EPOCH + 9, None);
        received.push(late);
        assert!(check(&history).violations[0].contains("BYE of epoch 1"), "{:?}", check(&history));
    }
}
