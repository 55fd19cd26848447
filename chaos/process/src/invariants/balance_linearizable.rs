//! Top-ups and reads of the balance are linearizable. The ledger gives the order of the changes, so every operation
//! needs a ledger position with the balance that it returned. That position must not precede an operation that
//! completed before it started, nor follow one that started after it completed. Each operation takes the first position
//! that fits, which leaves the most choice to later ones.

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
    // Each operation's request time, response time and ledger position.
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
            None => judgement.broken.push(format!("{} fits no ledger position", said(history, booking))),
        }
    }
    for booking in history.bookings.iter().filter(|booking| !booking.reason.is_empty()) {
        let count = entries.iter().filter(|(reason, _)| *reason == booking.reason).count();
        if count > 1 {
            judgement.broken.push(format!("{} is in the ledger {count} times", said(history, booking)));
        }
    }
    // Detect reads that saw a top-up before it was requested.
    for booking in history.bookings.iter().filter(|booking| !booking.reason.is_empty()) {
        let Some(own) = entries.iter().position(|(reason, _)| *reason == booking.reason) else { continue };
        if placed.iter().any(|(_, told, place)| *told < booking.asked_ms && *place >= own) {
            judgement.broken.push(format!("{} was visible before its request", said(history, booking)));
        }
    }
    judgement.looked_at = told.len();
    let open = history.bookings.len() - told.len();
    judgement.figures = format!("{} top-ups and reads, {open} unanswered", history.bookings.len());
    judgement
}

fn said(history: &History, booking: &Booking) -> String {
    let what = if booking.reason.is_empty() { "a read of the balance" } else { &booking.reason };
    let told = booking.told.map_or_else(String::new, |(at_ms, balance)| {
        format!(", returned {balance} millionths at {}", history.time(at_ms))
    });
    format!("{what}, requested at {}{told}", history.time(booking.asked_ms))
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
        assert!(
            lost.contains("client 0, round 0, requested at 1.000 s, returned 1010001 millionths"),
            "{lost}"
        );
        let twice = broken(|history| history.end[0].ledger[0]["reason"] = "client 0, round 0".into());
        assert!(twice.contains("is in the ledger 2 times"), "{twice}");
    }

    #[test]
    fn a_look_that_misses_what_was_told_before_is_found() {
        let stale = broken(|history| history.bookings[1].told = Some((2_200, 1_000_000)));
        assert!(stale.starts_with("a read of the balance"), "{stale}");
    }

    #[test]
    fn a_look_at_what_was_not_yet_asked_for_is_found() {
        let early = broken(|history| {
            history.bookings[1].asked_ms = 500;
            history.bookings[1].told = Some((1_500, 1_010_001));
        });
        assert!(early.contains("was visible before its request"), "{early}");
    }
}
