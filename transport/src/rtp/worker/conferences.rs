//! Mixes conferences whose participants may be on several workers. Each worker sums its own participants' audio and
//! sends the sum to the others: one message per conference and 20 ms frame with audio.

use tandem_media::conference::{Rooms, Said};
use tandem_media::plan::RoomId;
use tandem_media::processor::FRAME_US;

use super::{Control, Live, Worker, WorkerHandle, live};

/// Maximum number of frames mixed at once to catch up. Older ones are skipped.
const LATE_MAX: u64 = 5;

/// The conference state of one worker.
pub(super) struct Mixing {
    worker: usize,
    others: Vec<WorkerHandle>,
    rooms: Rooms,
    /// The time up to which audio has been mixed; `None` if there are no conferences.
    mixed_us: Option<u64>,
}

impl Mixing {
    pub(super) fn of(worker: usize) -> Mixing {
        Mixing { worker, others: Vec::new(), rooms: Rooms::default(), mixed_us: None }
    }

    pub(super) fn meet(&mut self, workers: Vec<WorkerHandle>) {
        self.others =
            (0..).zip(workers).filter(|(number, _)| *number != self.worker).map(|(_, one)| one).collect();
    }

    pub(super) fn hear_of(&mut self, room: &RoomId, worker: usize, said: Said) {
        self.rooms.hear_of(room, worker, said);
    }

    /// The number of frames due. Rounds are never exactly on time, so each frame falls due half a frame before its
    /// round.
    fn due(&mut self, now_us: u64) -> u64 {
        let mixed_us = self.mixed_us.get_or_insert(now_us.saturating_sub(FRAME_US + FRAME_US / 2));
        let due = now_us.saturating_sub(*mixed_us) / FRAME_US;
        *mixed_us += due * FRAME_US;
        due.min(LATE_MAX)
    }
}

impl Worker {
    /// Collects 20 ms from every participant, mixes it, and sends each participant the result.
    pub(super) fn mix_rooms(&mut self, now_us: u64) {
        for _ in 0..self.mixing.due(now_us) {
            for at in 0..self.speaking.len() {
                self.current = self.speaking.get(at).copied();
                let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
                live.into_iter().for_each(|live| live.relay.say(&mut self.mixing.rooms));
            }
            self.current = None;
            let Mixing { worker, others, rooms, .. } = &mut self.mixing;
            if rooms.is_empty() {
                self.mixing.mixed_us = None;
                return;
            }
            rooms.add_up(|room, said| {
                let said = || Control::Said { room: room.clone(), worker: *worker, said: Box::new(*said) };
                others.iter().for_each(|other| other.tell(said()));
            });
            for at in 0..self.speaking.len() {
                self.current = self.speaking.get(at).copied();
                let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
                let Some(live) = live else { continue };
                live.hear(&mut self.hands, now_us, &mut self.mixing.rooms);
            }
            self.mixing.rooms.go_on();
        }
    }
}

impl Live {
    fn hear<I: super::PacketIo>(&mut self, hands: &mut live::Hands<I>, now_us: u64, rooms: &mut Rooms) {
        while let Some((forward, len)) = self.relay.hear(now_us, rooms, &mut hands.out) {
            self.send_spoken(hands, forward, len);
        }
    }
}
