//! DTMF detection: RFC 4733 events if the remote party sends them, otherwise in-band tones.

use std::collections::VecDeque;

use super::inband_dtmf::ToneDetector;
use super::{DecodedPacket, Event, PayloadKind, Processor};
use crate::plan::{EndId, ProcessorPlan};

/// Event codes 0 to 15 (RFC 4733 section 3.2).
const DIGITS: [char; 16] = ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9', '*', '#', 'A', 'B', 'C', 'D'];

/// The digit in a `telephone-event` payload.
pub(crate) fn event_digit(payload: &[u8]) -> Option<char> {
    let code = payload.first().copied().map(usize::from);
    code.and_then(|code| DIGITS.get(code)).copied().filter(|_| payload.len() >= 4)
}

/// The event code of a digit.
pub(crate) fn event_code(digit: char) -> Option<u8> {
    u8::try_from(DIGITS.iter().position(|known| *known == digit)?).ok()
}

/// Detects the DTMF digits of one end.
#[derive(Debug)]
pub(super) struct DtmfDetector {
    of: EndId,
    /// The timestamp of the last event. All packets of one event share a timestamp.
    last: Option<u32>,
    /// In-band detection stops once the party sends events, because some phones send both.
    sends_events: bool,
    tones: ToneDetector,
}

impl DtmfDetector {
    pub(super) fn new(of: EndId) -> Self {
        DtmfDetector { of, last: None, sends_events: false, tones: ToneDetector::default() }
    }
}

impl Processor for DtmfDetector {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        *plan == ProcessorPlan::DtmfDetector { of: self.of }
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, events: &mut VecDeque<Event>) {
        if packet.end != self.of {
            return;
        }
        match packet.kind {
            PayloadKind::TelephoneEvent => {
                if let Some(digit) = event_digit(packet.payload).filter(|_| self.last != Some(packet.time)) {
                    (self.last, self.sends_events) = (Some(packet.time), true);
                    events.push_back(Event::Digit(self.of, digit));
                }
            }
            PayloadKind::Audio if !self.sends_events => {
                let detected = packet.samples.iter().filter_map(|sample| self.tones.push(*sample));
                events.extend(detected.map(|digit| Event::Digit(self.of, digit)));
            }
            PayloadKind::Audio | PayloadKind::Other => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retransmitted_dtmf_event_is_reported_once() {
        let (mut detector, mut events) = (DtmfDetector::new(EndId(0)), VecDeque::new());
        let mut send = |time, payload: &[u8]| {
            let kind = PayloadKind::TelephoneEvent;
            detector.on_packet(
                DecodedPacket {
                    end: EndId(0),
                    time,
                    payload,
                    samples: &[],
                    wide: &[],
                    kind,
                    comfort_noise: None,
                },
                &mut events,
            );
        };
        send(160, &[1, 10, 0, 160]);
        send(160, &[1, 10, 1, 64]);
        send(160, &[1, 0x8a, 1, 64]);
        send(900, &[1, 0x8a, 1, 64]);
        send(2_000, &[11, 10, 0, 160]);
        send(3_000, &[16, 10, 0, 160]);
        send(4_000, &[1]);
        assert_eq!(events, ['1', '1', '#'].map(|digit| Event::Digit(EndId(0), digit)));
    }
}
