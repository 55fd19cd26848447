//! The sample log of state machine version 3: its additions, before and after the version is raised.

use serde_json::json;
use tandem_state::config::{ConfigChange, Trunk};
use tandem_state::{Batch, ClusterTime, Command, NodeRecord, Proposal};

use crate::sample_log::{genesis, node, node_proposal};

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
    let started = (1..=3).map(|id| node_proposal(id, 10, upgraded(id)));
    started.chain([node_proposal(1, 11, Command::RaiseApplyVersion { to: 3 })]).collect()
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |seq: u64, command| at(seq * 1_000, vec![node_proposal(1, seq, command)]);
    let registration = |trunk: &str, failure| Command::SetTrunkRegistration { trunk: trunk.into(), failure };
    vec![
        genesis(),
        one(9, trunk("sip:192.0.2.1")),
        at(10_000, raise()),
        one(12, trunk("sip:192.0.2.1")),
        one(13, registration("carrier-a", Some(403))),
        one(14, registration("carrier-b", Some(403))),
        one(15, registration("carrier-a", None)),
        one(16, registration("carrier-a", Some(408))),
        // A changed trunk starts with a clean health record.
        one(17, trunk("sip:192.0.2.2")),
    ]
}
