//! Holds the packets of sessions that transcode G.722 for a moment, so that their frames can be coded in step
//! (decision 0053).
//!
//! The owner of many such relays [pushes](Collector::push) all their datagrams here, decrypted. When the collector is
//! [due](Collector::due_us), and before anything else touches one of these relays, it performs every
//! [step](Collector::next_step). Each relay then sends what it would have sent without the collector, in the same order
//! for each party.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::ops::Range;

use super::Relay;
use crate::codec::{Coding, G722Batch};
use crate::packet;
use crate::plan::EndId;

/// With fewer sessions that [transcode G.722](Relay::transcodes_g722), too few frames would meet to be worth a delay.
pub const SESSIONS_MIN: usize = 16;
/// The longest wait for more frames. In this time, 70 calls fill a batch.
const HOLD_US: u64 = 2_000;
/// The most datagrams that are held.
const HELD_MAX: usize = 32;

/// Where and when a datagram has arrived.
#[derive(Debug, Clone, Copy)]
pub struct Arrival<T> {
    /// The owner's number for the session.
    pub session: usize,
    /// The end that has received it.
    pub end: EndId,
    /// The time of arrival.
    pub at_us: u64,
    /// The other data that the owner needs to handle it.
    pub via: T,
}

/// The action that the owner must take for the session of an [`Arrival`].
#[derive(Debug)]
pub enum Step<'a> {
    /// Handle the datagram at its time of arrival, RTP with [`Relay::handle_rtp_with`]. Do not poll for packets.
    Receive(&'a mut [u8], &'a G722Batch),
    /// Call [`Relay::queue_frames`].
    Queue(&'a mut G722Batch),
    /// Call [`Relay::poll_packet_with`] with this time until it returns `None`.
    Send(u64, &'a G722Batch),
}

#[derive(Debug)]
enum Task {
    Receive(Range<usize>),
    /// Sends the frames of an end's earlier packet, which its next one must not overtake.
    SendEarlier,
    Queue,
    Send,
}

/// The held datagrams of one thread's sessions. The memory is reused.
#[derive(Debug)]
pub struct Collector<T> {
    arrivals: Vec<Arrival<T>>,
    octets: Vec<u8>,
    /// Each with the index of its arrival.
    tasks: VecDeque<(Task, usize)>,
    batch: G722Batch,
    /// The held packets whose audio will be encoded as G.722.
    to_encode: usize,
    due_us: Option<u64>,
    is_releasing: bool,
}

impl<T> Default for Collector<T> {
    fn default() -> Self {
        Collector {
            arrivals: Vec::with_capacity(HELD_MAX),
            octets: Vec::with_capacity(HELD_MAX * 256),
            tasks: VecDeque::with_capacity(4 * HELD_MAX),
            batch: G722Batch::with_capacity(),
            to_encode: 0,
            due_us: None,
            is_releasing: false,
        }
    }
}

impl<T: Copy> Collector<T> {
    /// Holds a datagram for `relay`. Check [`Collector::due_us`] after each, because it may have filled the batch.
    pub fn push(&mut self, relay: &Relay, arrival: Arrival<T>, datagram: &[u8]) {
        let (index, start) = (self.arrivals.len(), self.octets.len());
        if self.arrivals.iter().any(|held| (held.session, held.end) == (arrival.session, arrival.end)) {
            self.tasks.push_back((Task::SendEarlier, index));
        } else {
            relay.queue_payload(arrival.end, datagram, &mut self.batch);
            self.to_encode += usize::from(relay.encodes_g722_from(arrival.end));
        }
        self.arrivals.push(arrival);
        self.octets.extend_from_slice(datagram);
        self.tasks.push_back((Task::Receive(start..self.octets.len()), index));
        let is_full = self.batch.is_decoding_full()
            || self.to_encode >= G722Batch::FRAMES
            || self.arrivals.len() >= HELD_MAX;
        // A wait would count as part of the round-trip time of an RTCP report.
        let hold_us = if is_full || packet::is_rtcp(datagram) { 0 } else { HOLD_US };
        self.due_us = Some(self.due_us.unwrap_or(u64::MAX).min(arrival.at_us + hold_us));
    }

    /// When the steps must be performed, or `None` if nothing is held.
    pub fn due_us(&self) -> Option<u64> {
        self.due_us
    }

    /// The next step. Call until it returns `None`, and push nothing before that.
    pub fn next_step(&mut self, now_us: u64) -> Option<(Arrival<T>, Step<'_>)> {
        self.due_us?;
        if !std::mem::replace(&mut self.is_releasing, true) {
            self.tasks.extend((0..self.arrivals.len()).map(|index| (Task::Queue, index)));
            self.tasks.extend((0..self.arrivals.len()).map(|index| (Task::Send, index)));
            self.batch.decode();
        }
        let Some((task, index)) = self.tasks.pop_front() else {
            self.discard();
            return None;
        };
        let arrival = *self.arrivals.get(index)?;
        let step = match task {
            Task::Receive(range) => Step::Receive(self.octets.get_mut(range)?, &self.batch),
            Task::SendEarlier => Step::Send(arrival.at_us, &self.batch),
            Task::Queue => Step::Queue(&mut self.batch),
            Task::Send => {
                self.batch.encode();
                Step::Send(now_us, &self.batch)
            }
        };
        Some((arrival, step))
    }

    /// Drops all datagrams, and returns their number.
    pub fn discard(&mut self) -> usize {
        self.octets.clear();
        self.tasks.clear();
        self.batch.clear();
        (self.to_encode, self.due_us, self.is_releasing) = (0, None, false);
        self.arrivals.drain(..).count()
    }
}

impl Relay {
    /// Whether the plan has a transcoder from or to G.722, which gains from a [`Collector`].
    pub fn transcodes_g722(&self) -> bool {
        self.transcoders().flatten().any(|end| self.sends_g722(end))
    }

    /// Queues the frame that each transcoder from this end has ready for a G.722 party.
    pub fn queue_frames(&self, from: EndId, batch: &mut G722Batch) {
        for processor in &self.processors {
            if let Some([_, to]) = processor.transcodes().filter(|[source, _]| *source == from)
                && let Some((_, encoder)) = self.end(to).and_then(|end| end.encoder.as_ref())
                && encoder.is_g722()
                && let Some(frame) = processor.peek_frame()
            {
                batch.queue_frame(encoder, frame);
            }
        }
    }

    fn queue_payload(&self, end: EndId, datagram: &[u8], batch: &mut G722Batch) {
        if let Some((number, decoder)) = self.end(end).and_then(|end| end.decoder.as_ref())
            && packet::read(datagram).is_some_and(|header| header.payload_type == *number)
        {
            batch.queue_payload(decoder, packet::payload(datagram));
        }
    }

    fn encodes_g722_from(&self, end: EndId) -> bool {
        self.transcoders().any(|[from, to]| from == end && self.sends_g722(to))
    }

    fn sends_g722(&self, end: EndId) -> bool {
        matches!(self.end(end).and_then(|end| end.payloads.send_codec()), Some((_, Coding::G722)))
    }

    fn transcoders(&self) -> impl Iterator<Item = [EndId; 2]> {
        self.processors.iter().filter_map(|processor| processor.transcodes())
    }
}
