//! MD5 fallback: tracks the clients that this node challenged and that have not sent credentials since.
//!
//! Some clients read only the first of several challenges, or give up if any of them names an unknown algorithm. When
//! such a client retries without credentials, it is offered only MD5, which RFC 3261 requires it to support. A
//! client that has authenticated with SHA-256 never falls back: it may have kept no other digest of its password.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::IpAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;

/// After this time a client is offered all algorithms again, because the phone may have been fixed.
const TTL_MS: u64 = 10 * 60_000;
/// The table is cleared at this size, so that spoofed senders cannot make each challenge more expensive.
const CLIENTS_MAX: usize = 20_000;

/// The challenged clients. Unauthenticated input is stored as hashes, to bound memory.
#[derive(Debug, Default)]
pub(crate) struct ChallengedClients {
    /// Keyed by the hash of the source address and the From URI.
    clients: BTreeMap<u64, Challenge>,
    /// The clients that authenticated here with SHA-256, each with its `User-Agent`.
    sha256: BTreeSet<u64>,
}

#[derive(Debug)]
struct Challenge {
    at_ms: u64,
    /// The hash of Call-ID and CSeq, so that a retransmission does not count as a second try.
    request: u64,
    gave_up: bool,
}

impl ChallengedClients {
    /// Records a request without credentials that is about to be challenged. Returns whether its sender gave up on an
    /// earlier challenge.
    pub(crate) fn gave_up(&mut self, now_ms: u64, from: IpAddr, request: &Message) -> bool {
        let client = client(from, request);
        let request = hash_of((request.call_id(), request.cseq().number));
        if let Some(previous) = self.clients.get_mut(&client)
            && now_ms.saturating_sub(previous.at_ms) < TTL_MS
        {
            previous.gave_up |= previous.request != request;
            return previous.gave_up;
        }
        if self.clients.len() >= CLIENTS_MAX {
            self.clients.clear();
        }
        self.clients.insert(client, Challenge { at_ms: now_ms, request, gave_up: false });
        false
    }

    /// Records that the client authenticated with SHA-256.
    pub(crate) fn note_sha256(&mut self, from: IpAddr, request: &Message) {
        if self.sha256.len() >= CLIENTS_MAX {
            self.sha256.clear();
        }
        self.sha256.insert(phone(from, request));
    }

    pub(crate) fn has_used_sha256(&self, from: IpAddr, request: &Message) -> bool {
        self.sha256.contains(&phone(from, request))
    }

    /// Records that the client sent credentials, right or wrong, and so understood the challenge.
    pub(crate) fn answered(&mut self, from: IpAddr, request: &Message) {
        let client = client(from, request);
        if self.clients.get(&client).is_some_and(|previous| !previous.gave_up) {
            self.clients.remove(&client);
        }
    }
}

fn client(from: IpAddr, request: &Message) -> u64 {
    hash_of((from, request.from().uri))
}

fn phone(from: IpAddr, request: &Message) -> u64 {
    hash_of((client(from, request), request.header(Header::UserAgent)))
}

fn hash_of(what: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    what.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::register;

    #[test]
    fn a_client_gave_up_only_if_it_sends_a_new_request_without_credentials() {
        let mut challenged = ChallengedClients::default();
        let here = IpAddr::from([192, 0, 2, 1]);
        let nth = |cseq| register("101", "acme.example", cseq, &[]);
        assert!(!challenged.gave_up(0, here, &nth(1)));
        assert!(!challenged.gave_up(500, here, &nth(1)), "a retransmission");
        challenged.answered(here, &nth(2));
        assert!(!challenged.gave_up(60_000, here, &nth(3)), "a new registration");
        assert!(!challenged.gave_up(60_000, IpAddr::from([192, 0, 2, 2]), &nth(4)), "another client");
        assert!(challenged.gave_up(62_000, here, &nth(4)));
        challenged.answered(here, &nth(5));
        assert!(challenged.gave_up(70_000, here, &nth(6)), "the client stays on MD5");
        assert!(!challenged.gave_up(60_000 + TTL_MS, here, &nth(7)));
    }
    #[test]
    fn a_flood_of_senders_uses_bounded_memory() {
        let mut challenged = ChallengedClients::default();
        let request = register("101", "acme.example", 1, &[]);
        (0..50_000u32).for_each(|n| _ = challenged.gave_up(0, IpAddr::from(n.to_be_bytes()), &request));
        assert!(challenged.clients.len() <= CLIENTS_MAX);
    }
}
