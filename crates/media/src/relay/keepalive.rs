//! RTP keep-alives after a takeover (RFC 6263).
//!
//! PJSIP and others send RTP to the source of the last packet that they received. If that was a late packet from the
//! call's previous owner, both parties send there, and a relay that only forwards never sends anything to correct them.

use super::end::End;
use super::{Forward, Relay};
use crate::band::Pcm;
use crate::codec::Coding;
use crate::packet::Header;
use crate::plan::{EndId, MediaKind, PayloadType};
use crate::processor::Event;

/// Idle time in both directions before a burst, and the time until the next one.
const IDLE_US: u64 = 60_000;
const REPEAT_US: u64 = 200_000;
/// Both, once the previous owner has stopped relaying. Longer, because the parties may be suppressing silence.
const SETTLED_IDLE_US: u64 = 500_000;
/// Packets in a burst. PJSIP turns to a source with another SSRC after ten in a row. Only the last has a payload, so a
/// burst does not fill a jitter buffer.
const BURST: u16 = 12;
/// How long after the takeover the previous owner is expected to be sending.
const SETTLING_US: u64 = 5_000_000;
/// A party that sends nothing for this long while the call settles is reported.
const UNHEARD_US: u64 = 2_500_000;
/// The pseudo-end that identifies keep-alives as the source of an outgoing stream.
const SOURCE: EndId = EndId(u32::MAX - 2);

/// The keep-alive state of one end.
#[derive(Debug)]
pub(super) struct Keepalive {
    payload: PayloadType,
    since_us: u64,
    /// When the last burst began, and how many of its packets have been sent.
    burst: Option<(u64, u16)>,
    is_reported: bool,
}

impl Keepalive {
    /// The state under a new plan. The timers go on from the first plan that asked for keep-alives.
    pub(super) fn planned(before: Option<Self>, now_us: u64, payload: Option<&PayloadType>) -> Option<Self> {
        let payload = payload?.clone();
        Some(match before {
            Some(before) => Keepalive { payload, ..before },
            None => Keepalive { payload, since_us: now_us, burst: None, is_reported: false },
        })
    }
}

impl Relay {
    /// The party is being offered a new port. It is reported again if it sends no RTP to that one either.
    pub fn await_rtp_again(&mut self, now_us: u64, end: EndId) {
        let Some(end) = self.end_mut(end).filter(|end| end.last_rtp_us.is_none()) else { return };
        end.keepalive.iter_mut().for_each(|state| (state.since_us, state.is_reported) = (now_us, false));
    }

    /// Whether the party's RTP has come from another address than its SDP names.
    pub fn is_behind_nat(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| end.latch.is_translated())
    }

    /// Whether [`Relay::poll_packet`] would begin a burst of keep-alives.
    pub fn is_keepalive_due(&self, now_us: u64) -> bool {
        let mut ends = self.ends.iter().filter(|end| end.carries == MediaKind::Audio);
        ends.any(|end| end.keepalive.as_ref().is_some_and(|keepalive| end.is_burst_due(now_us, keepalive)))
    }

    /// The next keep-alive that is due, written into `out`, with its length.
    pub(super) fn keep_alive(&mut self, now_us: u64, out: &mut [u8]) -> Option<(Forward, usize)> {
        for (id, end) in (0..).map(EndId).zip(&mut self.ends) {
            if end.has_become_unheard(now_us) {
                self.events.push_back(Event::Unheard(id));
            }
            if let Some((to, len)) = end.keep_alive(now_us, out) {
                return Some((Forward { end: id, to }, len));
            }
        }
        None
    }
}

impl End {
    /// Time since the party's last RTP packet, and whether the call is still settling.
    fn silence(&self, now_us: u64, keepalive: &Keepalive) -> (u64, bool) {
        let silent_us = now_us.saturating_sub(self.last_rtp_us.unwrap_or(0).max(keepalive.since_us));
        let is_awaited = self.last_rtp_us.is_none() && self.may_send();
        (silent_us, is_awaited || now_us.saturating_sub(keepalive.since_us) < SETTLING_US)
    }

    /// True once, and once more after each [`Relay::await_rtp_again`].
    fn has_become_unheard(&mut self, now_us: u64) -> bool {
        let Some(keepalive) = self.keepalive.as_ref().filter(|state| !state.is_reported) else {
            return false;
        };
        let (silent_us, is_settling) = self.silence(now_us, keepalive);
        let is_unheard = self.may_send() && is_settling && silent_us >= UNHEARD_US;
        self.keepalive.iter_mut().for_each(|state| state.is_reported = is_unheard);
        is_unheard
    }

    fn is_burst_due(&self, now_us: u64, keepalive: &Keepalive) -> bool {
        let (silent_us, is_settling) = self.silence(now_us, keepalive);
        let (idle_us, repeat_us) =
            if is_settling { (IDLE_US, REPEAT_US) } else { (SETTLED_IDLE_US, SETTLED_IDLE_US) };
        let is_past =
            |at_us: Option<u64>, span_us| at_us.is_none_or(|at_us| now_us.saturating_sub(at_us) >= span_us);
        silent_us >= idle_us
            && is_past(self.outgoing.sent_us(), idle_us)
            && is_past(keepalive.burst.map(|(at_us, _)| at_us), repeat_us)
    }

    fn keep_alive(&mut self, now_us: u64, out: &mut [u8]) -> Option<(std::net::SocketAddr, usize)> {
        let keepalive = self.keepalive.as_ref().filter(|_| self.carries == MediaKind::Audio)?;
        let (began_us, sent) = match keepalive.burst {
            Some((began_us, sent)) if sent < BURST => (began_us, sent),
            _ if self.is_burst_due(now_us, keepalive) => (now_us, 0),
            _ => return None,
        };
        let PayloadType { number, codec, .. } = &keepalive.payload;
        let (number, clock_rate, coding) = (*number, codec.clock_rate, Coding::of(codec));
        self.keepalive.iter_mut().for_each(|state| state.burst = Some((began_us, sent + 1)));
        if sent == 0 {
            // Each burst is a talk spurt of its own, so its timestamp follows the clock.
            self.outgoing.source_restarted();
        }
        let header = Header { marker: false, payload_type: number, sequence: sent, timestamp: 0, ssrc: 0 };
        // For a codec that the switch cannot encode, the last payload is empty too.
        let coding = coding.filter(|_| sent + 1 == BURST);
        self.write_packet(now_us, SOURCE, (header, clock_rate), out, |end, payload| {
            Some(
                coding
                    .map_or(0, |coding| end.encode((number, coding), &Pcm::silence(coding.band()), payload)),
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use super::*;
    use crate::packet::{self, HEADER_LEN};
    use crate::plan::{EndPlan, MediaPlan};
    use crate::stream::StreamSeed;

    const ENDS: [EndId; 2] = [EndId(0), EndId(1)];

    fn phone(end: EndId) -> SocketAddr {
        SocketAddr::from(([192, 0, 2, 1], 4_000 + u16::try_from(end.0).unwrap()))
    }

    fn relay(keepalive: Option<PayloadType>) -> Relay {
        let mut relay = Relay::new(7);
        let [a, b] = ENDS.map(|end| {
            relay.add_end(StreamSeed { ssrc: end.0, sequence: 1_000, timestamp: 0 });
            EndPlan { keepalive: keepalive.clone(), ..EndPlan::symmetric(end, Some(phone(end))) }
        });
        relay.apply(0, &MediaPlan::bridge(a, b));
        relay
    }

    fn pcma() -> Option<PayloadType> {
        Some(PayloadType::new(8, "PCMA", 8_000))
    }

    /// Runs the relay through these milliseconds while the `talking` ends send. Returns the keep-alives.
    fn run(relay: &mut Relay, ms: std::ops::Range<u32>, talking: &[EndId]) -> Vec<(EndId, Vec<u8>)> {
        let (mut sent, mut out) = (Vec::new(), [0; 512]);
        for now_ms in ms.step_by(20) {
            let now_us = u64::from(now_ms) * 1_000;
            let sequence = u16::try_from(now_ms / 20).unwrap();
            let header = Header { marker: false, payload_type: 8, sequence, timestamp: now_ms * 8, ssrc: 5 };
            for end in talking {
                let mut bytes = packet::tests::packet(header);
                let mut fan_out = relay.handle_rtp(now_us, *end, phone(*end), &bytes);
                while fan_out.as_mut().and_then(|fan_out| relay.forward(fan_out, &mut bytes)).is_some() {}
            }
            while let Some((forward, len)) = relay.poll_packet(now_us, &mut out) {
                assert_eq!(forward.to, phone(forward.end));
                sent.push((forward.end, out[..len].to_vec()));
            }
        }
        sent
    }

    /// The end of each burst.
    fn bursts(sent: &[(EndId, Vec<u8>)]) -> Vec<EndId> {
        assert_eq!(sent.len() % usize::from(BURST), 0);
        sent.iter().step_by(BURST.into()).map(|(end, _)| *end).collect()
    }

    #[test]
    fn both_parties_are_sent_silence_until_one_sends_rtp() {
        let mut relay = relay(pcma());
        let sent = run(&mut relay, 0..300, &[]);
        assert_eq!(bursts(&sent), ENDS.repeat(2));
        assert!(sent[..11].iter().all(|(_, packet)| packet.len() == HEADER_LEN));
        assert_eq!(sent[11].1[HEADER_LEN..], [0xd5; 160], "20 ms of A-law silence");
        let [first, last, next] = [0, 11, 24].map(|at| packet::read(&sent[at].1).unwrap());
        assert_eq!((last.sequence - first.sequence, last.timestamp), (11, first.timestamp));
        assert_eq!((next.sequence - last.sequence, next.timestamp - last.timestamp), (1, 1_600));
        assert_eq!(run(&mut relay, 300..1_000, &ENDS[..1]), [], "the other party gets the relayed audio");
    }

    #[test]
    fn parties_that_go_back_to_the_previous_owner_are_sent_silence_again() {
        let mut relay = relay(pcma());
        assert_eq!(run(&mut relay, 0..2_000, &ENDS), []);
        assert_eq!(bursts(&run(&mut relay, 2_000..2_060, &[])), ENDS);
        assert_eq!(run(&mut relay, 2_060..60_000, &ENDS), []);
        assert_eq!(run(&mut relay, 60_000..60_400, &[]), [], "a pause in a settled call");
        assert_eq!(bursts(&run(&mut relay, 60_400..60_600, &[])), ENDS);
    }

    #[test]
    fn a_party_that_stays_silent_is_reported_once() {
        let mut relay = relay(pcma());
        run(&mut relay, 0..2_500, &ENDS[..1]);
        assert_eq!(relay.poll_event(), None);
        run(&mut relay, 2_500..9_000, &ENDS[..1]);
        assert_eq!([relay.poll_event(), relay.poll_event()], [Some(Event::Unheard(ENDS[1])), None]);
    }

    #[test]
    fn only_a_party_that_was_never_heard_is_reported_again_after_a_new_offer() {
        let mut relay = relay(pcma());
        run(&mut relay, 0..100, &ENDS[..1]);
        run(&mut relay, 100..3_000, &[]);
        assert_eq!(std::iter::from_fn(|| relay.poll_event()).count(), 2);
        ENDS.into_iter().for_each(|end| relay.await_rtp_again(3_000_000, end));
        run(&mut relay, 3_000..5_500, &[]);
        assert_eq!(relay.poll_event(), None);
        run(&mut relay, 5_500..20_000, &[]);
        assert_eq!([relay.poll_event(), relay.poll_event()], [Some(Event::Unheard(ENDS[1])), None]);
    }

    #[test]
    fn a_codec_that_the_switch_cannot_encode_gets_an_empty_packet() {
        let sent = run(&mut relay(Some(PayloadType::new(18, "G729", 8_000))), 0..80, &[]);
        assert_eq!((sent[11].1.len(), packet::read(&sent[11].1).unwrap().payload_type), (HEADER_LEN, 18));
    }

    #[test]
    fn a_call_that_never_changed_its_owner_gets_none() {
        let mut relay = relay(None);
        assert!(!relay.needs_clock());
        assert_eq!(run(&mut relay, 0..5_000, &[]), []);
    }
}
