//! Mixes conferences whose participants may be on several workers. Each worker sums its own participants' audio and
//! sends the sum to the others: one message per conference and 20 ms frame with audio.

use tandem_media::conference::{ConferenceMixers, MixedFrame};
use tandem_media::plan::ConferenceId;
use tandem_media::processor::FRAME_US;

use super::{Control, Worker, WorkerHandle, WorkerSession, live};

/// Maximum number of frames mixed at once to catch up. Older ones are skipped.
const LATE_MAX: u64 = 5;

/// The conference state of one worker.
pub(super) struct Mixing {
    worker: usize,
    others: Vec<WorkerHandle>,
    mixers: ConferenceMixers,
    /// The time up to which audio has been mixed; `None` if there are no conferences.
    mixed_us: Option<u64>,
}

impl Mixing {
    pub(super) fn new(worker: usize) -> Mixing {
        Mixing { worker, others: Vec::new(), mixers: ConferenceMixers::default(), mixed_us: None }
    }

    pub(super) fn set_peers(&mut self, workers: Vec<WorkerHandle>) {
        self.others =
            (0..).zip(workers).filter(|(number, _)| *number != self.worker).map(|(_, one)| one).collect();
    }

    pub(super) fn receive_remote(&mut self, conference: &ConferenceId, worker: usize, audio: MixedFrame) {
        self.mixers.receive_remote(conference, worker, audio);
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
    pub(super) fn mix_conferences(&mut self, now_us: u64) {
        for _ in 0..self.mixing.due(now_us) {
            for at in 0..self.clocked.len() {
                self.current = self.clocked.get(at).copied();
                let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
                live.into_iter().for_each(|live| live.relay.feed_conferences(&mut self.mixing.mixers));
            }
            self.current = None;
            let Mixing { worker, others, mixers, .. } = &mut self.mixing;
            if mixers.is_empty() {
                self.mixing.mixed_us = None;
                return;
            }
            mixers.mix(|conference, audio| {
                let control = || Control::ConferenceAudio {
                    conference: conference.clone(),
                    worker: *worker,
                    audio: Box::new(*audio),
                };
                others.iter().for_each(|other| other.send(control()));
            });
            for at in 0..self.clocked.len() {
                self.current = self.clocked.get(at).copied();
                let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
                let Some(live) = live else { continue };
                live.send_conference_audio(&mut self.resources, now_us, &mut self.mixing.mixers);
                self.flush();
            }
            self.mixing.mixers.next_frame();
        }
    }
}

impl WorkerSession {
    fn send_conference_audio(
        &mut self,
        resources: &mut live::WorkerResources,
        now_us: u64,
        mixers: &mut ConferenceMixers,
    ) {
        while let Some((forward, len)) = self.relay.poll_conference_packet(now_us, mixers, &mut resources.out)
        {
            self.send_output(resources, forward, len);
        }
    }
}
