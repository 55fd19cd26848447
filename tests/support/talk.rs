//! Connected and ringing calls between two test phones.

use super::demo::Demo;
use super::phone::{Call, Message, Phone};

/// An answered call.
pub struct Talk {
    pub caller: Phone,
    pub out: Call,
    pub callee: Phone,
    pub inc: Call,
    /// The 200 that the caller received.
    pub answer: Message,
}

impl Talk {
    /// Registers a caller and a callee at these nodes, and connects a call.
    pub fn begin(demo: &Demo, nodes: (u8, u8)) -> Talk {
        let (caller, callee) = two_phones(demo, nodes);
        Talk::between(caller, callee)
    }

    /// Connects a call between these two phones.
    pub fn between(mut caller: Phone, mut callee: Phone) -> Talk {
        let mut out = caller.call(&callee.account.number);
        let mut inc = callee.incoming();
        callee.answer(&mut inc, 200, "OK");
        let answer = caller.expect(&mut out, 200);
        Talk { caller, out, callee, inc, answer }
    }

    /// The caller hangs up.
    #[track_caller]
    pub fn end(&mut self) {
        self.caller.hang_up(&mut self.out);
        self.callee.ended(&self.inc);
    }

    /// The caller sends a re-INVITE with this SDP direction, and the callee accepts it.
    pub fn renegotiate(&mut self, direction: &str) {
        renegotiated(&mut self.caller, &mut self.out, &mut self.callee, &self.inc, direction);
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
pub struct Ringing {
    pub caller: Phone,
    pub out: Call,
    pub callee: Phone,
    pub inc: Call,
}

impl Ringing {
    /// Registers a callee at this node and calls it. Returns once it rings and the call is replicated.
    pub fn begin(demo: &Demo, mut caller: Phone, node: u8) -> Ringing {
        let b = demo.account();
        let mut callee = Phone::registered(demo, &b, node);
        demo.await_registrations(1, &b, 1);
        let known = demo.items(2, "/v1/calls").len();
        let mut out = caller.call(&b.number);
        let inc = callee.rings();
        caller.response(&mut out, 180);
        super::eventually(super::SOON, "the call is replicated to n2", || {
            (demo.items(2, "/v1/calls").len() > known).then_some(())
        });
        Ringing { caller, out, callee, inc }
    }

    /// Expects the takeover of the ringing call: a CANCEL, then a new INVITE with another Call-ID.
    #[track_caller]
    pub fn again(&mut self) {
        self.callee.cancelled(&self.inc);
        let again = self.callee.rings();
        assert_ne!(again.leg.call_id, self.inc.leg.call_id);
        self.inc = again;
    }
}

/// The caller sends a re-INVITE and the callee accepts it. Returns the re-INVITE that the callee received, and the 200
/// that the caller received.
pub fn renegotiated(
    caller: &mut Phone,
    out: &mut Call,
    callee: &mut Phone,
    inc: &Call,
    direction: &str,
) -> (Message, Message) {
    let answering = if direction == "sendonly" { "recvonly" } else { "sendrecv" };
    std::thread::scope(|scope| {
        let taken = scope.spawn(|| {
            let mut again = callee.incoming();
            assert_eq!(again.leg.call_id, inc.leg.call_id, "the re-INVITE is in the same dialog");
            let sdp = callee.sdp(answering);
            again.leg = inc.leg.clone();
            callee.answer_with(&mut again, &sdp);
            again.invite
        });
        let ok = caller.renegotiate(out, direction);
        (taken.join().expect("the callee receives the re-INVITE"), ok)
    })
}
