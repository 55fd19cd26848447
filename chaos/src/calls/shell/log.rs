//! The Raft log: it commits proposals in order, and passes its events on to each node.

use std::sync::Arc;

use tandem_sip::digest::{ha1_md5, ha1_sha256};
use tandem_state::archive::ArchivePayload;
use tandem_state::config::apply_file::ApplyFile;
use tandem_state::config::{Digests, ResourceEnv, Subscription, diff};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{
    Batch, ClusterTime, Command, DiskProgress, Flow, Incarnation, NodeEpoch, NodeId, NodeRecord, Origin,
    Outcome, Principal, Proposal, Refusal, Role, TenantId,
};
use tandem_switching::call::{self, Awaited, Settings};
use tandem_switching::presence::blf::{self, NotifyParams};
use tandem_switching::presence::flow_from;
use tandem_switching::presence::mwi::{self, Mailboxes};
use tandem_switching::proposal;
use tandem_switching::routing::sent_by;

use super::node::Process;
use super::{NODES, START, Simulation};
use crate::node::{Event, Node, Requester, address_of, rtp_ipv6};

pub(super) const COMMIT_MS: u64 = 4;

impl Simulation {
    pub(super) fn propose(&mut self, node: NodeId, command: Box<Command>, requester: Requester) {
        let incarnation = self.process(node).incarnation;
        self.scheduler.schedule(COMMIT_MS, super::Event::Commit(node, incarnation, command, requester));
    }

    /// A proposal that has left its node commits, even if the node has died since.
    pub(super) fn commit(&mut self, node: NodeId, incarnation: u64, command: Command, requester: Requester) {
        self.committed =
            (self.committed.0 + 1, self.committed.1 + tandem_encoding::encode(&command).len() as u64);
        let outcome = self.apply(node, incarnation, command);
        if let (Requester::Call(.., Awaited::Outcome(kind)), Err(refusal @ Refusal::Invalid { .. })) =
            (&requester, &outcome)
            && *kind != call::Proposal::Move
        {
            self.errors.push(format!("a call's proposal {kind:?} was refused: {refusal}"));
        }
        if self.incarnation(node) == Some(incarnation) {
            self.on_node_event(node, Event::Proposed(requester, Some(outcome)));
        }
    }

    /// Commits a command of the leader or the API, which must succeed.
    pub(super) fn commit_now(&mut self, command: Command) {
        let (node, process) = self.processes.first_key_value().expect("a node runs");
        if let Err(refusal) = self.apply(*node, process.incarnation, command) {
            self.errors.push(format!("a command was refused: {refusal}"));
        }
    }

    fn apply(&mut self, node: NodeId, incarnation: u64, command: Command) -> Outcome {
        let is_tick = command == Command::Tick;
        if !is_tick {
            self.note(|| format!("node {node} commits {command:?}"));
        }
        self.proposals += 1;
        let seq = if command.is_lease_command() { 0 } else { self.proposals };
        let origin = Origin { node, incarnation: Incarnation(incarnation), seq, low_water: seq };
        let idempotency = proposal::idempotency_key(&command);
        let proposals =
            vec![Proposal { origin, principal: Principal::Node(node), idempotency, command, client: None }];
        let (batch, position) = (Batch { stamp: self.now().cluster, proposals }, self.state.position + 1);
        // The invariants are checked with each observation.
        let mut applied = Arc::make_mut(&mut self.state).apply_unchecked(position, &batch);
        for archived in applied.archive {
            match archived.record.payload {
                ArchivePayload::Cdr(cdr) => self.cdrs.push(*cdr),
                ArchivePayload::Queue(record) => self.queue_log.push(*record),
                _ => {}
            }
        }
        if !applied.events.is_empty() {
            NODES.into_iter().for_each(|node| self.later(0, node, Event::Follow(applied.events.clone())));
        }
        if !is_tick || !applied.events.is_empty() {
            self.has_changed = true;
            self.notify_watchers();
            self.notify_mailboxes();
        }
        let outcome = applied.outcomes.pop().expect("a proposal has an outcome");
        outcome.iter().next().is_none().then(|| self.note(|| format!("refused: {outcome:?}")));
        outcome
    }

    pub(super) fn start(&mut self, node: NodeId) {
        let former = self.state.nodes.records().get(&node).map(|record| record.incarnation.0);
        let (incarnation, host) = (former.unwrap_or(0) + 1, address_of(node).ip());
        let record = NodeRecord {
            id: node,
            name: format!("n{node}"),
            site: "east".into(),
            role: Role::Full,
            incarnation: Incarnation(incarnation),
            epoch: NodeEpoch(1),
            cluster_address: format!("{host}:7400"),
            sip_advertise: host.to_string(),
            api_url: format!("http://{host}:8080"),
            version: "0.1.0".into(),
            apply_version: NEWEST_APPLY_VERSION,
            draining: false,
            drain_reason: String::new(),
            phone_access: Some(tandem_state::PhoneAccess {
                transport: tandem_state::Transport::Udp,
                sip_port: address_of(node).port(),
                provisioning_url: None,
                second_sip_address: None,
                rtp_addresses: Vec::new(),
                nat: None,
                other_ports: Default::default(),
            }),
        };
        self.apply(node, incarnation, Command::NodeStarted { node: record.clone() })
            .expect("a node can start");
        let node_epoch = self.state.nodes.records().get(&node).map(|record| record.epoch).unwrap_or_default();
        let (seed, now) = (1_000 * node.0 + incarnation, self.now().cluster);
        let fresh = Node::new(
            node,
            seed,
            now,
            Settings { rtp_ipv6: Some(rtp_ipv6(node)), ..Settings::default() },
            Box::new(self.mutant),
        );
        self.processes.insert(node, Process { node: fresh, incarnation, epoch: node_epoch });
        if self.state.apply_version < NEWEST_APPLY_VERSION {
            self.commit_now(Command::RaiseApplyVersion { to: NEWEST_APPLY_VERSION });
            self.commit_now(Command::NodeStarted { node: record });
        }
        self.renew(node);
        self.apply(node, incarnation, Command::ServeSip { node_epoch, addresses: Vec::new() })
            .expect("a node can serve");
        self.on_node_event(node, Event::Reconcile);
    }

    /// No lease expires here, so a node renews it only at its start and before its death.
    pub(super) fn renew(&mut self, node: NodeId) {
        let (attempt, mark) = (self.proposals, DiskProgress::default());
        let Some(Process { incarnation, epoch, .. }) = self.processes.get(&node) else { return };
        let renewal = Command::Renew { node_epoch: *epoch, attempt, lease_ms: 1_800, mark };
        self.apply(node, *incarnation, renewal).expect("a node can renew its lease");
    }

    pub(super) fn end_lease(&mut self, node: NodeId) {
        if let Some(&NodeRecord { epoch, incarnation, .. }) = self.state.nodes.records().get(&node) {
            self.commit_now(Command::EndLease { node, epoch, incarnation });
        }
    }

    pub(in crate::calls) fn configure(&mut self, file: serde_json::Value) {
        let file: ApplyFile = serde_json::from_value(file).expect("the apply file is valid");
        let changes =
            diff::plan(&file, &self.state, false, &Passwords).expect("the apply file is valid").changes;
        self.commit_now(Command::Configure { changes });
        assert!(self.errors.is_empty(), "the setup is refused: {:?}", self.errors);
    }

    fn notify_watchers(&mut self) {
        let state = Arc::clone(&self.state);
        let mut affected = self.busy.follow(&state);
        for mut orphans in self.busy.take_orphans() {
            affected.extend(std::iter::from_fn(|| orphans.next_slice(&state)).flatten());
        }
        for (tenant, id) in affected {
            let Some(subscription) = state.find::<Subscription>(tenant, &id) else { continue };
            for node in self.processes.keys().copied().collect::<Vec<NodeId>>() {
                self.notify(node, tenant, subscription, None);
            }
        }
    }

    fn notify_mailboxes(&mut self) {
        if self.mailboxes.is_current(&self.state) {
            return;
        }
        let (state, before) =
            (Arc::clone(&self.state), std::mem::replace(&mut self.mailboxes, Mailboxes::of(&self.state)));
        let changed = self.mailboxes.changed_since(&before);
        for binding in
            changed.iter().flat_map(|(tenant, number)| state.registrations.bindings_of(*tenant, number))
        {
            let sender = self
                .processes
                .keys()
                .find_map(|node| Some((*node, flow_from(&self.context(*node), binding)?)));
            let Some((node, flow)) = sender else { continue };
            self.notifications += 1;
            let notify =
                mwi::notify(&state, binding, &sent_by(&state, &flow), "Tandem", self.notifications.into());
            notify.into_iter().for_each(|notify| self.send(node, &flow, notify));
        }
    }

    /// Sends a NOTIFY, if that is this node's job.
    pub(super) fn notify(
        &mut self,
        node: NodeId,
        tenant: TenantId,
        subscription: &Subscription,
        flow: Option<&Flow>,
    ) {
        self.notifications += 1;
        let (cseq, version) = (self.notifications, self.notifications);
        let expires = subscription.until;
        let params = NotifyParams { tenant, subscription, subscribe_flow: flow, cseq, version, expires };
        if let Some(notify) = blf::build_notify(&self.context(node), &self.busy, params, "Tandem") {
            self.send(node, &notify.flow, notify.message);
        }
    }
}

struct Passwords;

impl ResourceEnv for Passwords {
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests {
        Digests { md5: ha1_md5(user, domain, password), sha256: ha1_sha256(user, domain, password) }
    }

    fn derive_secret(&self, secret: &str) -> String {
        format!("derived from {secret}")
    }

    fn now(&self) -> ClusterTime {
        START
    }

    fn generate_secret(&self) -> String {
        "a secret that no scenario uses".to_owned()
    }

    fn hash_password(&self, _: &str, known: &str) -> String {
        known.to_owned()
    }

    fn is_time_zone(&self, name: &str) -> bool {
        name == "UTC"
    }
}
