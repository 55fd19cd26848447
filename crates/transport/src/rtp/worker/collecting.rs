//! Runs the [`Collector`] of a worker that transcodes G.722 for many sessions.
//!
//! It is emptied before every round and every command. So a held packet meets the plan under which it arrived, and its
//! slot cannot pass to another session.

use std::net::SocketAddr;

use tandem_media::relay::collector::{Collector, Step};

use super::{Socket, Worker};

/// The held datagrams, each with its socket and its source.
pub(super) type Held = Collector<(Socket, SocketAddr)>;

impl Worker {
    pub(super) fn release_held_if_due(&mut self, now_us: u64) {
        if self.held.due_us().is_some_and(|due_us| now_us >= due_us) {
            self.release_held();
        }
    }

    /// Relays and sends the held datagrams. After a session's panic, a further call goes on with the next step.
    pub(super) fn release_held(&mut self) {
        self.current = None;
        while let Some((arrival, step)) = self.held.next_step(self.stall.awake_us()) {
            let Some(live) = self.slots.get_mut(arrival.session).and_then(Option::as_mut) else { continue };
            self.current = Some(arrival.session);
            match step {
                Step::Receive(packet, batch) => {
                    live.handle_plain(&mut self.resources, arrival.at_us, arrival.via, packet, batch);
                }
                Step::Queue(batch) => live.relay.queue_frames(arrival.end, batch),
                Step::Send(now_us, batch) => {
                    live.send_generated(&mut self.resources, now_us, batch);
                    self.context.forward_events(live);
                }
            }
            self.current = None;
        }
        self.flush();
    }
}
