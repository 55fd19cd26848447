//! Callers' recorded names, in memory.
//!
//! A conference announces a name once, when the participant enters the mix. That can be on another node than the one
//! that recorded it, because the call moves to the mixing node or its node fails. The other nodes therefore get a copy.
//! It expires soon, so that a later takeover does not announce everybody again.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use tandem_media::track::Track;

/// How long a copy is kept. It covers the move to the mixing node, or a takeover.
const COPY_LIFETIME: Duration = Duration::from_secs(10);
/// The most copies. A name has up to three seconds, which is 72 KB.
const COPIES_MAX: usize = 500;

/// The names by their recording IDs in media plans.
#[derive(Default)]
pub(crate) struct CallerNames {
    /// The pieces of the names that this node records, while their calls are here.
    own: HashMap<u128, Vec<Track>>,
    /// The names that other nodes have recorded, each with its time of arrival.
    copies: HashMap<u128, (Track, Instant)>,
}

impl CallerNames {
    pub(crate) fn begin(&mut self, recording: u128) {
        self.own.insert(recording, Vec::new());
    }

    pub(crate) fn forget(&mut self, recording: u128) {
        self.own.remove(&recording);
    }

    /// Appends a piece, and returns the name so far. `None` if the recording is not a name.
    pub(crate) fn append(&mut self, recording: u128, piece: &Track) -> Option<Track> {
        let pieces = self.own.get_mut(&recording)?;
        pieces.push(piece.clone());
        Some(Track::join(pieces))
    }

    /// Stores or replaces the copy of another node's recording. If there is no room, the oldest copy goes.
    pub(crate) fn put_copy(&mut self, recording: u128, name: Track, now: Instant) {
        self.copies.insert(recording, (name, now));
        if self.copies.len() > COPIES_MAX
            && let Some(oldest) = self.copies.iter().min_by_key(|(_, (_, at))| *at).map(|(id, _)| *id)
        {
            self.copies.remove(&oldest);
        }
    }

    pub(crate) fn expire(&mut self, now: Instant) {
        self.copies.retain(|_, (_, at)| now.duration_since(*at) < COPY_LIFETIME);
    }

    /// The name, or an empty track if this node does not have it.
    pub(crate) fn get(&self, recording: u128) -> Track {
        let copy = || self.copies.get(&recording).map(|(name, _)| name.clone());
        self.own.get(&recording).map(|pieces| Track::join(pieces)).or_else(copy).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_node_has_the_whole_name_for_a_short_time() {
        let (mut owner, mut other, now) = (CallerNames::default(), CallerNames::default(), Instant::now());
        assert_eq!(owner.append(7, &Track::narrowband(vec![1])), None);
        owner.begin(7);
        for octet in [1, 2] {
            other.put_copy(7, owner.append(7, &Track::narrowband(vec![octet])).unwrap(), now);
        }
        other.expire(now + COPY_LIFETIME / 2);
        assert_eq!([owner.get(7).narrow, other.get(7).narrow], [[1, 2], [1, 2]]);
        other.expire(now + COPY_LIFETIME);
        assert_eq!(other.get(7), Track::default());
    }

    #[test]
    fn the_oldest_copy_makes_room() {
        let (mut names, now) = (CallerNames::default(), Instant::now());
        for id in 0..=u64::try_from(COPIES_MAX).unwrap() {
            names.put_copy(id.into(), Track::narrowband(vec![1]), now + Duration::from_millis(id));
        }
        assert_eq!([0, 1].map(|id| names.get(id).narrow.len()), [0, 1]);
    }
}
