//! The sample log of state machine version 3, with its new commands and fields.

use serde_json::json;
use tandem_state::config::{ConfigChange, Trunk};
use tandem_state::{Batch, CallId, ClusterTime, Command, LegId, NodeRecord, Proposal};

use crate::sample_log::{create, genesis, node, node_proposal, renew};

fn trunk(proxy: &str) -> Command {
    let trunk = json!({
        "name": "carrier-a", "proxy": proxy, "country": "44", "domain": "carrier.example", "early_media": "10s",
        "auth": {"username": "account", "password": "secret", "register": true},
        "preset": "national", "called_format": "digits", "caller_format": "e164", "inbound_format": "international",
        "dialled_in": "to", "from_user": "username", "identity_header": "ppi",
    });
    let trunk: Trunk = serde_json::from_value(trunk).unwrap();
    Command::Configure { changes: vec![ConfigChange::put("", trunk)] }
}

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 3, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 3 })]).collect()
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |seq: u64, command| at(seq * 1_000, vec![node_proposal(1, seq, command)]);
    let registration =
        |trunk: &str, failure| Command::SetTrunkRegistration { trunk: trunk.into(), failure, flow: None };
    let mut entries = vec![
        genesis(),
        at(2_000, raise()),
        at(
            2_100,
            vec![renew(1, 2), node_proposal(1, 7, create(1, None)), node_proposal(1, 8, create(2, None))],
        ),
        at(2_200, vec![node_proposal(1, 9, Command::JoinInteraction { call: CallId(2), leg: LegId(11) })]),
        one(12, trunk("sip:192.0.2.1")),
        one(13, registration("carrier-a", Some(403))),
        one(14, registration("carrier-b", Some(403))),
        one(15, registration("carrier-a", None)),
        one(16, registration("carrier-a", Some(408))),
        // A changed trunk starts with a clean health record.
        one(17, trunk("sip:192.0.2.2")),
    ];
    entries
        .extend(crate::sample_commerce::commands().into_iter().map(|(second, command)| one(second, command)));
    entries
}
