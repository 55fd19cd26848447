//! Digest replay protection: tracks the nonce counts that have been seen (RFC 7616 section 3.4, `nc`), in bounded
//! memory.
//!
//! There is one small window for each nonce that a user has authenticated with. A window is dropped when its nonce
//! expires. If there are too many, the oldest is evicted, and every unknown nonce of that age or older is challenged
//! again, so an evicted nonce cannot be replayed.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

/// The size of the replay window behind the highest nonce count. Requests may be reordered in transit.
const WINDOW: u32 = 64;

/// Identifies a nonce and its user: the issue time, then a hash of both.
type NonceId = (u64, [u8; 16]);

/// The nonces that have been used at this node.
#[derive(Debug)]
pub struct UsedNonces {
    windows: BTreeMap<NonceId, ReplayWindow>,
    windows_max: usize,
    /// Unknown nonces that were issued before this time are rejected.
    floor_ms: u64,
}

/// The counts seen for one nonce: bit `n` stands for `latest - n`.
#[derive(Debug, Clone, Copy, Default)]
struct ReplayWindow {
    latest: u32,
    seen: u64,
}

impl UsedNonces {
    /// Rejects nonces issued before `now_ms`, whose history is unknown. Tracks at most `windows_max` nonces at a time,
    /// but at least one.
    pub fn since(now_ms: u64, windows_max: usize) -> Self {
        Self { windows: BTreeMap::new(), windows_max, floor_ms: now_ms }
    }

    /// Accepts nonce count `nc` from an authenticated user. Returns false if it was used before, or if that is unknown.
    /// Nonces issued before `stale_before_ms` are rejected as stale anyway.
    pub fn accept(&mut self, stale_before_ms: u64, issued_ms: u64, nonce: &str, user: &str, nc: u32) -> bool {
        self.forget_before(stale_before_ms);
        let used = (issued_ms, digest(nonce, user));
        if issued_ms < self.floor_ms && !self.windows.contains_key(&used) {
            return false;
        }
        let fresh = self.windows.entry(used).or_default().accept(nc);
        if self.windows.len() > self.windows_max.max(1)
            && let Some(((oldest_ms, _), _)) = self.windows.pop_first()
        {
            self.floor_ms = self.floor_ms.max(oldest_ms.saturating_add(1));
        }
        fresh
    }

    fn forget_before(&mut self, stale_before_ms: u64) {
        while self.windows.first_key_value().is_some_and(|((issued_ms, _), _)| *issued_ms < stale_before_ms) {
            self.windows.pop_first();
        }
    }

    /// The number of tracked nonces.
    pub fn len(&self) -> usize {
        self.windows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.windows.is_empty()
    }
}

impl ReplayWindow {
    fn accept(&mut self, nc: u32) -> bool {
        if nc > self.latest {
            let ahead = nc - self.latest;
            self.seen = self.seen.checked_shl(ahead).unwrap_or(0) | 1;
            self.latest = nc;
            return true;
        }
        let bit = 1u64.checked_shl(self.latest - nc).filter(|_| nc > 0 && self.latest - nc < WINDOW);
        let Some(bit) = bit.filter(|bit| self.seen & bit == 0) else { return false };
        self.seen |= bit;
        true
    }
}

/// The hash includes the user, so one user cannot consume another's nonce counts.
fn digest(nonce: &str, user: &str) -> [u8; 16] {
    let hash = Sha256::new().chain_update(nonce).chain_update(":").chain_update(user).finalize();
    let mut short = [0; 16];
    short.iter_mut().zip(hash).for_each(|(to, from)| *to = from);
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accept(used: &mut UsedNonces, issued_ms: u64, nonce: &str, nc: u32) -> bool {
        used.accept(0, issued_ms, nonce, "101", nc)
    }

    #[test]
    fn each_nonce_count_is_accepted_once_even_out_of_order() {
        let mut used = UsedNonces::since(0, 9);
        let mut accepts = |nc| accept(&mut used, 5, "a", nc);
        assert_eq!(
            [accepts(1), accepts(1), accepts(3), accepts(2), accepts(2), accepts(3)],
            [true, false, true, true, false, false]
        );
        assert_eq!(
            [accepts(70), accepts(6), accepts(7), accepts(7)],
            [true, false, true, false],
            "a count behind the window is rejected"
        );
        assert_eq!(
            [accepts(0), accepts(u32::MAX), accepts(u32::MAX), accepts(70)],
            [false, true, false, false]
        );
    }

    #[test]
    fn nonce_counts_are_tracked_per_user() {
        let mut used = UsedNonces::since(0, 9);
        assert!(used.accept(0, 5, "a", "101", 1));
        assert!(used.accept(0, 5, "a", "102", 1));
        assert!(!used.accept(0, 5, "a", "101", 1));
    }

    #[test]
    fn nonces_issued_before_startup_are_rejected() {
        let mut used = UsedNonces::since(100, 9);
        assert!(!accept(&mut used, 99, "a", 1));
        assert!(accept(&mut used, 100, "b", 1));
    }

    #[test]
    fn stale_nonces_are_forgotten() {
        let mut used = UsedNonces::since(0, 9);
        assert!(accept(&mut used, 5, "a", 1));
        assert!(used.accept(6, 7, "b", "101", 1));
        assert_eq!(used.len(), 1);
    }

    #[test]
    fn an_evicted_nonce_cannot_be_replayed() {
        let mut used = UsedNonces::since(0, 2);
        assert!(accept(&mut used, 5, "a", 1) && accept(&mut used, 6, "b", 1) && accept(&mut used, 7, "c", 1));
        assert_eq!(used.len(), 2);
        assert!(!accept(&mut used, 5, "a", 1), "forgotten");
        assert!(!accept(&mut used, 5, "d", 1), "as old as the evicted nonce");
        assert!(
            accept(&mut used, 6, "b", 2) && accept(&mut used, 8, "e", 1),
            "a tracked nonce and a newer one are accepted"
        );
    }
}
