//! DTMF detection: RFC 4733 events if the remote party sends them, otherwise in-band tones.

use std::collections::VecDeque;

use super::inband_dtmf::Tones;
use super::{Event, Heard, HeardKind, Node};
use crate::plan::{EndId, NodePlan};

/// Event codes 0 to 15 (RFC 4733 section 3.2).
const DIGITS: [char; 16] = ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9', '*', '#', 'A', 'B', 'C', 'D'];

/// The digit in a `telephone-event` payload.
pub(crate) fn named(payload: &[u8]) -> Option<char> {
    let code = payload.first().copied().map(usize::from);
    code.and_then(|code| DIGITS.get(code)).copied().filter(|_| payload.len() >= 4)
}

/// Detects the DTMF digits of one end.
#[derive(Debug)]
pub(super) struct Digits {
    of: EndId,
    /// The timestamp of the last event. All packets of one event share a timestamp.
    last: Option<u32>,
    /// In-band detection stops once the party sends events, because some phones send both.
    sends_events: bool,
    tones: Tones,
}

impl Digits {
    pub(super) fn new(of: EndId) -> Self {
        Digits { of, last: None, sends_events: false, tones: Tones::default() }
    }
}

impl Node for Digits {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        *plan == NodePlan::Digits { of: self.of }
    }

    fn hear(&mut self, heard: Heard<'_>, events: &mut VecDeque<Event>) {
        if heard.end != self.of {
            return;
        }
        match heard.kind {
            HeardKind::TelephoneEvent => {
                if let Some(digit) = named(heard.payload).filter(|_| self.last != Some(heard.time)) {
                    (self.last, self.sends_events) = (Some(heard.time), true);
                    events.push_back(Event::Digit(self.of, digit));
                }
            }
            HeardKind::Sound if !self.sends_events => {
                let pressed = heard.samples.iter().filter_map(|sample| self.tones.hear(*sample));
                events.extend(pressed.map(|digit| Event::Digit(self.of, digit)));
            }
            HeardKind::Sound | HeardKind::Other => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_counts_once_however_often_it_is_sent() {
        let (mut digits, mut events) = (Digits::new(EndId(0)), VecDeque::new());
        let mut send = |time, payload: &[u8]| {
            let kind = HeardKind::TelephoneEvent;
            digits.hear(Heard { end: EndId(0), time, payload, samples: &[], kind }, &mut events);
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
