//! Trunk registration. One node registers each trunk, so a carrier sends inbound calls to one node at a time. That is
//! the holder of a trunk with `source: registered`, and the Raft leader for any other.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_sip::message::Message;
use tandem_state::config::{Trunk, TrunkSource};
use tandem_state::trunks::legacy;
use tandem_state::{Command, NodeRecord, Role, State, TenantId};
use tandem_switching::context::NodeContext;
use tandem_switching::endpoint::Input;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::routing::trunks::{
    NO_RESPONSE, RegistrationStatus, TrunkRegistration, contested_interval_ms,
};

use crate::sip::client::Client;
use crate::sip::connections;

/// The interval between rounds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) struct TrunkRegistrations {
    client: Client,
    /// The responses that arrived since the last round.
    responses: Mutex<Vec<(DialogId, Message)>>,
}

/// The registrations that this node holds.
#[derive(Default)]
struct Held {
    /// By trunk name, each with the status that was last logged.
    current: BTreeMap<String, (TrunkRegistration, RegistrationStatus)>,
    /// Registrations whose bindings are being removed.
    ending: Vec<TrunkRegistration>,
    /// While a node that is down may register too: when that began, and the time of the last refresh against it.
    contest_ms: Option<(u64, u64)>,
}

impl TrunkRegistrations {
    pub(crate) fn new(client: Client) -> TrunkRegistrations {
        TrunkRegistrations { client, responses: Mutex::default() }
    }

    pub(crate) fn on_response(&self, dialog: DialogId, response: &Message) {
        self.responses.lock().unwrap_or_else(PoisonError::into_inner).push((dialog, response.clone()));
    }

    fn take_responses(&self) -> Vec<(DialogId, Message)> {
        std::mem::take(&mut *self.responses.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

pub(crate) async fn serve(registrations: Arc<TrunkRegistrations>) {
    let (client, mut held, mut kept_alive) = (&registrations.client, Held::default(), Instant::now());
    client.node.cluster.until_reach(tandem_cluster::Reach::Everything).await;
    loop {
        client.node.cluster.polls().pause(POLL_INTERVAL).await;
        let view = client.node.cluster.view();
        held.run_round(client, &client.env.context(&view), registrations.take_responses());
        if kept_alive.elapsed() >= connections::KEEP_ALIVE_INTERVAL {
            kept_alive = Instant::now();
            held.keep_alive(client);
        }
        held.report(client);
        if let Some(command) = held.unreplicated_status(&view) {
            client.node.propose(command).await;
        }
    }
}

impl Held {
    fn all(&mut self) -> impl Iterator<Item = &mut TrunkRegistration> {
        self.current.values_mut().map(|(registration, _)| registration).chain(&mut self.ending)
    }

    fn run_round(&mut self, client: &Client, ctx: &NodeContext<'_>, responses: Vec<(DialogId, Message)>) {
        for (dialog, response) in responses {
            self.all().filter(|one| one.dialog == dialog).for_each(|one| one.on_response(ctx, &response));
        }
        let (is_leader, has_lease) = (client.node.cluster.is_leader(), client.node.lease.holds());
        if client.node.cluster.is_alone() && !(is_leader && has_lease) {
            // Survival mode is over. An unregistration could remove the binding that the leader has just made.
            *self = Held::default();
        }
        self.follow_configuration(ctx, |trunk| match trunk.source() {
            _ if !has_lease => false,
            Some(TrunkSource::Registered) if !client.node.cluster.is_alone() => {
                ctx.view.trunks.holder(&ctx.view.nodes, trunk) == Some(ctx.node())
            }
            _ => is_leader,
        });
        self.outbid_lone_nodes(ctx);
        for (message, flow) in self.all().filter_map(|one| one.poll(ctx, &client.product)) {
            if let Some(under) = ctx.lease.epoch {
                client.endpoints.send(Input::Request { message, flow, under });
            }
        }
        for ended in self.ending.extract_if(.., |one| one.is_over()) {
            // Both may have used the same Contact at the same registrar, in which case the removal took the new
            // binding.
            let successor = self.current.get_mut(ended.trunk_name()).map(|(successor, _)| successor);
            successor.filter(|one| one.flow().is_some()).into_iter().for_each(TrunkRegistration::refresh);
        }
    }

    /// A carrier may keep only the last binding, and a node in survival mode registers without knowing of this side.
    fn outbid_lone_nodes(&mut self, ctx: &NodeContext<'_>) {
        let (nodes, now_ms) = (&ctx.view.nodes, ctx.now.steady_ms);
        let may_be_alone =
            |node: &NodeRecord| node.role == Role::Full && !node.draining && nodes.is_down(node.id);
        let is_contested = ctx.view.survival.is_allowed()
            && ctx.view.lone().is_none()
            && nodes.records().values().any(may_be_alone);
        let (since_ms, last_ms) = self.contest_ms.unwrap_or((now_ms, now_ms));
        let is_due = match is_contested {
            true => contested_interval_ms(now_ms - since_ms)
                .is_some_and(|interval_ms| now_ms - last_ms >= interval_ms),
            false => self.contest_ms.is_some(),
        };
        self.contest_ms = is_contested.then_some((since_ms, if is_due { now_ms } else { last_ms }));
        if is_due {
            self.current.values_mut().for_each(|(registration, _)| registration.reassert());
        }
    }

    fn follow_configuration(&mut self, ctx: &NodeContext<'_>, is_registrar: impl Fn(&Trunk) -> bool) {
        let trunks = ctx.view.all_of::<Trunk>(TenantId::PROVIDER);
        let trunks = trunks.filter(|trunk| trunk.is_registering(ctx.view) && is_registrar(trunk));
        let wanted: BTreeMap<&str, &Trunk> = trunks.map(|trunk| (trunk.name.as_str(), trunk)).collect();
        self.current.retain(|name, (registration, _)| {
            let stays = wanted.get(name.as_str()).copied().is_some_and(|trunk| registration.update(trunk));
            if !stays {
                let trunk = ctx
                    .view
                    .find::<Trunk>(TenantId::PROVIDER, name)
                    .filter(|one| one.is_registering(ctx.view));
                if !trunk.is_some_and(|trunk| registration.is_continued_elsewhere(ctx, trunk)) {
                    registration.end();
                    self.ending.push(registration.clone());
                }
                set_gauge(name, false);
            }
            stays
        });
        for trunk in wanted.into_values() {
            let begin = || (TrunkRegistration::begin(ctx, trunk), RegistrationStatus::Pending);
            self.current.entry(trunk.name.clone()).or_insert_with(begin);
        }
    }

    /// Keeps the registrations' connections open, and registers again over a new one where one has closed.
    fn keep_alive(&mut self, client: &Client) {
        for (registration, _) in self.current.values_mut() {
            if registration.flow().is_some_and(|flow| !connections::keep_alive(&client.sockets, flow)) {
                registration.refresh();
            }
        }
    }

    /// Updates the log, the metric and the findings of `doctor`.
    fn report(&mut self, client: &Client) {
        for (trunk, (registration, logged)) in &mut self.current {
            if std::mem::replace(logged, registration.status()) == *logged {
                continue;
            }
            match fault(*logged) {
                Some(fault) => tracing::warn!(trunk, fault, "trunk registration failed"),
                None => tracing::info!(trunk, "trunk registered"),
            }
            set_gauge(trunk, *logged == RegistrationStatus::Registered);
        }
        let faults = self
            .current
            .iter()
            .filter_map(|(trunk, (_, status))| Some(format!("{trunk} {}", fault(*status)?)));
        let advice =
            "inbound calls may fail: after 401, 403 or 407 check the trunk's `auth`, else ask the carrier";
        client.node.cluster.warn("registrations at carriers", faults, advice);
    }

    /// The command for a result that the replicated state does not have yet. All nodes route by that state.
    fn unreplicated_status(&self, view: &State) -> Option<Command> {
        self.current.iter().filter(|_| !legacy::keeps_registration_local(view)).find_map(
            |(trunk, (registration, status))| {
                let failure = match *status {
                    RegistrationStatus::Pending => return None,
                    RegistrationStatus::Registered => None,
                    RegistrationStatus::Failed(status) => Some(status),
                };
                let known = view.trunks.health().get(trunk).map(|health| health.registration_failure);
                let flow =
                    registration.confirmed_flow().filter(|_| !legacy::keeps_registered_flow_local(view));
                let has_moved =
                    flow.is_some_and(|flow| view.trunks.registered_flows().get(trunk) != Some(flow));
                let command =
                    || Command::SetTrunkRegistration { trunk: trunk.clone(), failure, flow: flow.cloned() };
                (known != Some(failure) || has_moved).then(command)
            },
        )
    }
}

fn fault(status: RegistrationStatus) -> Option<String> {
    match status {
        RegistrationStatus::Pending | RegistrationStatus::Registered => None,
        RegistrationStatus::Failed(NO_RESPONSE) => Some("does not answer".to_owned()),
        RegistrationStatus::Failed(status) => Some(format!("answers {status}")),
    }
}

fn set_gauge(trunk: &str, is_registered: bool) {
    metrics::gauge!("tandem_trunk_registered", "trunk" => trunk.to_owned()).set(u8::from(is_registered));
}
