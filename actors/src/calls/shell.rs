//! The I/O behind the effects of a call that take a decision.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::Command;
use tandem_switching::Call;
use tandem_switching::call::{Awaited, EndId, Input, Proposal, ResolveRequest, Shell};
use tandem_switching::context::NodeContext;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::features::linked_calls;
use tandem_transport::rtp::Session;

use super::{Calls, media_faults, node_share};
use crate::mailbox;
use crate::supervision::slot::Slot;

/// The time that a transfer waits for this node to catch up with the Raft log.
const APPLIED_WAIT: Duration = Duration::from_secs(2);
/// The time that a transfer waits for an unknown consultation call. After that, the call counts as ended.
const CREATION_WAIT: Duration = Duration::from_millis(500);

pub(super) struct CallShell<'a> {
    pub(super) calls: &'a Arc<Calls>,
    pub(super) media: &'a Session,
    pub(super) slot: &'a Arc<Slot<Call>>,
}

impl Shell for CallShell<'_> {
    fn decide<T>(&self, decide: impl FnOnce(&NodeContext<'_>) -> T) -> T {
        self.calls.env.decide(decide)
    }

    fn with_call<T>(&self, read: impl FnOnce(&Call) -> T) -> T {
        self.slot.with(read)
    }

    fn answer(&self, input: Input) {
        self.slot.answer(input);
    }

    fn answer_at_once(&self, input: Input) {
        self.slot.answer_at_once(input);
    }

    fn open_end(&self, dialled: &[String]) -> Option<(EndId, SocketAddr)> {
        let is_admitted = node_share::admits_port(self.calls, self.slot, self.media, dialled);
        is_admitted.then(|| crate::media::open_end(self.media)).flatten()
    }

    fn register_legs(&self, dialogs: Vec<DialogId>) {
        self.calls.sockets.trace.link_legs(self.slot.with(Call::id), dialogs.iter().copied().collect());
        self.calls.sockets.hep.link_legs(self.slot, dialogs.iter().copied());
        self.calls.env.dialogs.insert(dialogs, self.slot);
    }

    fn propose(&self, command: Box<Command>, awaited: Awaited) {
        let (calls, slot) = (Arc::clone(self.calls), Arc::clone(self.slot));
        // The future is large, and spawning would move it several times.
        tokio::spawn(Box::pin(async move {
            let (faults, is_correct_pin) = (media_faults::codes(&command), mailbox::is_correct_pin(&command));
            let is_extension = matches!(awaited, Awaited::Outcome(Proposal::Extend));
            let proposal = std::pin::pin!(async {
                match is_extension {
                    true => Box::pin(calls.node.extend_reservation(*command)).await,
                    false => calls.node.propose(*command).await,
                }
            });
            let outcome = calls.env.backlog.during(proposal).await;
            if let Some((is_correct, outcome)) = is_correct_pin.zip(outcome.as_ref()) {
                mailbox::count_login(is_correct, outcome.is_err());
            }
            match (&outcome, &awaited) {
                (Some(Ok(_)), _) => faults.into_iter().for_each(media_faults::count),
                (Some(Err(refusal)), Awaited::Outcome(kind)) => {
                    tracing::info!(call = %slot.with(Call::id), ?kind, %refusal, "a call's proposal was refused");
                }
                (Some(Err(refusal)), Awaited::Reply(_)) => {
                    tracing::warn!(call = %slot.with(Call::id), %refusal, "a feature request was refused");
                }
                (None, _) => {}
            }
            awaited.input(outcome).into_iter().for_each(|input| slot.answer(input));
        }));
    }
}

impl CallShell<'_> {
    /// Catches up with the Raft log first: the consultation call of an attended transfer may be on another node, and
    /// newer than this node's view.
    pub(super) fn resolve_after_catch_up(&self, request: ResolveRequest) {
        let (calls, media, slot) = (Arc::clone(self.calls), self.media.clone(), Arc::clone(self.slot));
        tokio::spawn(async move {
            let cluster = &calls.node.cluster;
            // A consultation rings before its creation is committed, so catching up alone may not find it.
            let is_known = |leg| cluster.view().calls.call_of(leg).is_some();
            let until = tokio::time::Instant::now() + CREATION_WAIT;
            while request.replaces_leg.is_some_and(|(_, leg)| !is_known(leg))
                && tokio::time::Instant::now() < until
            {
                cluster.wait_applied(cluster.applied() + 1, CREATION_WAIT / 10).await;
            }
            if let Some(command) = linked_calls::join_interaction(&cluster.view(), &request) {
                // A refusal means that the consultation call has ended, which the resolution finds too.
                calls.node.propose(command).await;
            }
            if let Ok(position) = cluster.read_index().await {
                cluster.wait_applied(position, APPLIED_WAIT).await;
            }
            CallShell { calls: &calls, media: &media, slot: &slot }.resolve_targets(&request);
        });
    }
}
