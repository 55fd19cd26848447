//! Conference mixing. Each [participant](crate::plan::ProcessorPlan::Participant) hears all the others, across
//! sessions.
//!
//! The media worker that owns the sessions also owns the mixers, and runs three steps every 20 ms: participants
//! contribute their audio ([`Relay::feed_conferences`](crate::Relay::feed_conferences)), the mixers
//! [add](ConferenceMixers::mix) the audio from other workers, and participants receive the result
//! ([`Relay::poll_conference_packet`](crate::Relay::poll_conference_packet)). Silent participants all receive the same
//! mix, which is encoded once per codec.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::codec::{CODED_MAX, Coding, Encoder};
use crate::plan::RoomId;
use crate::processor::FRAME;

/// Maximum number of queued frames from another worker. A longer queue would add permanent delay.
const WAITING_MAX: usize = 4;

/// The summed audio of a conference for 20 ms.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Said {
    /// Audio for all participants.
    pub open: [i32; FRAME],
    /// Audio only for participants who hear whispers.
    pub aside: [i32; FRAME],
}

/// The conference mixers of one media worker.
#[derive(Debug, Default)]
pub struct Rooms(BTreeMap<RoomId, Room>);

/// The mixer of one conference on one worker.
#[derive(Debug, Default)]
pub(crate) struct Room {
    said: Said,
    is_said: bool,
    /// Frames from other workers that have not been mixed yet, by worker.
    others: Vec<(usize, VecDeque<Said>)>,
    chime: Option<Chime>,
    /// Recorded names of joining participants, each with its playback position.
    names: VecDeque<(Arc<[i16]>, usize)>,
    /// Number of participants on this worker in the current frame.
    seats: usize,
    /// Number of participants with join and leave chimes, in the current and in the previous frame.
    chiming: [usize; 2],
    /// The mix for silent participants, one entry per codec.
    common: Vec<Common>,
}

/// The mix that silent participants share, encoded in one codec.
#[derive(Debug)]
struct Common {
    coding: Coding,
    encoder: Encoder,
    octets: [u8; CODED_MAX],
    /// Length of the current frame, once it has been encoded.
    len: Option<usize>,
}

impl Default for Said {
    fn default() -> Self {
        Said { open: [0; FRAME], aside: [0; FRAME] }
    }
}

impl Said {
    fn add(&mut self, other: &Said) {
        self.open.iter_mut().zip(&other.open).for_each(|(sum, sample)| *sum = sum.saturating_add(*sample));
        self.aside.iter_mut().zip(&other.aside).for_each(|(sum, sample)| *sum = sum.saturating_add(*sample));
    }
}

impl Rooms {
    /// Whether this worker has no conferences.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Call after all local participants have contributed. Passes each local sum to `publish` for the other workers,
    /// then adds the frames received from them.
    pub fn add_up(&mut self, mut tell: impl FnMut(&RoomId, &Said)) {
        self.0.retain(|_, room| room.seats > 0 || room.chiming != [0, 0]);
        for (id, room) in &mut self.0 {
            room.ring();
            room.call_names();
            if room.is_said {
                tell(id, &room.said);
            }
            for (_, frames) in &mut room.others {
                frames.pop_front().iter().for_each(|said| room.said.add(said));
            }
        }
    }

    /// Resets the mixers for the next frame. Call after all participants have received the current one.
    pub fn go_on(&mut self) {
        for room in self.0.values_mut() {
            (room.said, room.is_said) = (Said::default(), false);
            (room.seats, room.chiming) = (0, [0, room.chiming[0]]);
            room.common.iter_mut().for_each(|common| common.len = None);
        }
    }

    /// Queues a frame from another worker, if this worker has participants in that conference.
    pub fn hear_of(&mut self, id: &RoomId, owner: usize, said: Said) {
        let Some(room) = self.0.get_mut(id) else { return };
        if !room.others.iter().any(|(known, _)| *known == owner) {
            room.others.push((owner, VecDeque::with_capacity(WAITING_MAX + 1)));
        }
        if let Some((_, frames)) = room.others.iter_mut().find(|(known, _)| *known == owner) {
            frames.push_back(said);
            let too_many = frames.len().saturating_sub(WAITING_MAX);
            frames.drain(..too_many);
        }
    }

    /// Returns the mixer of a conference, creating it if necessary.
    pub(crate) fn enter(&mut self, id: &RoomId) -> &mut Room {
        self.0.entry(id.clone()).or_default()
    }

    pub(crate) fn room(&mut self, id: &RoomId) -> Option<&mut Room> {
        self.0.get_mut(id)
    }
}

impl Room {
    /// Counts one participant and adds its audio, if any. With `chimes`, its joining and leaving trigger a chime.
    pub(crate) fn take(&mut self, said: Option<&[i16; FRAME]>, is_aside: bool, chimes: bool) {
        self.seats += 1;
        self.chiming[0] += usize::from(chimes);
        if let Some(said) = said {
            let sum = if is_aside { &mut self.said.aside } else { &mut self.said.open };
            sum.iter_mut().zip(said).for_each(|(sum, sample)| *sum += i32::from(*sample));
            self.is_said = true;
        }
    }

    /// Queues the recorded name of a joining participant. Names play one after another.
    pub(crate) fn announce(&mut self, name: Arc<[i16]>) {
        self.names.push_back((name, 0));
    }

    /// Plays the next recorded name once the chime has finished.
    fn call_names(&mut self) {
        let Some((name, at)) = self.names.front_mut().filter(|_| self.chime.is_none()) else { return };
        let rest = name.get(*at..).unwrap_or_default();
        self.said.open.iter_mut().zip(rest).for_each(|(sum, sample)| *sum += i32::from(*sample));
        self.is_said = true;
        *at += FRAME;
        if *at >= name.len() {
            self.names.pop_front();
        }
    }

    /// Plays a chime when a participant has joined or left.
    fn ring(&mut self) {
        let [now, before] = self.chiming;
        if now != before {
            self.chime = Some(Chime { rises: now > before, at: 0 });
        }
        if let Some(chime) = &mut self.chime {
            self.said.open.iter_mut().for_each(|sum| *sum += i32::from(chime.next()));
            self.is_said = true;
            if chime.is_over() {
                self.chime = None;
            }
        }
    }

    /// The mix minus a participant's own audio.
    pub(crate) fn without(&self, own: &[i16; FRAME], hears_asides: bool) -> [i16; FRAME] {
        let mut heard = self.all(hears_asides);
        let said = self.said.open.iter().zip(&self.said.aside).zip(own);
        heard.iter_mut().zip(said).for_each(|(heard, ((open, aside), own))| {
            let aside = if hears_asides { *aside } else { 0 };
            *heard = clamped(open.saturating_add(aside).saturating_sub(i32::from(*own)));
        });
        heard
    }

    /// The full mix, as a silent participant hears it.
    pub(crate) fn all(&self, hears_asides: bool) -> [i16; FRAME] {
        let mut heard = self.said.open.map(clamped);
        if hears_asides {
            let both = self.said.open.iter().zip(&self.said.aside);
            heard
                .iter_mut()
                .zip(both)
                .for_each(|(heard, (open, aside))| *heard = clamped(open.saturating_add(*aside)));
        }
        heard
    }

    /// The full mix without whispers, encoded at most once per frame and codec.
    pub(crate) fn coded(&mut self, coding: Coding) -> &[u8] {
        if !self.common.iter().any(|common| common.coding == coding) {
            let (encoder, octets) = (Encoder::new(coding), [0; CODED_MAX]);
            self.common.push(Common { coding, encoder, octets, len: None });
        }
        let heard = self.all(false);
        let common = self.common.iter_mut().find(|common| common.coding == coding);
        common.map_or(&[], |Common { encoder, octets, len, .. }| {
            let len = *len.get_or_insert_with(|| encoder.encode(&heard, octets));
            octets.get(..len).unwrap_or_default()
        })
    }
}

fn clamped(sample: i32) -> i16 {
    i16::try_from(sample.clamp(i16::MIN.into(), i16::MAX.into())).unwrap_or_default()
}

/// Two notes: rising for a join, falling for a leave.
#[derive(Debug)]
struct Chime {
    rises: bool,
    /// Index of the next sample.
    at: u32,
}

/// Length of each note in samples.
const NOTE: u32 = 960;

impl Chime {
    fn next(&mut self) -> i16 {
        let hertz = if self.rises == (self.at >= NOTE) { 880.0 } else { 587.0 };
        let turn = f64::from(self.at) / 8_000.0 * hertz * std::f64::consts::TAU;
        let fades = 1.0 - f64::from(self.at % NOTE) / f64::from(NOTE);
        self.at += 1;
        #[expect(clippy::cast_possible_truncation, reason = "the amplitude is at most 3,000")]
        let sample = (turn.sin() * 3_000.0 * fades) as i16;
        sample
    }

    fn is_over(&self) -> bool {
        self.at >= 2 * NOTE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hall() -> RoomId {
        RoomId("hall".into())
    }

    #[test]
    fn everybody_hears_the_others_and_a_whisper_reaches_whom_it_is_for() {
        let mut rooms = Rooms::default();
        let room = rooms.enter(&hall());
        room.take(Some(&[100; FRAME]), false, false);
        room.take(Some(&[20; FRAME]), false, false);
        room.take(Some(&[3; FRAME]), true, false);
        rooms.add_up(|_, _| {});
        let room = rooms.room(&hall()).unwrap();
        assert_eq!(room.without(&[100; FRAME], false)[0], 20);
        assert_eq!(room.without(&[20; FRAME], true)[0], 103);
        assert_eq!((room.all(false)[0], room.all(true)[0]), (120, 123));
        rooms.go_on();
        assert_eq!(rooms.room(&hall()).unwrap().all(true)[0], 0);
    }

    #[test]
    fn who_is_loud_together_is_no_louder_than_can_be() {
        let mut rooms = Rooms::default();
        (0..2).for_each(|_| rooms.enter(&hall()).take(Some(&[i16::MAX; FRAME]), false, false));
        assert_eq!(rooms.enter(&hall()).all(false)[0], i16::MAX);
    }

    #[test]
    fn what_others_hold_is_heard_frame_by_frame_and_never_late() {
        let mut rooms = Rooms::default();
        let said = |sample| Said { open: [sample; FRAME], ..Said::default() };
        rooms.hear_of(&hall(), 1, said(9));
        let mut heard = |before: &mut dyn FnMut(&mut Rooms)| {
            rooms.enter(&hall()).take(None, false, true);
            before(&mut rooms);
            rooms.add_up(|_, _| {});
            let heard = rooms.room(&hall()).unwrap().all(false)[0];
            rooms.go_on();
            heard
        };
        // The first frames contain the join chime.
        let chime: Vec<i16> = (0..12).map(|_| heard(&mut |_| {})).collect();
        assert!(chime.iter().any(|sample| *sample != 0));
        assert_eq!(heard(&mut |_| {}), 0, "a frame that arrived before the first join is dropped");
        let mut six = |rooms: &mut Rooms| (1..=6).for_each(|sample| rooms.hear_of(&hall(), 1, said(sample)));
        let first = heard(&mut six);
        let next: Vec<i16> = (0..4).map(|_| heard(&mut |_| {})).collect();
        assert_eq!((first, next), (3, vec![4, 5, 6, 0]));
    }

    #[test]
    fn names_follow_the_chime_one_after_the_other() {
        let mut rooms = Rooms::default();
        let mut heard = |names: &[i16]| {
            let room = rooms.enter(&hall());
            room.take(None, false, true);
            names.iter().for_each(|sample| room.announce(vec![*sample; FRAME].into()));
            rooms.add_up(|_, _| {});
            let heard = rooms.room(&hall()).unwrap().all(false)[7];
            rooms.go_on();
            heard
        };
        heard(&[7, 9]);
        (0..11).for_each(|_| assert_ne!(heard(&[]), 7));
        // The first name starts in the last frame of the chime.
        assert_eq!([heard(&[]), heard(&[])], [9, 0]);
    }

    #[test]
    fn who_comes_and_goes_is_heard_and_an_empty_room_is_forgotten() {
        let mut rooms = Rooms::default();
        let mut frame = |seats: usize| {
            (0..seats).for_each(|_| rooms.enter(&hall()).take(None, false, true));
            let mut is_told = false;
            rooms.add_up(|_, _| is_told = true);
            rooms.go_on();
            (is_told, rooms.is_empty())
        };
        assert_eq!(frame(1), (true, false));
        assert!((0..11).all(|_| frame(1) == (true, false)));
        assert_eq!(frame(1), (false, false));
        assert_eq!(frame(2), (true, false));
        assert_eq!([frame(0), frame(0)], [(true, false), (false, true)]);
    }
}
