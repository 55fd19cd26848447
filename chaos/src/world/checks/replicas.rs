//! Replicas are equal: each entry gives the same outcomes, events and records, and each position has the same hash.

use tandem_state::Applied;

use super::CheckResult;
use crate::world::history::History;
use crate::world::replica::Replica;

/// The number of positions between hash comparisons.
const HASH_EVERY: u64 = 32;

pub(super) fn same_as_the_first(history: &mut History, replica: &Replica, applied: Applied) -> CheckResult {
    let position = replica.state.position;
    let at = usize::try_from(position.saturating_sub(1)).unwrap_or(usize::MAX);
    match history.applied.get(at) {
        Some(first) if *first == applied => {}
        Some(_) => return Err(format!("position {position} has different results on two replicas")),
        None if at == history.applied.len() => history.applied.push(applied),
        None => return Err(format!("position {position} is applied before its predecessor")),
    }
    if !position.is_multiple_of(HASH_EVERY) {
        return Ok(());
    }
    let hash = replica.state.hash();
    if *history.hashes.entry(position).or_insert(hash) != hash {
        return Err(format!("position {position} has different hashes on two replicas"));
    }
    Ok(())
}

pub(super) fn equal_at_the_end(history: &History, replicas: &[&Replica]) -> CheckResult {
    let Some(first) = replicas.first() else { return Ok(()) };
    for replica in replicas {
        if replica.state.position != u64::try_from(history.log.len()).unwrap_or(u64::MAX) {
            return Err(format!("a replica stopped at position {}", replica.state.position));
        }
        if replica.state != first.state || replica.state.hash() != first.state.hash() {
            return Err("two replicas differ at the end".to_owned());
        }
    }
    Ok(())
}
