//! A real state machine behind a transcript. With `start live`, the call's proposals are applied by `commit` lines, its
//! feature requests go through [`features::handle`], and the resulting events come back through the follower.

use serde_json::json;
use tandem_state::config::{Conference, ConfigChange, Extension, Queue, Tenant, User};
use tandem_state::{
    Batch, ClusterTime, Command, EventKind, Incarnation, NodeId, Origin, Outcome, Principal, State, TenantId,
};

use super::harness::Harness;
use crate::call::{Input, Proposal};
use crate::failover::follower;
use crate::features::{self, Commit, Request};
use crate::fixture;

pub(super) struct Replica {
    state: State,
    /// Commands that wait for the next `commit` line.
    pending: Vec<Pending>,
}

enum Pending {
    Call(Proposal, Box<Command>),
    Feature(Box<Commit>),
}

impl Replica {
    /// Extensions 101 to 103. Agent 102 serves the queue `support`, the others are supervisors, the conference `board`
    /// has PINs, and the tenant may record calls.
    pub(super) fn new() -> Replica {
        let mut state = fixture::state();
        state.common.apply_version = 3;
        let queue = json!({"name": "support", "agents": ["102"]});
        let conference = json!({"name": "board", "pin": "4711", "moderator_pin": "0815"});
        let user = |number| {
            json!({"email": format!("{number}@acme.example"), "role": "supervisor",
            "extension": number})
        };
        let tenant = state.tenant(TenantId(1)).unwrap().clone();
        let like = state.extension(TenantId(1), "102").unwrap().clone();
        let changes = vec![
            ConfigChange::put("acme", Extension { number: "103".into(), ..like }),
            ConfigChange::put("acme", serde_json::from_value::<Queue>(queue).unwrap()),
            ConfigChange::put("acme", serde_json::from_value::<Conference>(conference).unwrap()),
            ConfigChange::put("acme", serde_json::from_value::<User>(user("101")).unwrap()),
            ConfigChange::put("acme", serde_json::from_value::<User>(user("103")).unwrap()),
            ConfigChange::tenant(Tenant { recording: Some(Default::default()), ..tenant }),
        ];
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        Replica { state, pending: Vec::new() }
    }

    pub(super) fn propose(&mut self, what: Proposal, command: Command) {
        self.pending.push(Pending::Call(what, Box::new(command)));
    }

    fn apply(&mut self, now_ms: u64, command: Command) -> (Outcome, Vec<EventKind>) {
        let position = self.state.position + 1;
        let origin =
            Origin { node: NodeId(1), incarnation: Incarnation(1), seq: position, low_water: position };
        let proposal = tandem_state::Proposal {
            origin,
            principal: Principal::Node(NodeId(1)),
            idempotency: None,
            command,
            client: None,
        };
        let mut applied =
            self.state.apply(position, &Batch { stamp: ClusterTime(now_ms), proposals: vec![proposal] });
        (applied.outcomes.remove(0), applied.events.into_iter().map(|event| event.kind).collect())
    }
}

impl Harness {
    /// Answers a feature request at once, as the call's actor does. Without a replica the transcript answers it.
    pub(super) fn serve(&mut self, request: Request) {
        let (Some(replica), Some(call)) = (&mut self.replica, &self.call) else { return };
        let response = features::handle(&node().context(&replica.state, self.now_ms), call, request);
        replica.pending.extend(response.commit.map(|commit| Pending::Feature(Box::new(commit))));
        response.input.into_iter().for_each(|input| self.input(input));
    }

    /// `commit`: applies what is pending, and what the call proposes in return, until nothing is left.
    pub(super) fn commit(&mut self) {
        while !self.replica().pending.is_empty() {
            match self.replica().pending.remove(0) {
                Pending::Call(kind, command) => {
                    self.apply(*command, |outcome| Some(Input::Proposed { kind, outcome: Some(outcome) }))
                }
                Pending::Feature(commit) => {
                    let Commit { command, on_success, on_failure } = *commit;
                    self.apply(command, |outcome| if outcome.is_ok() { on_success } else { on_failure });
                }
            }
        }
    }

    /// `102a registers`: a queue offers calls only to registered agents.
    pub(super) fn registers(&mut self, name: &str) {
        let binding = tandem_state::NewBinding {
            number: name[..3].into(),
            expires: ClusterTime(3_600_000),
            ..fixture::binding()
        };
        self.apply(Command::Bind { node_epoch: tandem_state::NodeEpoch(1), binding, replaces: None }, |_| {
            None
        });
    }

    /// `other ...`: a line for a second call on the same state, from 103. Its outputs are not shown.
    pub(super) fn other(&mut self, words: &[&str], line: &str) {
        let mut other = self.other.take().unwrap_or_else(|| Box::new(Harness::second()));
        (other.now_ms, other.replica) = (self.now_ms, self.replica.take());
        let own = std::mem::take(&mut other.replica().pending);
        other.act(words, line);
        other.commit();
        self.replica = other.replica.take();
        self.replica().pending = own;
        let inputs = std::mem::take(&mut other.for_other);
        self.other = Some(other);
        inputs.into_iter().for_each(|input| self.input(input));
    }

    fn apply(&mut self, command: Command, answer: impl FnOnce(Outcome) -> Option<Input>) {
        let now_ms = self.now_ms;
        let (outcome, events) = self.replica().apply(now_ms, command);
        let state = self.replica().state.clone();
        answer(outcome).into_iter().for_each(|input| self.input(input));
        for order in follower::follow(node().context(&state, now_ms), events.iter()) {
            let Some((call, input)) = order.into_input() else { continue };
            if self.call.as_ref().is_some_and(|own| own.id() == call) {
                self.input(input);
            } else {
                self.for_other.push(input);
            }
        }
    }

    fn replica(&mut self) -> &mut Replica {
        self.replica.as_mut().expect("the call was started with `live`")
    }
}

fn node() -> fixture::Node {
    fixture::Node { calls: 1, ..fixture::Node::default() }
}
