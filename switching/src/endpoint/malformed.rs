//! Malformed SIP messages. They are counted, and requests get 400 where a response can be built, so that the phone's
//! developer sees what is wrong. Responses are rate-limited because UDP source addresses can be spoofed.

use bytes::Bytes;
use tandem_sip::message::{ParseError, refuse_malformed};
use tandem_state::Flow;

use super::{Endpoint, Output};
use crate::metric::Count;

/// Responses per second. Further malformed messages are only counted.
const ANSWERS_PER_S: u32 = 50;

/// Counts the responses in the current second.
#[derive(Debug, Default)]
pub(super) struct Answers {
    second: u64,
    given: u32,
}

impl Answers {
    fn take(&mut self, now_ms: u64) -> bool {
        let second = now_ms / 1_000;
        if self.second != second {
            *self = Answers { second, given: 0 };
        }
        self.given = self.given.saturating_add(1);
        self.given <= ANSWERS_PER_S
    }
}

impl Endpoint {
    /// Responds statelessly. If the response is lost, the retransmitted request triggers another.
    pub(super) fn refuse_unreadable(&mut self, now_ms: u64, flow: Flow, bytes: &Bytes, error: ParseError) {
        self.count(Count::of("tandem_sip_malformed_total"));
        let Some(answer) = refuse_malformed(bytes, error, flow.remote, &self.product) else { return };
        match self.unreadable.take(now_ms) {
            true => self.put(Output::Send { flow, bytes: answer }),
            false => self.count(Count::of("tandem_sip_malformed_unanswered_total")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn so_many_answers_are_given_in_a_second_and_no_more() {
        let mut answers = Answers::default();
        let given = |answers: &mut Answers, ms| (0..60).filter(|_| answers.take(ms)).count();
        assert_eq!(given(&mut answers, 999), 50);
        assert_eq!(given(&mut answers, 1_000), 50);
        assert_eq!(given(&mut answers, 1_999), 0);
    }
}
