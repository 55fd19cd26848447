//! Tells a phone that never gets past a challenge, or a 423, from one that is on its way to a registration.

use std::collections::BTreeMap;
use std::net::IpAddr;

use tandem_sip::message::Message;
use tandem_state::AuthFailureReason;

use super::failed_logins::hash_of;

/// A phone is stuck once this many of its requests have had the same response.
const REPEATS: u8 = 3;
/// The count starts again after this time without a request. A phone retries within it.
const TTL_MS: u64 = 40 * 60_000;
/// The table is cleared at this size.
const PHONES_MAX: usize = 20_000;

/// The phones that are not registered yet, by a hash of their address and their address of record.
#[derive(Debug, Default)]
pub(super) struct Setbacks(BTreeMap<u64, Setback>);

#[derive(Debug)]
struct Setback {
    why: AuthFailureReason,
    count: u8,
    at_ms: u64,
    /// The hash of Call-ID and CSeq, so that a retransmission does not count.
    request: u64,
}

impl Setbacks {
    /// Counts a response, and returns whether the phone is stuck at it.
    pub(super) fn is_persistent(
        &mut self,
        now_ms: u64,
        from: IpAddr,
        message: &Message,
        why: AuthFailureReason,
    ) -> bool {
        if self.0.len() >= PHONES_MAX {
            self.0.clear();
        }
        let request = hash_of((message.call_id(), message.cseq().number, message.via_top().branch));
        let first = || Setback { why, count: 0, at_ms: now_ms, request: 0 };
        let known = self.0.entry(hash_of((from, message.to().uri))).or_insert_with(first);
        let is_recent = now_ms.saturating_sub(known.at_ms) < TTL_MS;
        // Each attempt starts without credentials, also that of a phone that fails later.
        if is_recent && known.why != why && why == AuthFailureReason::NoCredentials {
            return false;
        }
        if !is_recent || known.why != why {
            *known = first();
        }
        known.count = known.count.saturating_add(u8::from(known.request != request));
        (known.at_ms, known.request) = (now_ms, request);
        known.count >= REPEATS
    }

    /// Forgets a phone whose REGISTER has had a definite result.
    pub(super) fn forget(&mut self, from: IpAddr, message: &Message) {
        if !self.0.is_empty() {
            self.0.remove(&hash_of((from, message.to().uri)));
        }
    }
}
