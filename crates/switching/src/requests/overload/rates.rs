//! The call rates that overload control keeps.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::IpAddr;

const SECOND_MS: u64 = 1_000;
/// A source that sends more INVITEs in one second is busy. A call that is challenged takes two.
const BUSY_INVITES: u32 = 50;
/// The number of sources that are counted in one second. A busy source is almost certainly among the first.
const SOURCES_MAX: usize = 1_024;

/// Up to `CALLS` calls in any second.
#[derive(Debug, Default)]
pub(super) struct Allowance<const CALLS: usize> {
    taken_at_ms: VecDeque<u64>,
}

impl<const CALLS: usize> Allowance<CALLS> {
    pub(super) fn take(&mut self, now_ms: u64) {
        if self.taken_at_ms.len() == CALLS {
            self.taken_at_ms.pop_front();
        }
        self.taken_at_ms.push_back(now_ms);
    }

    pub(super) fn is_used_up(&self, now_ms: u64) -> bool {
        let is_recent = |at_ms: &u64| now_ms.saturating_sub(*at_ms) < SECOND_MS;
        self.taken_at_ms.len() == CALLS && self.taken_at_ms.front().is_some_and(is_recent)
    }
}

/// The source addresses that are busy in this second, or were in the one before.
#[derive(Debug, Default)]
pub(super) struct SourceRates {
    second: u64,
    invites: BTreeMap<IpAddr, u32>,
    busy_before: BTreeSet<IpAddr>,
}

impl SourceRates {
    pub(super) fn count(&mut self, now_ms: u64, source: IpAddr) {
        let second = now_ms / SECOND_MS;
        if second > self.second {
            let is_next = second == self.second + 1;
            let counted = std::mem::take(&mut self.invites).into_iter();
            let busy = counted.filter(|(_, invites)| is_next && *invites > BUSY_INVITES);
            self.busy_before = busy.map(|(source, _)| source).collect();
            self.second = second;
        }
        if self.invites.len() < SOURCES_MAX || self.invites.contains_key(&source) {
            *self.invites.entry(source).or_default() += 1;
        }
    }

    pub(super) fn is_busy(&self, source: IpAddr) -> bool {
        self.busy_before.contains(&source)
            || self.invites.get(&source).is_some_and(|invites| *invites > BUSY_INVITES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1));

    #[test]
    fn a_source_stays_busy_until_it_has_been_quiet_for_a_whole_second() {
        for (later_ms, expected) in [(1_999, true), (2_999, true), (3_000, false)] {
            let mut rates = SourceRates::default();
            (0..50).for_each(|_| rates.count(1_000, SOURCE));
            assert!(!rates.is_busy(SOURCE));
            rates.count(1_000, SOURCE);
            rates.count(later_ms, SOURCE);
            assert_eq!(rates.is_busy(SOURCE), expected, "at {later_ms}");
        }
    }

    #[test]
    fn many_sources_take_bounded_memory_and_do_not_hide_a_busy_one() {
        let mut rates = SourceRates::default();
        for n in 0..5_000_u32 {
            rates.count(0, std::net::Ipv4Addr::from(0xc612_0000 + n).into());
            if n % 80 == 0 {
                rates.count(0, SOURCE);
            }
        }
        assert_eq!((rates.invites.len(), rates.is_busy(SOURCE)), (SOURCES_MAX, true));
    }
}
