//! Connected and ringing calls between two test phones.

use super::demo::Demo;
use super::phone::{Call, Message, Phone};

/// An answered call.
pub struct ConnectedCall {
    pub caller: Phone,
    pub out: Call,
    pub callee: Phone,
    pub inc: Call,
    /// The 200 that the caller received.
    pub answer: Message,
}

impl ConnectedCall {
    /// Registers a caller and a callee at these nodes, and connects a call.
    pub fn begin(demo: &Demo, nodes: (u8, u8)) -> ConnectedCall {
        let (caller, callee) = two_phones(demo, nodes);
        ConnectedCall::between(caller, callee)
    }

    /// Connects a call between these two phones.
    pub fn between(mut caller: Phone, mut callee: Phone) -> ConnectedCall {
        let mut out = caller.call(&callee.account.number);
        let mut inc = callee.incoming();
        callee.answer(&mut inc, 200, "OK");
        let answer = caller.expect(&mut out, 200);
        ConnectedCall { caller, out, callee, inc, answer }
    }

    /// The caller hangs up.
    #[track_caller]
    pub fn hang_up(&mut self) {
        self.caller.hang_up(&mut self.out);
        self.callee.await_bye(&self.inc);
    }

    /// The caller sends a re-INVITE with this SDP direction, and the callee accepts it.
    pub fn renegotiate(&mut self, direction: &str) {
        exchange_reinvite(&mut self.caller, &mut self.out, &mut self.callee, &self.inc, direction);
    }
}

/// Registers two phones at these nodes, and waits until the first phone's node has the second's binding.
pub fn two_phones(demo: &Demo, nodes: (u8, u8)) -> (Phone, Phone) {
    let (a, b) = (demo.account(), demo.account());
    let phones = (Phone::registered(demo, &a, nodes.0), Phone::registered(demo, &b, nodes.1));
    demo.await_registrations(nodes.0, &b, 1);
    phones
}

/// A call that rings and is not answered yet.
pub struct RingingCall {
    pub caller: Phone,
    pub out: Call,
    pub callee: Phone,
    pub inc: Call,
}

impl RingingCall {
    /// Registers a callee at this node and calls it. Returns once it rings and the call is replicated.
    pub fn begin(demo: &Demo, mut caller: Phone, node: u8) -> RingingCall {
        let b = demo.account();
        let mut callee = Phone::registered(demo, &b, node);
        demo.await_registrations(1, &b, 1);
        let calls_before = demo.items(2, "/v1/calls").len();
        let mut out = caller.call(&b.number);
        let inc = callee.ring_incoming();
        caller.await_response(&mut out, 180);
        super::eventually(super::SOON, "the call is replicated to n2", || {
            (demo.items(2, "/v1/calls").len() > calls_before).then_some(())
        });
        RingingCall { caller, out, callee, inc }
    }

    /// Expects the takeover of the ringing call: a CANCEL, then a new INVITE with another Call-ID.
    #[track_caller]
    pub fn await_new_invite(&mut self) {
        self.callee.await_cancel(&self.inc);
        let incoming = self.callee.ring_incoming();
        assert_ne!(incoming.leg.call_id, self.inc.leg.call_id);
        self.inc = incoming;
    }
}

/// The caller sends a re-INVITE and the callee accepts it. Returns the re-INVITE that the callee received, and the 200
/// that the caller received.
pub fn exchange_reinvite(
    caller: &mut Phone,
    out: &mut Call,
    callee: &mut Phone,
    inc: &Call,
    direction: &str,
) -> (Message, Message) {
    let answer_direction = if direction == "sendonly" { "recvonly" } else { "sendrecv" };
    std::thread::scope(|scope| {
        let callee_thread = scope.spawn(|| {
            let mut incoming = callee.incoming();
            assert_eq!(incoming.leg.call_id, inc.leg.call_id, "the re-INVITE is in the same dialog");
            let sdp = callee.sdp(answer_direction);
            incoming.leg = inc.leg.clone();
            callee.answer_with(&mut incoming, &sdp);
            incoming.invite
        });
        let ok = caller.renegotiate(out, direction);
        (callee_thread.join().expect("the callee receives the re-INVITE"), ok)
    })
}
