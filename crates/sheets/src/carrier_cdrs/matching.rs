//! Pairs a carrier's calls with Tandem's. After sorting, each call costs a bounded amount of work.

use super::{BilledCall, OwnCall};

/// How far the carrier's time may be from a call's start or answer. It covers times that are cut to the minute.
const SKEW_MS: u64 = 60_000;
/// How long before a carrier's time its call can have started: the skew, and the longest ring time.
pub const MARGIN_MS: u64 = SKEW_MS + 600_000;
/// The most calls to one number that are considered on each side of a carrier's time.
const NEIGHBOURS_MAX: usize = 256;

/// The pairs that are known so far.
struct Pairs<'a> {
    billed: &'a [BilledCall],
    own: &'a [OwnCall],
    /// For each billed call, the index of Tandem's call.
    partners: Vec<Option<usize>>,
    is_taken: Vec<bool>,
}

/// For each billed call, the index of its own call. No call is in two pairs. Both lists are sorted by number and time.
pub(super) fn pair(billed: &[BilledCall], own: &[OwnCall]) -> Vec<Option<usize>> {
    let mut pairs =
        Pairs { billed, own, partners: vec![None; billed.len()], is_taken: vec![false; own.len()] };
    pairs.by_call_id();
    // Calls that agree go first, so that a call which only the carrier has cannot take the partner of another.
    let fits: [fn(u64, u32) -> bool; 3] =
        [|time_ms, seconds| time_ms <= 2_000 && seconds <= 1, |_, seconds| seconds <= 1, |_, _| true];
    for fit in fits {
        pairs.by_time(fit, |call| Some(*call));
        pairs.by_time(fit, BilledCall::repeated);
    }
    pairs.partners
}

impl Pairs<'_> {
    fn by_call_id(&mut self) {
        let mut keys: Vec<_> =
            self.own.iter().enumerate().filter_map(|(at, call)| Some((call.call_id?, at))).collect();
        keys.sort_unstable();
        for (billed, partner) in self.billed.iter().zip(&mut self.partners) {
            let found = billed.call_id.and_then(|id| keys.binary_search_by_key(&id, |(key, _)| *key).ok());
            *partner = found.and_then(|at| keys.get(at)).and_then(|(_, at)| take(&mut self.is_taken, *at));
        }
    }

    /// Gives each billed call the closest free call to its number, of those whose distances in time and length `fit`.
    /// `reading` gives a call the time that is tried.
    fn by_time(&mut self, fit: fn(u64, u32) -> bool, reading: fn(&BilledCall) -> Option<BilledCall>) {
        let is_free = |is_taken: &[bool], at: usize| is_taken.get(at) == Some(&false);
        let free: Vec<(usize, &OwnCall)> =
            self.own.iter().enumerate().filter(|(at, _)| is_free(&self.is_taken, *at)).collect();
        let mut next = 0;
        for (billed, partner) in self.billed.iter().zip(&mut self.partners).filter(|(_, one)| one.is_none()) {
            let Some(billed) = &reading(billed) else { continue };
            while free.get(next).is_some_and(|(_, call)| (call.to, call.start) < (billed.to, billed.time)) {
                next += 1;
            }
            let is_near = |(_, call): &&(usize, &OwnCall)| {
                call.to == billed.to && call.start.0.abs_diff(billed.time.0) <= MARGIN_MS
            };
            let (before, after) = free.split_at(next);
            let before = before.iter().rev().take(NEIGHBOURS_MAX).take_while(is_near);
            let near = before.chain(after.iter().take(NEIGHBOURS_MAX).take_while(is_near));
            let scored = near.filter(|(at, _)| is_free(&self.is_taken, *at)).filter_map(|(at, call)| {
                let (time_ms, seconds) = distances(billed, call);
                let is_fit = time_ms <= SKEW_MS && fit(time_ms, seconds);
                is_fit.then_some((time_ms + u64::from(seconds) * 1_000, *at))
            });
            let best = scored.min();
            *partner = best.and_then(|(_, at)| take(&mut self.is_taken, at));
        }
    }
}

/// Marks a call as paired, unless it already is.
fn take(is_taken: &mut [bool], at: usize) -> Option<usize> {
    (!std::mem::replace(is_taken.get_mut(at)?, true)).then_some(at)
}

/// A carrier gives the start or the answer, and the talk time or the charged time.
fn distances(billed: &BilledCall, own: &OwnCall) -> (u64, u32) {
    let time_ms = own.start.0.abs_diff(billed.time.0).min(own.answer.0.abs_diff(billed.time.0));
    (time_ms, own.talk_s.abs_diff(billed.seconds).min(own.charged_s.abs_diff(billed.seconds)))
}
