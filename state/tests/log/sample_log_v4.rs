//! The sample log of state machine version 4. It fills every table and resource type of the integrations.

use serde_json::{Value, json};
use tandem_state::config::*;
use tandem_state::integrations::{Counterpart, IntegrationAction};
use tandem_state::{Batch, ClusterTime, Command, NodeRecord, Proposal, TenantId};

use crate::sample_log::{genesis, node, node_proposal, renew};

const ACME: TenantId = TenantId(1);

fn put<T: ResourceTable>(tenant: &str, resource: Value) -> Command {
    let change = ConfigChange::put(tenant, serde_json::from_value::<T>(resource).unwrap());
    Command::Configure { changes: vec![change] }
}

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 4, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 4 }), renew(1, 2)]).collect()
}

fn commands() -> Vec<Command> {
    vec![
        put::<Callflow>("acme", json!({"name": "bye", "start": "bye", "steps": {"bye": {"hangup": {}}}})),
        IntegrationAction::NoteError(Counterpart::of::<Callflow>(ACME, "bye"), "no answer".into()).into(),
        // more commands
    ]
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |(command, seq): (Command, u64)| at(2_000 + seq, vec![node_proposal(1, seq, command)]);
    [genesis(), at(2_000, raise())].into_iter().chain(commands().into_iter().zip(7..).map(one)).collect()
}
