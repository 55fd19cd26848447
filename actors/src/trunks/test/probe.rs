//! A node's part in trunk tests: it places and controls their calls, takes the calls that come back, and notes what it
//! sees for the conductor.
//!
//! A call to the DID is the test's if it shows a number that the test has sent. A carrier may change or withhold that,
//! so while the conductor is in doubt, any other call waits a moment. It is the test's only if it is cancelled with the
//! test's own call.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tandem_encoding::Record;
use tandem_state::config::Trunk;
use tandem_state::trunks::test_runs::LadderMessage;
use tandem_state::{CallId, CarrierRate, ClusterTime, Flow, NodeId, TenantId};
use tandem_switching::Call;
use tandem_switching::call::{Input, TestInput};
use tandem_switching::features::trunk_test::{self, TestCall};

use crate::calls::{Calls, scheduled};
use crate::sip::trace::masked;

/// A watch ends this long after its conductor's last request.
const WATCH_TIME: Duration = Duration::from_secs(10);
const SIGHTINGS_MAX: usize = 2_000;
/// The longest time for which a call in doubt waits.
pub(crate) const DOUBT_TIME: Duration = Duration::from_millis(2_500);
/// The last digits by which a number is recognised in any format.
const SIGNIFICANT_DIGITS: usize = 7;

/// A conductor's request. The DID identifies the run, because it has only one at a time.
#[derive(Debug, Clone, Record)]
pub(crate) struct ProbeRequest {
    #[n(1)]
    pub(super) did: String,
    #[n(2)]
    pub(super) action: Action,
}

#[derive(Debug, Clone, Record)]
pub(super) enum Action {
    /// Forgets an earlier run, and begins to watch.
    #[n(1)]
    Watch,
    #[n(2)]
    Expect(#[n(1)] Expected),
    /// The conductor is about to cancel its call.
    #[n(3)]
    ExpectCancel,
    #[n(4)]
    Dial(#[n(1)] Box<Dial>),
    #[n(5)]
    Order(#[n(1)] CallId, #[n(2)] Order),
    /// Asks for the sightings from this index on.
    #[n(6)]
    Observe(#[n(1)] u32),
}

/// The calls that are about to come back.
#[derive(Debug, Clone, Default, Record)]
pub(super) struct Expected {
    /// The numbers that they may show. Empty if none is expected.
    #[n(1)]
    pub(super) callers: Vec<String>,
    #[n(2)]
    pub(super) is_in_doubt: bool,
}

#[derive(Debug, Clone, Record)]
pub(super) struct Dial {
    #[n(1)]
    pub(super) trunk: Trunk,
    #[n(2)]
    pub(super) to: String,
    #[n(3)]
    pub(super) is_private: bool,
    #[n(4)]
    pub(super) forwarded: Option<String>,
}

#[derive(Debug, Clone, Record)]
pub(super) enum Order {
    #[n(1)]
    Answer,
    #[n(2)]
    Dtmf(#[n(1)] String),
    #[n(3)]
    Hold(#[n(1)] bool),
    #[n(4)]
    ShortenSession,
    #[n(5)]
    Move(#[n(1)] NodeId),
    #[n(6)]
    HangUp,
}

/// One of a test's two calls.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct Side {
    #[n(1)]
    pub(super) call: CallId,
    #[n(2)]
    pub(super) node: NodeId,
    #[n(3)]
    pub(super) sip_call_id: String,
    #[n(4)]
    pub(super) rate: Option<CarrierRate>,
    /// The caller, as a tenant would see it.
    #[n(5)]
    pub(super) caller: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum Sighting {
    #[n(1)]
    Sip(#[n(1)] LadderMessage),
    #[n(2)]
    Dialled(#[n(1)] Side),
    /// A call that is known to be the test's has come back.
    #[n(3)]
    Arrived(#[n(1)] Side),
    /// A call that may be the test's waits.
    #[n(4)]
    InDoubt,
    #[n(5)]
    Digit(#[n(1)] CallId, #[n(2)] String),
    /// The other side's tone has begun or ended.
    #[n(6)]
    Tone(#[n(1)] CallId, #[n(2)] bool, #[n(3)] ClusterTime),
}

/// An endpoint's decision on a call to a DID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Test,
    InDoubt,
    Real,
}

struct Watch {
    until: Instant,
    expected: Expected,
    expects_cancel: bool,
    /// The Call-IDs of the calls that have come back, or may have.
    call_ids: Vec<String>,
    sightings: Vec<Sighting>,
}

/// The runs that this node watches, by DID.
#[derive(Default)]
pub(crate) struct Probe {
    /// Spares each SIP message the lock.
    is_active: AtomicBool,
    watches: Mutex<BTreeMap<String, Watch>>,
}

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes.windows(text.len().max(1)).any(|window| window == text.as_bytes())
}

/// Whether two numbers are one, however each is written.
pub(super) fn is_same_number(one: &str, other: &str) -> bool {
    let tail = |number: &str| number.get(number.len().checked_sub(SIGNIFICANT_DIGITS)?..).map(str::to_owned);
    tail(one).is_some_and(|digits| digits.bytes().all(|b| b.is_ascii_digit())) && tail(one) == tail(other)
}

impl Watch {
    fn note(&mut self, sighting: Sighting) {
        self.sightings.extend(Some(sighting).filter(|_| self.sightings.len() < SIGHTINGS_MAX));
    }
}

impl Probe {
    pub(crate) fn is_active(&self) -> bool {
        self.is_active.load(Ordering::Relaxed)
    }

    fn watches(&self) -> MutexGuard<'_, BTreeMap<String, Watch>> {
        let mut watches = self.watches.lock().unwrap_or_else(PoisonError::into_inner);
        watches.retain(|_, watch| watch.until > Instant::now());
        self.is_active.store(!watches.is_empty(), Ordering::Relaxed);
        watches
    }

    /// Tells each run. A conductor knows its own calls.
    pub(crate) fn note(&self, sighting: &Sighting) {
        self.watches().values_mut().for_each(|watch| watch.note(sighting.clone()));
    }

    /// Notes a SIP message if it may belong to a test.
    pub(crate) fn capture(
        &self,
        (node, at): (NodeId, ClusterTime),
        is_sent: bool,
        flow: &Flow,
        bytes: &[u8],
    ) {
        if !self.is_active() {
            return;
        }
        let is_outbound = contains(bytes, trunk_test::DOMAIN);
        for watch in self.watches().values_mut() {
            if is_outbound || watch.call_ids.iter().any(|id| contains(bytes, id)) {
                let text = masked(&String::from_utf8_lossy(bytes));
                watch.note(Sighting::Sip(LadderMessage { at, node, is_sent, flow: flow.clone(), text }));
            }
        }
    }

    /// Judges a call that has come from a carrier, and watches it unless it is real.
    pub(crate) fn judge(&self, (node, at): (NodeId, ClusterTime), test: &TestCall) -> Verdict {
        let (invite, flow) = (&test.new.request.message, &test.new.request.flow);
        let mut watches = self.watches();
        let Some(watch) = watches.get_mut(&test.new.route.to.number) else { return Verdict::Real };
        let shown = trunk_test::caller_numbers(invite);
        let is_known =
            watch.expected.callers.iter().any(|own| shown.iter().any(|one| is_same_number(own, one)));
        if !is_known && !watch.expected.is_in_doubt {
            return Verdict::Real;
        }
        watch.call_ids.push(invite.call_id().to_owned());
        let text = masked(&String::from_utf8_lossy(invite.bytes()));
        watch.note(Sighting::Sip(LadderMessage { at, node, is_sent: false, flow: flow.clone(), text }));
        watch.note(if is_known { Sighting::Arrived(inbound_side(node, test)) } else { Sighting::InDoubt });
        if is_known { Verdict::Test } else { Verdict::InDoubt }
    }

    /// Judges a call in doubt that has been cancelled.
    pub(crate) fn claims_cancelled(&self, node: NodeId, test: &TestCall) -> bool {
        let mut watches = self.watches();
        let watch = watches.get_mut(&test.new.route.to.number).filter(|watch| watch.expects_cancel);
        watch.map(|watch| watch.note(Sighting::Arrived(inbound_side(node, test)))).is_some()
    }
}

fn inbound_side(node: NodeId, TestCall { new, rate }: &TestCall) -> Side {
    let (sip_call_id, caller) = (new.request.message.call_id().to_owned(), new.user.party.number.clone());
    Side { call: new.id, node, sip_call_id, rate: rate.clone(), caller }
}

/// Carries out a conductor's request. `None` if this node cannot.
pub(crate) fn serve(calls: &Arc<Calls>, ProbeRequest { did, action }: ProbeRequest) -> Option<Vec<Sighting>> {
    let (probe, until) = (&calls.sockets.probe, Instant::now() + WATCH_TIME);
    let with_watch = |act: &mut dyn FnMut(&mut Watch) -> Vec<Sighting>| {
        let mut watches = probe.watches();
        let watch = watches.get_mut(&did)?;
        watch.until = until;
        Some(act(watch))
    };
    match action {
        Action::Watch => {
            let (expected, call_ids, sightings) = Default::default();
            let mut watches = probe.watches();
            watches
                .insert(did.clone(), Watch { until, expected, expects_cancel: false, call_ids, sightings });
            probe.is_active.store(true, Ordering::Relaxed);
            Some(Vec::new())
        }
        Action::Expect(expected) => with_watch(&mut |watch| {
            (watch.expected, watch.expects_cancel) = (expected.clone(), false);
            Vec::new()
        }),
        Action::ExpectCancel => with_watch(&mut |watch| {
            watch.expects_cancel = true;
            Vec::new()
        }),
        Action::Observe(from) => with_watch(&mut |watch| {
            watch.sightings.iter().skip(from.try_into().unwrap_or(0)).cloned().collect()
        }),
        Action::Dial(dial) => place(calls, &did, &dial).map(|side| vec![Sighting::Dialled(side)]),
        Action::Order(call, order) => {
            let slot = calls.call(call).filter(|slot| slot.with(Call::tenant) == TenantId::PROVIDER)?;
            slot.answer(match order {
                Order::Answer => Input::Test(TestInput::Answer),
                Order::Dtmf(digits) => Input::Test(TestInput::Dtmf(digits)),
                Order::Hold(is_on) => Input::Test(TestInput::Hold(is_on)),
                Order::ShortenSession => Input::Test(TestInput::ShortenSession),
                Order::Move(to) => Input::Move { to },
                Order::HangUp => Input::Test(TestInput::HangUp),
            });
            Some(Vec::new())
        }
    }
}

fn place(calls: &Arc<Calls>, did: &str, Dial { trunk, to, is_private, forwarded }: &Dial) -> Option<Side> {
    let dial = trunk_test::Dial { trunk, did, to, is_private: *is_private, forwarded: forwarded.as_deref() };
    let TestCall { new, rate } = calls.env.decide(|ctx| trunk_test::outbound(ctx, dial))?;
    let call = new.id;
    let leg = scheduled::originate(calls, new)?.pop()?;
    let sip_call_id = format!("{leg}@{}", trunk_test::DOMAIN);
    Some(Side { call, node: calls.node.id, sip_call_id, rate, caller: did.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_recognised_in_any_format_but_no_word_is() {
        assert!(
            ["02079460199", "442079460199", "+442079460199"]
                .iter()
                .all(|one| is_same_number("+442079460199", one))
        );
        assert!(
            !is_same_number("+442079460199", "+442079460198") && !is_same_number("anonymous", "anonymous")
        );
    }
}
