//! What clients were told of the balance is one history: there is an order of all top-ups and looks, in which each lies between
//! its question and its answer, and each look sees the balance of its place. The order of the changes is the ledger's; so every
//! look needs a place in it, not before anything that was told earlier, and not after anything that was asked for later. Each
//! takes the first that fits, because that leaves most to those after it.

use super::Judgement;
use crate::history::{Booking, History};
use crate::workload::micros;
use serde_json::Value;

pub(super) fn judge(history: &History) -> Judgement {
    let mut judgement = Judgement::default();
    let Some(end) = history.end.first() else { return judgement };
    let text = |entry: &Value, key: &str| {
        entry.get(key).and_then(Value::as_str).map(str::to_owned).unwrap_or_default()
    };
    let entries: Vec<(String, Option<i64>)> = end
        .ledger
        .iter()
        .rev()
        .map(|entry| (text(entry, "reason"), micros(&text(entry, "balance"))))
        .collect();
    let mut told: Vec<&Booking> = history.bookings.iter().filter(|booking| booking.told.is_some()).collect();
    told.sort_by_key(|booking| booking.told);
    // When each was asked and told, and its place in the ledger.
    let mut placed: Vec<(u64, u64, usize)> = Vec::new();
    for booking in &told {
        let Some((told_ms, balance)) = booking.told else { continue };
        let earliest = placed.iter().filter(|(_, told, _)| *told < booking.asked_ms);
        let earliest = earliest.map(|(.., place)| *place).max().unwrap_or(0);
        let fits = |(place, (reason, after)): (usize, &(String, Option<i64>))| {
            let is_it = booking.reason.is_empty() || *reason == booking.reason;
            (is_it && *after == Some(balance) && place >= earliest).then_some(place)
        };
        match entries.iter().enumerate().find_map(fits) {
            Some(place) => placed.push((booking.asked_ms, told_ms, place)),
            None => judgement.broken.push(format!("{} has no place in the ledger", said(history, booking))),
        }
    }
    for booking in history.bookings.iter().filter(|booking| !booking.reason.is_empty()) {
        let count = entries.iter().filter(|(reason, _)| *reason == booking.reason).count();
        if count > 1 {
            judgement.broken.push(format!("{} is there {count} times", said(history, booking)));
        }
    }
    // A look that sees a change which nobody had asked for yet.
    for booking in history.bookings.iter().filter(|booking| !booking.reason.is_empty()) {
        let Some(own) = entries.iter().position(|(reason, _)| *reason == booking.reason) else { continue };
        if placed.iter().any(|(_, told, place)| *told < booking.asked_ms && *place >= own) {
            judgement.broken.push(format!("{} was seen before it was asked for", said(history, booking)));
        }
    }
    judgement.looked_at = told.len();
    let open = history.bookings.len() - told.len();
    judgement.figures = format!("{} top-ups and looks, {open} without an answer", history.bookings.len());
    judgement
}

fn said(history: &History, booking: &Booking) -> String {
    let what = if booking.reason.is_empty() { "a look at the balance" } else { &booking.reason };
    let told = booking.told.map_or_else(String::new, |(at_ms, balance)| {
        format!(", told {balance} millionths at {}", history.time(at_ms))
    });
    format!("{what}, asked at {}{told}", history.time(booking.asked_ms))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn broken(change: impl FnOnce(&mut History)) -> String {
        fixture::broken(judge, change)
    }

    #[test]
    fn a_top_up_that_is_lost_or_counts_twice_is_found() {
        let lost = broken(|history| history.end[0].ledger[1]["reason"] = "another".into());
        assert!(lost.contains("client 0, round 0, asked at 1.000 s, told 1010001 millionths"), "{lost}");
        let twice = broken(|history| history.end[0].ledger[0]["reason"] = "client 0, round 0".into());
        assert!(twice.contains("is there 2 times"), "{twice}");
    }

    #[test]
    fn a_look_that_misses_what_was_told_before_is_found() {
        let stale = broken(|history| history.bookings[1].told = Some((2_200, 1_000_000)));
        assert!(stale.starts_with("a look at the balance"), "{stale}");
    }

    #[test]
    fn a_look_at_what_was_not_yet_asked_for_is_found() {
        let early = broken(|history| {
            history.bookings[1].asked_ms = 500;
            history.bookings[1].told = Some((1_500, 1_010_001));
        });
        assert!(early.contains("was seen before it was asked for"), "{early}");
    }
}
