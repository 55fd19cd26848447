//! Malformed SIP messages. They are counted, and requests get 400 where a response can be built, so that the phone's
//! developer sees what is wrong. Responses are rate-limited because UDP source addresses can be spoofed.

use bytes::Bytes;
use tandem_sip::message::{ParseError, refuse_malformed};
use tandem_state::Flow;

use super::{Endpoint, Output};
use crate::metric::Count;

/// Responses per second. Further malformed messages are only counted.
const RESPONSES_PER_S: u32 = 50;

/// Counts the responses in the current second.
#[derive(Debug, Default)]
pub(super) struct ResponseLimiter {
    second: u64,
    sent: u32,
}

impl ResponseLimiter {
    fn take(&mut self, now_ms: u64) -> bool {
        let second = now_ms / 1_000;
        if self.second != second {
            *self = ResponseLimiter { second, sent: 0 };
        }
        self.sent = self.sent.saturating_add(1);
        self.sent <= RESPONSES_PER_S
    }
}

impl Endpoint {
    /// Responds statelessly. If the response is lost, the retransmitted request triggers another.
    pub(super) fn reject_malformed(&mut self, now_ms: u64, flow: Flow, bytes: &Bytes, error: ParseError) {
        self.count(Count::of("tandem_sip_malformed_total"));
        let Some(answer) = refuse_malformed(bytes, error, flow.remote, &self.product) else { return };
        match self.malformed_limiter.take(now_ms) {
            true => self.emit(Output::Send { flow, bytes: answer }),
            false => self.count(Count::of("tandem_sip_malformed_unanswered_total")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_to_malformed_requests_are_rate_limited() {
        let mut limiter = ResponseLimiter::default();
        let sent = |limiter: &mut ResponseLimiter, ms| (0..60).filter(|_| limiter.take(ms)).count();
        assert_eq!(sent(&mut limiter, 999), 50);
        assert_eq!(sent(&mut limiter, 1_000), 50);
        assert_eq!(sent(&mut limiter, 1_999), 0);
    }
}
