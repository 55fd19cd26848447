//! The names of scheduled backups, and their order: `TIME-gGENERATIONpPOSITION-CLUSTER.tandem`.
//!
//! A clock can be wrong, so the time orders only different clusters, and the names that have no position.

use std::collections::BTreeMap;

use super::legacy;
use crate::{ClusterId, State};

pub const BACKUP_SUFFIX: &str = ".tandem";

/// The name of a backup that begins at this state.
pub fn backup_name(state: &State, cluster: ClusterId, generation: u64) -> String {
    let time = state.time.rfc3339().replace(':', "-");
    match legacy::orders_backups_by_time(state) {
        true => format!("{time}-{cluster}{BACKUP_SUFFIX}"),
        false => format!("{time}-g{generation}p{}-{cluster}{BACKUP_SUFFIX}", state.position),
    }
}

/// The cluster's ID in a backup's name.
pub fn cluster_of(name: &str) -> &str {
    name.trim_end_matches(BACKUP_SUFFIX).rsplit('-').next().unwrap_or_default()
}

/// The generation and the log position. A cluster has made the backups without them first.
pub(super) fn position_of(name: &str) -> Option<(u64, u64)> {
    let (generation, position) = name.rsplit('-').nth(1)?.strip_prefix('g')?.split_once('p')?;
    Some((generation.parse().ok()?, position.parse().ok()?))
}

/// Sorts names, oldest first. Each cluster's stay together, at the time of its last one.
pub fn sort_backups(names: &mut [String]) {
    names.sort_by(|one, other| (position_of(one), one).cmp(&(position_of(other), other)));
    let last: BTreeMap<_, _> = names.iter().map(|name| (cluster_of(name).to_owned(), name.clone())).collect();
    names.sort_by_key(|name| last.get(cluster_of(name)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_orders_a_clusters_backups_whatever_its_clock_said() {
        let made = [
            "2028-01-04T09-00-00Z-aa.tandem",
            "2028-01-04T10-00-00Z-g1p99-aa.tandem",
            "2027-01-04T10-05-00Z-g1p100-aa.tandem",
            "2027-01-04T10-04-00Z-g2p98-aa.tandem",
            "2027-01-04T10-00-00Z-g1p7-0b.tandem",
            "2027-01-05T10-00-00Z-g1p8-0b.tandem",
        ];
        let mut names = made.map(str::to_owned);
        names.reverse();
        sort_backups(&mut names);
        assert_eq!(names, made);
    }
}
