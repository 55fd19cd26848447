//! When the quorum has returned: brings the journal's CDRs, the copy's bindings and the calls' overtime into the log,
//! and keeps the node's allowances up to date.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tandem_state::survival::SurvivalAction;
use tandem_state::{Command, Principal, Role};

use crate::node::Node;

const ROUND: Duration = Duration::from_millis(500);
/// With the lease, calls go to the log's machines again, which need the copy's bindings at once.
const LEASE_POLL: Duration = Duration::from_millis(20);
/// The allowances are checked every so many rounds, because that visits all tenants.
const ROUNDS_PER_CHECK: u64 = 8;
/// The most commands that are proposed at once.
const COMMANDS_MAX: usize = 100;

pub(crate) async fn run(node: Arc<Node>) {
    for round in (0_u64..).take_while(|_| node.identity.role == Role::Full) {
        node.polls.pause(ROUND).await;
        await_lease(&node).await;
        let reservations = node.survival.machine().survivor.missing_reservations(&node.shared.view.load());
        propose_all(&node, [missing_bindings(&node), reservations].concat()).await;
        if round.is_multiple_of(ROUNDS_PER_CHECK) || node.survival_status().waiting_cdrs > 0 {
            while report(&node).await {}
        }
    }
}

/// The quorum returns a moment before the lease, so the bindings can be in the log when the first call needs them.
async fn await_lease(node: &Arc<Node>) {
    let mut had_quorum = true;
    while !node.lease().holds() {
        let has_quorum = node.has_quorum();
        if has_quorum && !had_quorum {
            propose_all(node, missing_bindings(node)).await;
        } else {
            tokio::time::sleep(LEASE_POLL).await;
        }
        had_quorum = has_quorum;
    }
}

fn missing_bindings(node: &Node) -> Vec<Command> {
    node.survival.machine().survivor.missing_bindings(&node.shared.view.load(), node.epoch())
}

async fn propose_all(node: &Arc<Node>, commands: Vec<Command>) {
    for some in commands.chunks(COMMANDS_MAX) {
        join_all(some.iter().map(|command| propose(node, command.clone()))).await;
    }
}

/// Returns whether more should follow at once.
async fn report(node: &Arc<Node>) -> bool {
    let (action, needs_write) = {
        let mut machine = node.survival.machine();
        let calls = machine.survivor.journal().calls();
        (machine.survivor.next_proposal(&node.shared.view.load()), calls > 0)
    };
    // A call that is booked but not on disk would come back after a crash, under another serial.
    let is_written = !needs_write || node.write_journal().await;
    let Some(action) = action.filter(|_| is_written) else { return false };
    let is_report = matches!(action, SurvivalAction::Report(..));
    propose(node, action.into()).await && is_report
}

async fn propose(node: &Arc<Node>, command: Command) -> bool {
    node.propose(Principal::Node(node.id()), None, command).await.is_ok_and(|done| done.outcome.is_ok())
}
