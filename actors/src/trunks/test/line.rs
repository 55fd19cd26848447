//! The conductor's view of a test: it sends requests to the nodes' probes, and collects what they have seen.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::billing::money::Money;
use tandem_state::config::Trunk;
use tandem_state::trunks::test_runs::{LADDER_MAX, LadderMessage, Spent, TestOrder, TestRun};
use tandem_state::{ClusterTime, NodeId, Role};

use super::probe::{self, Action, Dial, Expected, Order, ProbeRequest, Side, Sighting};
use crate::calls::Calls;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
const NODE_TIMEOUT: Duration = Duration::from_secs(2);
/// The least time between two calls, so that a carrier's rate limit fails only the check `rate`.
const CALL_INTERVAL: Duration = Duration::from_millis(1_300);
/// The time that a call gets to come back. A distant network takes about 12 s.
const ARRIVAL_TIME: Duration = Duration::from_secs(15);
/// The time that the carrier gets for any other step.
pub(super) const STEP_TIME: Duration = Duration::from_secs(5);

/// A test's outbound call, and the inbound one that it has become.
#[derive(Debug, Clone)]
pub(super) struct Pair {
    pub(super) out: Side,
    pub(super) back: Option<Side>,
}

/// A SIP message of a test call.
pub(super) struct Seen {
    pub(super) entry: LadderMessage,
    pub(super) message: Message,
}

impl Seen {
    pub(super) fn is_request(&self, method: &Method, is_sent: bool) -> bool {
        self.message.is_request() && self.message.method() == method && self.entry.is_sent == is_sent
    }

    /// The status, if this is the carrier's response to such a request. A demand that Tandem meets by itself is none.
    pub(super) fn status(&self, method: &Method) -> Option<u16> {
        let status = self.message.status().filter(|status| !matches!(status, 401 | 407 | 422 | 491));
        status.filter(|_| !self.entry.is_sent && self.message.method() == method)
    }
}

pub(super) struct Line {
    pub(super) calls: Arc<Calls>,
    pub(super) trunk: Trunk,
    pub(super) run: u64,
    pub(super) order: TestOrder,
    /// The numbers that the test's calls are known to show.
    pub(super) callers: Vec<String>,
    /// The cluster no longer wants the run, as after its trunk's deletion. No further call is placed.
    pub(super) is_dropped: bool,
    /// The watching nodes, each with the number of its sightings so far.
    nodes: BTreeMap<NodeId, u32>,
    messages: Vec<Seen>,
    /// Those of the outbound calls. The nodes also report the messages of other trunks' tests.
    own_call_ids: Vec<String>,
    sightings: Vec<Sighting>,
    dialled_at: Option<Instant>,
    spent: Spent,
}

impl Line {
    pub(super) fn new(calls: Arc<Calls>, trunk: Trunk, run: &TestRun) -> Line {
        Line {
            calls,
            trunk,
            run: run.id,
            order: run.order.clone(),
            callers: vec![run.order.did.clone()],
            is_dropped: false,
            nodes: BTreeMap::new(),
            messages: Vec::new(),
            own_call_ids: Vec::new(),
            sightings: Vec::new(),
            dialled_at: None,
            spent: Spent::default(),
        }
    }

    pub(super) fn spent(&self) -> Spent {
        self.spent
    }

    pub(super) fn now(&self) -> ClusterTime {
        self.calls.node.cluster.now()
    }

    pub(super) fn name(&self, node: NodeId) -> String {
        self.calls.node.cluster.view().nodes.node_name(node)
    }

    pub(super) fn names(&self, nodes: impl IntoIterator<Item = NodeId>) -> String {
        let mut names: Vec<_> = nodes.into_iter().map(|node| self.name(node)).collect();
        names.sort();
        names.join(", ")
    }

    async fn ask(&self, node: NodeId, action: Action) -> Option<Vec<Sighting>> {
        let request = ProbeRequest { did: self.order.did.clone(), action };
        if node == self.calls.node.id {
            return probe::serve(&self.calls, request);
        }
        let request = encode(&CallPeerRequest::TrunkTest(request));
        match decode(&self.calls.node.cluster.call_peer(node, request, NODE_TIMEOUT).await.ok()?)? {
            CallPeerResponse::TrunkTest(sightings) => Some(sightings),
            _ => None,
        }
    }

    pub(super) async fn tell_all(&self, action: Action) {
        join_all(self.nodes.keys().map(|node| self.ask(*node, action.clone()))).await;
    }

    /// Makes all live nodes watch.
    pub(super) async fn open(&mut self) {
        let view = self.calls.node.cluster.view();
        let live = view
            .nodes
            .records()
            .values()
            .filter(|node| node.role == Role::Full && !view.nodes.is_down(node.id));
        self.nodes = live.map(|node| (node.id, 0)).collect();
        self.tell_all(Action::Watch).await;
    }

    /// The watching nodes that take calls.
    pub(super) fn calling_nodes(&self) -> Vec<NodeId> {
        let view = self.calls.node.cluster.view();
        let takes_calls =
            |node: &NodeId| view.nodes.records().get(node).is_some_and(|record| !record.draining);
        self.nodes.keys().copied().filter(takes_calls).collect()
    }

    /// The node from whose socket this run's last INVITE has left.
    pub(super) fn last_sender(&self) -> Option<NodeId> {
        let is_own = |seen: &&Seen| self.own_call_ids.iter().any(|id| id == seen.message.call_id());
        Some(
            self.messages
                .iter()
                .filter(is_own)
                .rfind(|seen| seen.is_request(&Method::Invite, true))?
                .entry
                .node,
        )
    }

    pub(super) async fn close(&self) {
        self.tell_all(Action::Expect(Expected::default())).await;
    }

    async fn observe(&mut self) {
        let found =
            join_all(self.nodes.iter().map(|(node, count)| self.ask(*node, Action::Observe(*count)))).await;
        for (count, sightings) in self.nodes.values_mut().zip(found) {
            for sighting in sightings.into_iter().flatten() {
                *count += 1;
                match sighting {
                    Sighting::Sip(entry) => {
                        let message = Message::parse(with_true_length(&entry.text).into()).ok();
                        self.messages.extend(message.map(|message| Seen { entry, message }));
                    }
                    other => self.sightings.push(other),
                }
            }
        }
        self.messages.sort_by_key(|seen| seen.entry.at);
    }

    /// Waits until `find` has a result, at most this long.
    pub(super) async fn until<T>(&mut self, most: Duration, find: impl Fn(&Line) -> Option<T>) -> Option<T> {
        let deadline = Instant::now() + most;
        loop {
            self.observe().await;
            let view = self.calls.node.cluster.view();
            self.is_dropped |=
                view.find::<Trunk>(tandem_state::TenantId::PROVIDER, &self.trunk.name).is_none();
            drop(view);
            match find(self) {
                None if Instant::now() < deadline && !self.is_dropped => {
                    tokio::time::sleep(POLL_INTERVAL).await
                }
                found => return found,
            }
        }
    }

    /// Waits, and keeps the nodes watching.
    pub(super) async fn pause(&mut self, time: Duration) {
        self.until(time, |_| None::<()>).await;
    }

    pub(super) fn sightings(&self) -> &[Sighting] {
        &self.sightings
    }

    pub(super) fn messages<'a>(
        &'a self,
        side: &'a Side,
    ) -> impl DoubleEndedIterator<Item = &'a Seen> + Clone {
        self.messages.iter().filter(|seen| seen.message.call_id() == side.sip_call_id)
    }

    /// The carrier's last final response to an INVITE of this call, from a CSeq on.
    pub(super) fn final_response<'a>(&'a self, side: &'a Side, from_cseq: u32) -> Option<&'a Seen> {
        let is_final = |seen: &&Seen| seen.status(&Method::Invite).is_some_and(|status| status >= 200);
        self.messages(side).filter(|seen| seen.message.cseq().number >= from_cseq).rfind(is_final)
    }

    /// The CSeq that follows those of our requests so far.
    pub(super) fn next_cseq(&self, side: &Side) -> u32 {
        let own = self.messages(side).filter(|seen| seen.entry.is_sent && seen.message.is_request());
        own.map(|seen| seen.message.cseq().number + 1).max().unwrap_or(0)
    }

    pub(super) fn is_active(&self, side: &Side) -> bool {
        self.calls.node.cluster.view().calls.active().contains_key(&side.call)
    }

    pub(super) fn owner(&self, side: &Side) -> NodeId {
        self.calls.node.cluster.view().calls.active().get(&side.call).map_or(side.node, |call| call.owner)
    }

    pub(super) async fn order(&self, side: &Side, order: Order) {
        self.ask(self.owner(side), Action::Order(side.call, order)).await;
    }

    /// An ordinary call over the trunk as it is configured.
    pub(super) fn plain(&self) -> Dial {
        let to = if self.order.via.is_empty() { &self.order.did } else { &self.order.via };
        Dial { trunk: self.trunk.clone(), to: to.clone(), is_private: false, forwarded: None }
    }

    /// Places a call at each of these nodes at once, and waits until all have come back or failed. Returns none for a
    /// node that has no way to the carrier.
    pub(super) async fn dial(&mut self, nodes: &[NodeId], dial: Dial, is_in_doubt: bool) -> Vec<Pair> {
        let waited = self.dialled_at.map_or(CALL_INTERVAL, |at| at.elapsed());
        self.pause(CALL_INTERVAL.saturating_sub(waited)).await;
        let (known, callers) =
            (self.sightings.len(), self.callers.iter().chain(&dial.forwarded).cloned().collect());
        self.tell_all(Action::Expect(Expected { callers, is_in_doubt })).await;
        let nodes = nodes.iter().filter(|_| !self.is_dropped);
        let placed = join_all(nodes.map(|node| self.ask(*node, Action::Dial(Box::new(dial.clone()))))).await;
        let side = |sighting| if let Sighting::Dialled(side) = sighting { Some(side) } else { None };
        let outs: Vec<Side> = placed.into_iter().flatten().flatten().filter_map(side).collect();
        self.spent.calls += u32::try_from(outs.len()).unwrap_or(0);
        self.own_call_ids.extend(outs.iter().map(|out| out.sip_call_id.clone()));
        let (began, is_settled) = (Instant::now(), |line: &Line| {
            line.sightings
                .iter()
                .skip(known)
                .filter(|one| matches!(one, Sighting::Arrived(_) | Sighting::InDoubt))
                .count()
        });
        let has_ended =
            |line: &Line, out: &Side| !line.is_active(out) && began.elapsed() > Duration::from_secs(3);
        self.until(ARRIVAL_TIME, |line| {
            let failed =
                outs.iter().filter(|out| line.has_final_response(out) || has_ended(line, out)).count();
            (is_settled(line) + failed >= outs.len()).then_some(())
        })
        .await;
        self.dialled_at = Some(Instant::now());
        let mut backs = self.arrivals(known).into_iter();
        let mut pair =
            |out: Side| Pair { back: (!self.has_final_response(&out)).then(|| backs.next()).flatten(), out };
        let mut pairs: Vec<Pair> = outs.into_iter().map(&mut pair).collect();
        if let Some(pair) =
            pairs.first_mut().filter(|pair| pair.back.is_none() && is_settled(self) > 0 && is_in_doubt)
        {
            pair.back = self.prove(&pair.out, known).await;
        }
        self.close().await;
        pairs
    }

    /// Whether the carrier has ended the call's set-up, and no other of its addresses is being tried.
    fn has_final_response(&self, out: &Side) -> bool {
        let is_answered = |seen: &Seen| seen.message.status() < Some(300);
        self.final_response(out, 0).is_some_and(|seen| is_answered(seen) || !self.is_active(out))
    }

    fn arrivals(&self, known: usize) -> Vec<Side> {
        let side = |sighting: &Sighting| {
            if let Sighting::Arrived(side) = sighting { Some(side.clone()) } else { None }
        };
        self.sightings.iter().skip(known).filter_map(side).collect()
    }

    /// Cancels a call, and returns the one in doubt that is cancelled with it.
    async fn prove(&mut self, out: &Side, known: usize) -> Option<Side> {
        self.tell_all(Action::ExpectCancel).await;
        self.order(out, Order::HangUp).await;
        self.until(probe::DOUBT_TIME, |line| line.arrivals(known).pop()).await
    }

    /// Ends both calls, and counts their cost. The inbound one gets a moment to be ended by the carrier.
    pub(super) async fn hang_up(&mut self, Pair { out, back }: &Pair) {
        self.order(out, Order::HangUp).await;
        self.until(Duration::from_secs(2), |line| {
            back.iter().all(|back| !line.is_active(back)).then_some(())
        })
        .await;
        if let Some(back) = back {
            self.order(back, Order::HangUp).await;
        }
        let answer = self.messages(out).find(|seen| matches!(seen.status(&Method::Invite), Some(200..300)));
        let Some(answer) = answer.map(|seen| seen.entry.at) else { return };
        let seconds = u32::try_from(self.now().since_ms(answer).div_ceil(1_000)).unwrap_or(u32::MAX);
        let rates = [Some(out), back.as_ref()].into_iter().flatten().filter_map(|side| side.rate.as_ref());
        let cost: i64 = rates.filter_map(|rate| rate.cost(answer, seconds)).map(|cost| cost.amount.0).sum();
        self.spent.cost = Money(self.spent.cost.0.saturating_add(cost));
    }

    /// The messages of these calls without retransmissions. A long ladder loses its middle.
    pub(super) fn ladder(&self, pairs: &[Pair]) -> Vec<LadderMessage> {
        let sides: Vec<&Side> =
            pairs.iter().flat_map(|pair| [Some(&pair.out), pair.back.as_ref()]).flatten().collect();
        let mut ladder: Vec<LadderMessage> = Vec::new();
        for seen in &self.messages {
            let is_own = sides.iter().any(|side| side.sip_call_id == seen.message.call_id());
            if is_own && ladder.iter().all(|known| known.text != seen.entry.text) {
                ladder.push(seen.entry.clone());
            }
        }
        let (start, excess) = (LADDER_MAX / 2, ladder.len().saturating_sub(LADDER_MAX));
        ladder.drain(start.min(ladder.len())..(start + excess).min(ladder.len()));
        ladder
    }
}

/// The masking of DTMF shortens a body, which the parser would refuse.
fn with_true_length(text: &str) -> String {
    let Some(head) = text.strip_suffix("\r\n\r\n***") else { return text.to_owned() };
    let is_length = |line: &&str| line.to_ascii_lowercase().starts_with("content-length");
    head.lines().filter(|line| !is_length(line)).flat_map(|line| [line, "\r\n"]).chain(["\r\n"]).collect()
}
