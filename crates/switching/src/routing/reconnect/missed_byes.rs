//! BYEs for phones whose connection has closed. A TLS phone, or a TCP phone behind NAT, accepts no connection, so its
//! BYE waits until it registers again. It would otherwise show a call that has ended.

use std::collections::VecDeque;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{Binding, Flow, TenantId};

use super::{addressee, other_flow_or};
use crate::context::NodeContext;

/// The most BYEs that a node keeps. The oldest makes room for a new one.
const KEPT_MAX: usize = 1_000;
/// Twice the default interval after which PJSIP retries a failed registration.
const KEPT_MS: u64 = 600_000;

/// The BYEs that wait for their phones, oldest first.
#[derive(Debug, Default)]
pub struct MissedByes(VecDeque<MissedBye>);

#[derive(Debug)]
struct MissedBye {
    tenant: TenantId,
    number: String,
    closed: Flow,
    bye: Message,
    until_ms: u64,
}

impl MissedByes {
    /// Keeps a request that could not be sent over `closed`, if it is a BYE for a phone that has no other flow. Returns
    /// whether an older BYE was dropped for it.
    pub fn keep(&mut self, ctx: &NodeContext<'_>, closed: &Flow, request: &Message) -> bool {
        let is_missed = request.is_request()
            && *request.method() == Method::Bye
            && present_flow(ctx, closed, request).is_none();
        let to = addressee(ctx, closed, request).filter(|_| is_missed);
        let Some((tenant, number)) =
            to.filter(|(tenant, number)| ctx.view.extension(*tenant, number).is_some())
        else {
            return false;
        };
        self.expire(ctx);
        let (closed, bye, until_ms) = (closed.clone(), request.clone(), ctx.now.steady_ms + KEPT_MS);
        self.0.push_back(MissedBye { tenant, number, closed, bye, until_ms });
        self.0.len() > KEPT_MAX && self.0.pop_front().is_some()
    }

    /// Takes the BYEs that can be sent because of this registration, each with its flow.
    pub fn take_for(
        &mut self,
        ctx: &NodeContext<'_>,
        Binding { spec, .. }: &Binding,
    ) -> Vec<(Flow, Message)> {
        self.expire(ctx);
        let (user, mut due) = (ctx.view.effective_extension(spec.tenant, &spec.number), Vec::new());
        self.0.retain(|missed| {
            let is_addressee =
                missed.tenant == spec.tenant && (missed.number == spec.number || missed.number == user);
            let flow = is_addressee.then(|| present_flow(ctx, &missed.closed, &missed.bye)).flatten();
            flow.map(|flow| due.push((flow, missed.bye.clone()))).is_none()
        });
        due
    }

    fn expire(&mut self, ctx: &NodeContext<'_>) {
        while self.0.front().is_some_and(|missed| missed.until_ms <= ctx.now.steady_ms) {
            self.0.pop_front();
        }
    }
}

fn present_flow(ctx: &NodeContext<'_>, closed: &Flow, bye: &Message) -> Option<Flow> {
    other_flow_or(ctx, closed, bye, |_, _| None)
}

#[cfg(test)]
mod tests {
    use tandem_state::{Command, NewBinding, NodeEpoch, State};

    use super::*;
    use crate::fixture::{self, Node, flow};

    fn request(method: &str, number: &str) -> Message {
        let text = format!(
            "{method} sip:{number}@10.0.0.7 SIP/2.0\r\nVia: SIP/2.0/TCP 198.51.100.1;branch=z9hG4bK1\r\n\
             From: <sip:100@acme.example>;tag=a\r\nTo: <sip:{number}@acme.example>;tag=b\r\nCall-ID: c1\r\n\
             CSeq: 2 {method}\r\nContent-Length: 0\r\n\r\n"
        );
        Message::parse(text.into()).unwrap()
    }

    /// 101 has registered over a new connection.
    fn reconnected() -> (State, Binding) {
        let mut state = fixture::state();
        let binding = NewBinding { number: "101".into(), flow: flow(2), ..fixture::binding() };
        fixture::apply(
            &mut state,
            1_000,
            Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None },
        );
        let binding = state.registrations.bindings().values().next().unwrap().clone();
        (state, binding)
    }

    #[test]
    fn only_a_bye_waits_for_its_own_phone_and_not_for_ever() {
        let (node, before, (after, binding)) = (Node::default(), fixture::state(), reconnected());
        for (at_ms, expected) in [(KEPT_MS - 1, vec![(flow(2), request("BYE", "101"))]), (KEPT_MS, vec![])] {
            let mut byes = MissedByes::default();
            for (method, number) in [("BYE", "101"), ("INFO", "101"), ("BYE", "102")] {
                byes.keep(&node.context(&before, 0), &flow(1), &request(method, number));
            }
            assert_eq!(byes.take_for(&node.context(&after, at_ms), &binding), expected);
            assert_eq!(byes.take_for(&node.context(&after, at_ms), &binding), []);
        }
    }

    #[test]
    fn the_oldest_bye_makes_room() {
        let (node, state, mut byes) = (Node::default(), fixture::state(), MissedByes::default());
        let keep = |_: &usize| byes.keep(&node.context(&state, 0), &flow(1), &request("BYE", "101"));
        assert_eq!((0..KEPT_MAX + 2).filter(keep).count(), 2);
    }
}
