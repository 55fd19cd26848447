//! The cache of moved files. It is in memory, so that deleted audio stays on no disk.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::FileHash;
use tokio::time::Instant;

const BYTES_MAX: usize = 256 * 1024 * 1024;
const FILES_MAX: usize = 1_000;
/// A file leaves the cache when it has not been read for this long.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// Each file with the time of its last use.
#[derive(Default)]
pub(super) struct Cache(BTreeMap<FileHash, (Arc<Vec<u8>>, Instant)>);

impl Cache {
    pub(super) fn get(&mut self, hash: FileHash, now: Instant) -> Option<Arc<Vec<u8>>> {
        let (bytes, used) = self.0.get_mut(&hash)?;
        *used = now;
        Some(Arc::clone(bytes))
    }

    /// Makes room by removing the least recently used files.
    pub(super) fn insert(&mut self, hash: FileHash, bytes: Arc<Vec<u8>>, now: Instant) {
        self.0.insert(hash, (bytes, now));
        while self.0.len() > FILES_MAX
            || self.0.values().map(|(bytes, _)| bytes.len()).sum::<usize>() > BYTES_MAX
        {
            let oldest = self.0.iter().min_by_key(|(_, (_, used))| *used).map(|(hash, _)| *hash);
            self.0.remove(&oldest.unwrap_or(hash));
        }
    }

    /// Removes an idle file. Returns the time of the next check while the file stays.
    pub(super) fn expire(&mut self, hash: FileHash, now: Instant) -> Option<Instant> {
        let until = self.0.get(&hash)?.1 + IDLE_TIME;
        if until > now {
            return Some(until);
        }
        self.0.remove(&hash);
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_file_makes_room_and_an_idle_one_expires() {
        let (mut cache, start, third) = (Cache::default(), Instant::now(), Arc::new(vec![0; BYTES_MAX / 3]));
        let (file, at) = (|n| FileHash([n; 32]), |s| start + Duration::from_secs(s));
        (0..3).for_each(|n| cache.insert(file(n), Arc::clone(&third), at(n.into())));
        assert!(cache.get(file(0), at(3)).is_some());
        cache.insert(file(3), third, at(4));
        assert_eq!(cache.0.keys().copied().collect::<Vec<_>>(), [0, 2, 3].map(file));
        assert_eq!([0, 2].map(|n| cache.expire(file(n), at(62))), [Some(at(63)), None]);
        assert!(cache.get(file(2), at(62)).is_none());
    }
}
