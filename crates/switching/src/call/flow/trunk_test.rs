//! The call flow of a trunk test's two calls. Each only sends its tone and carries out orders; the node that conducts
//! the test observes the results.

use tandem_callflow::{Event, Hold, Span};
use tandem_media::plan::{EndId, ProcessorPlan};
use tandem_sip::sdp::Direction;
use tandem_state::{Cause, TenantId};

use super::position::FlowPosition;
use crate::call::signalling::session_timer::MIN_SE_S;
use crate::call::{Call, Phase};
use crate::machine::Now;

/// The step ID is the side.
pub(super) const TRUNK_TEST: &str = "(trunk test)";
/// A call ends after this long if its test has been lost.
const LENGTH: Span = Span::seconds(110);
/// Neither tone is part of a DTMF digit or a fax signal.
const CALLING_HZ: u16 = 500;
const ANSWERED_HZ: u16 = 1_000;

/// The part that a call has in a trunk test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TestSide {
    Calling,
    Ringing,
    Answered,
}

/// An order to a call of a trunk test. Any other call ignores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestInput {
    Answer,
    Dtmf(String),
    Hold(bool),
    /// Asks the carrier for the shortest session interval.
    ShortenSession,
    HangUp,
}

impl TestSide {
    const ALL: [TestSide; 3] = [TestSide::Calling, TestSide::Ringing, TestSide::Answered];

    fn step(self) -> &'static str {
        match self {
            TestSide::Calling => "calling",
            TestSide::Ringing => "ringing",
            TestSide::Answered => "answered",
        }
    }

    pub(super) fn of_step(step: &str) -> Option<TestSide> {
        TestSide::ALL.into_iter().find(|side| side.step() == step)
    }

    pub(super) fn tone(self, to: EndId) -> ProcessorPlan {
        let (sends_hz, expects_hz) =
            if self == TestSide::Calling { (CALLING_HZ, ANSWERED_HZ) } else { (ANSWERED_HZ, CALLING_HZ) };
        ProcessorPlan::TestTone { to, sends_hz, expects_hz }
    }
}

impl FlowPosition {
    pub(crate) fn trunk_test(side: TestSide) -> Option<FlowPosition> {
        FlowPosition::built_in(TRUNK_TEST, side.step(), Hold { length: LENGTH, ..Hold::default() }.into())
    }

    pub(super) fn test_side(&self) -> Option<TestSide> {
        TestSide::of_step(self.progress.step()).filter(|_| self.name() == TRUNK_TEST)
    }
}

impl TestInput {
    pub(in crate::call) fn carry_out(self, call: &mut Call, now: Now) {
        if self == TestInput::HangUp && call.legs.info.tenant == TenantId::PROVIDER {
            let cause = if call.legs.is_answered() { Cause::NormalClearing } else { Cause::Cancelled };
            return call.finish(now, cause);
        }
        let Some(side) = call.flow.position().and_then(FlowPosition::test_side) else { return };
        let Call { legs, offers, flow, .. } = call;
        let id = legs.caller.id;
        match self {
            TestInput::Answer
                if side == TestSide::Ringing && matches!(legs.phase, Phase::Dialling { .. }) =>
            {
                FlowPosition::trunk_test(TestSide::Answered)
                    .into_iter()
                    .for_each(|next| flow.restart_at(next));
                return call.run_step(now, Event::Started);
            }
            _ if !legs.is_in_flow() => return,
            TestInput::Answer | TestInput::HangUp => {}
            TestInput::Dtmf(digits) => legs.send_dtmf(id, &digits),
            TestInput::Hold(is_on) => {
                legs.caller.set_local_direction(if is_on {
                    Direction::SendOnly
                } else {
                    Direction::SendRecv
                });
                legs.caller.refresh.schedule_optional(now.steady_ms);
            }
            TestInput::ShortenSession => {
                legs.caller.session.ask_for(now, MIN_SE_S);
                legs.caller.refresh.schedule_optional(now.steady_ms);
            }
        }
        offers.send_due_refreshes(legs, now);
    }
}
