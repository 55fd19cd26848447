//! The requests of a scenario's programs, and the cluster as its API and metrics show it.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use serde_json::{Value, json};
use tandem_chaos::calls::devices::Network;
use tandem_chaos::calls::scenario::{Action, Party, TENANTS, Tenant, tenant_name, tenant_of};
use tandem_chaos::calls::system::{AgentState, Charge, Observation};

use super::history::Recording;
use crate::support::demo::{Demo, Events};
use crate::support::{SOON, eventually, tone};

/// The balance of a tenant at the start, in millionths.
const BALANCE: i64 = 100_000_000;
/// Each node's gauges that are 0 without calls.
const GAUGES: [&str; 4] =
    ["tandem_state_calls", "tandem_calls_active", "tandem_rtp_sessions", "tandem_actors{kind=\"call\"}"];

pub(super) struct Api {
    pub(super) demo: Demo,
    pub(super) network: Network,
    events: Events,
    /// The number of calls at the last observation.
    calls_begun: usize,
}

/// A method, a path and a body.
pub(super) struct Request(&'static str, String, String);

fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value[key].as_str().unwrap_or_else(|| panic!("no {key} in {value}"))
}

fn millionths(amount: &str) -> i64 {
    (amount.parse::<f64>().expect("an amount") * 1e6).round() as i64
}

fn path_of(tenant: Tenant, rest: &str) -> String {
    format!("/v1/tenants/{}{rest}", tenant_name(tenant))
}

impl Api {
    pub(super) fn new(demo: Demo) -> Api {
        let nodes = (1..=3).map(|node| demo.sip(node).into()).collect();
        let network = Network { nodes, subnet: [127, 0, demo.net], has_variants: false };
        Api { events: demo.all_events(1), demo, network, calls_begun: 0 }
    }

    /// The stream of events ends with its node.
    pub(super) fn reconnect(&mut self) {
        self.events = self.demo.all_events(1);
    }

    /// A consistent read, which waits for a leader. `None` is a 404.
    fn find(&self, path: &str) -> Option<Value> {
        let path = format!("{path}?consistent=true");
        eventually(SOON * 3, &path, || match self.demo.get(1, &path).ok()? {
            (200, body) => Some(Some(serde_json::from_str(&body).expect("JSON"))),
            (404, _) => Some(None),
            (503, _) => None,
            (status, body) => panic!("{path}: {status} {body}"),
        })
    }

    fn get(&self, path: &str) -> Value {
        self.find(path).unwrap_or_else(|| panic!("{path} is missing"))
    }

    pub(super) fn list(&self, path: &str) -> Vec<Value> {
        let page = self.get(path);
        match page["next_cursor"].is_null() {
            true => page["items"].as_array().expect("a list").clone(),
            false => self.demo.items(1, path),
        }
    }

    fn call_ids(&self) -> Vec<String> {
        let created = self.events.received().into_iter().filter(|event| event["event"] == "call.created");
        created.map(|event| text(&event["call"], "id").to_owned()).collect()
    }

    /// The list shows only one of the calls that a transfer has linked, so the events name the calls.
    fn calls(&self) -> Vec<Value> {
        self.call_ids().iter().filter_map(|id| self.find(&format!("/v1/calls/{id}"))).collect()
    }

    fn is_leg_of(&self, party: Party, leg: &Value) -> bool {
        let remote: SocketAddr = text(leg, "remote").parse().expect("an address");
        match party.carrier() {
            Some(carrier) => {
                self.network.carrier(carrier).contains(&remote) && leg["party"] == party.number()
            }
            None => self.network.address_of(party) == remote,
        }
    }

    /// The path of the call in which the party talks, or else holds, and the ID of its leg.
    fn leg_of(&self, party: Party) -> Option<(String, String)> {
        let calls = self.calls();
        let legs = calls
            .iter()
            .filter(|call| !call["answer"].is_null())
            .flat_map(|call| call["legs"].as_array().expect("legs").iter().map(move |leg| (call, leg)));
        let own = legs.filter(|(_, leg)| self.is_leg_of(party, leg));
        let (call, leg) = own.min_by_key(|(_, leg)| (leg["connected"] == false, leg["held"] == true))?;
        Some((
            format!("/v1/tenants/{}/calls/{}", text(call, "tenant"), text(call, "id")),
            text(leg, "id").to_owned(),
        ))
    }

    /// The request for a program's action.
    pub(super) fn request_for(&self, action: &Action) -> Result<Option<Request>, String> {
        if let Action::ApiOriginate { from, to } = *action {
            let body = json!({"from": from.to_string(), "to": to.dialled()}).to_string();
            return Ok(Some(Request("POST", path_of(tenant_of(from), "/calls"), body)));
        }
        let Some(party) = action.controlled() else { return Ok(None) };
        let (call, leg) = self.leg_of(party).ok_or_else(|| format!("no call has a leg of {party}"))?;
        let (method, operation, body) = match *action {
            Action::ApiHold { .. } => ("POST", "hold", json!({"party": leg})),
            Action::ApiResume { .. } => ("POST", "resume", json!({"party": leg})),
            Action::ApiMute { .. } => ("POST", "mute", json!({"party": leg})),
            Action::ApiUnmute { .. } => ("POST", "unmute", json!({"party": leg})),
            Action::ApiTransfer { to, .. } => ("POST", "transfer", json!({"party": leg, "to": to.dialled()})),
            Action::ApiRecord { .. } => ("PUT", "recording", json!({"recording": true})),
            Action::ApiPauseRecording { .. } => ("PUT", "recording", json!({"recording": false})),
            Action::ApiHangUp { .. } => return Ok(Some(Request("DELETE", call, String::new()))),
            _ => panic!("no request for {action:?}"),
        };
        Ok(Some(Request(method, format!("{call}/{operation}"), body.to_string())))
    }

    pub(super) fn send(&self, node: u8, Request(method, path, body): &Request) -> Result<(), String> {
        match self.demo.request(node, method, path, body) {
            Ok((200..300, _)) => Ok(()),
            other => Err(format!("{method} {path} {body}: {other:?}")),
        }
    }

    pub(super) fn set_drained(&self, node: u8, is_drained: bool) {
        let path = format!("/v1/cluster/nodes/n{node}/{}", if is_drained { "drain" } else { "undrain" });
        self.send(node, &Request("POST", path, String::new())).expect("the node accepts it");
    }

    /// A call may end with the one that it is linked to. One that stays is a leftover.
    pub(super) fn hang_up_all(&self) {
        for call in self.calls() {
            let _ = self.demo.request(1, "DELETE", &format!("/v1/calls/{}", text(&call, "id")), "");
        }
    }

    /// The slots, the agents and the number of new calls.
    pub(super) fn observe(&mut self, seen: &mut Observation) {
        for tenant in TENANTS {
            let slots = self.get(&path_of(tenant, ""))["calls"].as_u64().expect("a number of calls");
            seen.slots.insert(tenant, slots.try_into().expect("few calls"));
            for agent in self.list(&path_of(tenant, "/agents")) {
                let state = match text(&agent, "state") {
                    "idle" => AgentState::Idle,
                    "offered" | "talking" => AgentState::OnCall,
                    _ => AgentState::Unavailable,
                };
                seen.agents.insert(text(&agent, "extension").parse().expect("a number"), state);
            }
        }
        let begun = self.call_ids().len().max(self.calls_begun);
        seen.calls_begun = begun - std::mem::replace(&mut self.calls_begun, begun);
    }

    pub(super) fn leftovers(&self) -> Vec<String> {
        let mut found = Vec::new();
        for tenant in TENANTS {
            let lists = ["/calls", "/appointments"].map(|list| self.list(&path_of(tenant, list)));
            found.extend(lists.iter().flatten().map(Value::to_string));
            let reserved = millionths(text(&self.get(&path_of(tenant, "/account")), "reserved"));
            found.extend((reserved != 0).then(|| format!("{} has reserved {reserved}", tenant_name(tenant))));
        }
        for node in 1..=3 {
            let gauges = GAUGES.map(|gauge| (gauge, self.demo.metric(node, gauge)));
            let raised = gauges.into_iter().filter(|(_, value)| *value != Some(0.0));
            found.extend(raised.map(|(gauge, value)| format!("{gauge} is {value:?} at n{node}")));
            let spool =
                std::fs::read_dir(self.demo.dir.join(format!("n{node}/data/recordings"))).expect("a spool");
            found.extend(spool.flatten().map(|file| file.path().display().to_string()));
        }
        found
    }

    pub(super) fn charges(&self) -> Vec<Charge> {
        let charge = |tenant: Tenant, cdr: &Value| {
            Some(Charge {
                tenant,
                payer: text(cdr, "from").to_owned(),
                to: text(cdr, "to").to_owned(),
                seconds: cdr["billed_s"].as_u64().expect("a duration"),
                cost: cdr["cost"].as_str().map(millionths).filter(|cost| *cost != 0)?,
            })
        };
        let mut charges = Vec::new();
        for tenant in TENANTS {
            charges.extend(self.list(&path_of(tenant, "/cdrs")).iter().filter_map(|cdr| charge(tenant, cdr)));
        }
        charges
    }

    pub(super) fn spent(&self) -> BTreeMap<Tenant, i64> {
        let balance = |tenant| millionths(text(&self.get(&path_of(tenant, "/account")), "balance"));
        TENANTS.into_iter().map(|tenant| (tenant, BALANCE - balance(tenant))).collect()
    }

    /// Downloads the tenant's call recordings into the cluster's directory.
    pub(super) fn recordings(&self, tenant: Tenant) -> Vec<Recording> {
        let download = |entry: &Value| {
            let id = text(entry, "id");
            let file = self.demo.dir.join(format!("{id}.wav"));
            let audio = self.demo.download(1, &path_of(tenant, &format!("/recordings/{id}/sound")));
            std::fs::write(&file, audio).expect("a file");
            let start: jiff::Timestamp = text(entry, "start").parse().expect("a time");
            let channels = tone::read_channels(&file).expect("a WAV file").map(|channel| channel.samples);
            Recording { tenant, wall_ms: start.as_millisecond(), channels }
        };
        self.list(&path_of(tenant, "/recordings")).iter().map(download).collect()
    }
}
