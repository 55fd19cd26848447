//! At most one owner acts per call and epoch, as seen in the packets at the phones. The owner relays the media, so its
//! SDP has its own address. The CSeq of a request gives the epoch: each epoch's range starts at epoch x 65,536. A
//! request from an older owner after one from a newer owner is also a violation.

use super::Judgement;
use crate::history::{History, PhonesSeen};
use crate::script::By;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use tandem_phones::monitor::{Call, Heard, Kind};

/// The size of each epoch's CSeq range.
pub(super) const BLOCK: u32 = 65_536;

pub(super) fn judge(history: &History) -> Judgement {
    let mut judgement = Judgement::default();
    let mut moved = 0;
    for phones in &history.phones {
        for call in &phones.seen.calls {
            let requests = requests(phones, call);
            judgement.looked_at += requests.len();
            moved += usize::from(requests.iter().any(|heard| epoch(heard) > 1));
            let who = format!("{}, {} to {}", phones.tenant, call.from, call.to);
            // Each conference participant has a separate call.
            let (own, others): (Vec<&Heard>, Vec<&Heard>) = requests
                .into_iter()
                .partition(|heard| phones.by != By::Room || heard.call_id == call.caller_id);
            for requests in [own, others] {
                judgement.broken.extend(two_owners(history, &requests, &who));
                judgement.broken.extend(old_after_new(history, &requests, &who));
            }
        }
    }
    judgement.figures = format!("{} requests at phones, {moved} calls moved", judgement.looked_at);
    judgement
}

pub(super) fn epoch(heard: &Heard) -> u32 {
    heard.cseq / BLOCK
}

/// The requests that a call's phones received.
fn requests<'a>(phones: &'a PhonesSeen, call: &Call) -> Vec<&'a Heard> {
    phones.seen.heard.iter().filter(|heard| heard.kind == Kind::Request && heard.is_of(call)).collect()
}

fn two_owners(history: &History, requests: &[&Heard], who: &str) -> Vec<String> {
    let mut owners: BTreeMap<u32, Ipv4Addr> = BTreeMap::new();
    let mut broken = Vec::new();
    for heard in requests {
        let Some(host) = heard.media.map(|media| *media.ip()) else { continue };
        let first = *owners.entry(epoch(heard)).or_insert(host);
        if first != host {
            let when = history.time(heard.at_ms);
            broken
                .push(format!("{who}: in epoch {} both {first} and, at {when}, {host} acted", epoch(heard)));
        }
    }
    broken
}

fn old_after_new(history: &History, requests: &[&Heard], who: &str) -> Vec<String> {
    let mut newest: BTreeMap<&str, u32> = BTreeMap::new();
    let mut broken = Vec::new();
    for heard in requests {
        let newest = newest.entry(&heard.call_id).or_default();
        if epoch(heard) < *newest && heard.method != "ACK" {
            let (when, method, from) = (history.time(heard.at_ms), &heard.method, heard.from);
            broken.push(format!(
                "{who}: {method} of epoch {} from {from} at {when}, after epoch {newest} was seen",
                epoch(heard)
            ));
        }
        *newest = (*newest).max(epoch(heard));
    }
    broken
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn two_hosts_in_one_epoch_are_found() {
        let mut history = fixture::history();
        let heard = &mut history.phones[0].seen.heard;
        let mut second = heard[0].clone();
        second.media = "127.0.70.3:20000".parse().ok();
        heard.push(second);
        assert!(judge(&history).broken[0].contains("both 127.0.70.1 and"), "{:?}", judge(&history));
    }

    #[test]
    fn an_old_owner_that_speaks_after_the_new_one_is_found() {
        let mut history = fixture::history();
        let heard = &mut history.phones[0].seen.heard;
        let mut late = heard[0].clone();
        (late.method, late.cseq, late.media) = ("BYE".into(), BLOCK + 9, None);
        heard.push(late);
        assert!(judge(&history).broken[0].contains("BYE of epoch 1"), "{:?}", judge(&history));
    }
}
