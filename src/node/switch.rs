//! Starts and stops this node's switch, and adapts it to the API's `Switch` trait.

mod impact;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tandem_actors::{
    CallHangupError, Explanation, Member, Outcome, Ring, ServiceAddresses, Services, TraceEntry, TraceFilter,
};
use tandem_api::views::{
    BelowCostView, DecisionView, ExplainedMemberView, ExplanationView, ImpactView, StepView,
};
use tandem_api::{
    BindingStatus, BindingsFuture, HangupError, HangupFuture, PhoneSocket, TraceFuture, TraceSelection,
    TracedMessage,
};
use tandem_cluster::Cluster;
use tandem_integrations::Egress;
use tandem_state::billing::money::Money;
use tandem_state::{Binding, CallId, Cdr, Principal, Role, State, TenantId};

use crate::config::Config;
use crate::node::certificate::Certificates;
use crate::node::limits::FileBudget;
use crate::node::rtp_kernel;

/// The time that calls get at shutdown to end and commit their CDRs.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(4);

/// The switch. It starts once the cluster has committed this node's start.
pub(super) struct Switch {
    adapter: Arc<ApiAdapter>,
    egress: Egress,
    services: Services,
    service: ServiceAddresses,
    shares: FileBudget,
    certificates: Certificates,
}

fn switch_config(
    config: &Config,
    cluster: &Cluster,
    Switch { service, shares, certificates, .. }: &Switch,
) -> tandem_actors::Config {
    tandem_actors::Config {
        udp: config.sip_udp.clone(),
        tcp: config.sip_tcp.clone(),
        tls: config.sip_tls.clone(),
        certificate: Arc::clone(&certificates.server),
        client_certificate: Arc::clone(&certificates.client),
        service: service.clone(),
        rtp_listen: config.rtp_listen,
        rtp_advertise: config.rtp_advertise,
        rtp_listen_ipv6: config.rtp_ipv6.map(|rtp| rtp.listen),
        rtp_dscp: config.rtp_dscp,
        sip_dscp: config.sip_dscp,
        rtp_ports: config.rtp_ports.first..=config.rtp_ports.last,
        media_workers: std::thread::available_parallelism().map_or(1, usize::from),
        no_media: Duration::from_secs(u64::from(config.no_media_s)),
        calls_max: shares.calls,
        call_reserve_percent: config.shares.call_reserve_percent,
        connections_max: shares.phones,
        settings: tandem_actors::CallSettings {
            rtp_ipv6: config.rtp_ipv6.map(|rtp| rtp.advertise),
            nat: (!config.nat.local_networks.is_empty()).then(|| Arc::new(config.nat.clone())),
            ..Default::default()
        },
        bounds: tandem_actors::RegistrarLimits { expires_max_s: config.expires_max_s, ..Default::default() },
        fixtures: config.data.join("fixtures"),
        recordings: config.data.join("recordings"),
        nonce_key: cluster.derived_key("sip digest nonces"),
        browser_key: cluster.derived_key("certificate for browsers"),
    }
}

impl Switch {
    /// Creates the switch without starting it.
    pub(super) fn new(
        egress: &Egress,
        services: Services,
        service: ServiceAddresses,
        shares: FileBudget,
        certificates: Certificates,
    ) -> Switch {
        let shown = ApiAdapter {
            cluster: egress.cluster().clone(),
            running: OnceLock::new(),
            line_tests: OnceLock::new(),
        };
        Switch { adapter: Arc::new(shown), egress: egress.clone(), services, service, shares, certificates }
    }

    /// Starts SIP, media and the supervision tree.
    pub(super) async fn start(&self, config: &Config, cluster: &Cluster) -> anyhow::Result<()> {
        let running =
            tandem_actors::start(self.egress.clone(), &self.services, switch_config(config, cluster, self))
                .await?;
        for job in tandem_jobs::full_node_jobs(&self.egress) {
            self.services.spawn(job.name, job.start);
        }
        super::public_side::start(&self.services, cluster, config);
        let (node, engine) = (cluster.clone(), running.media_engine());
        let (request, mode) = (rtp_kernel::request(config), config.rtp_kernel);
        self.services.spawn("rtp-kernel", move || {
            rtp_kernel::serve(node.clone(), engine.clone(), request.clone(), mode)
        });
        #[cfg(feature = "faults")]
        self.serve_faults(config, cluster, Some(running.clone()));
        self.adapter.running.get_or_init(|| running);
        Ok(())
    }

    /// Opens the test build's fault injection socket.
    #[cfg(feature = "faults")]
    pub(super) fn serve_faults(
        &self,
        config: &Config,
        cluster: &Cluster,
        running: Option<tandem_actors::Switch>,
    ) {
        tokio::spawn(super::faults::serve(
            config.data.clone(),
            running,
            self.services.clone(),
            cluster.clone(),
        ));
    }

    /// The API's handle to the switch.
    pub(super) fn for_api(&self) -> Arc<dyn tandem_api::Switch> {
        Arc::clone(&self.adapter) as Arc<dyn tandem_api::Switch>
    }

    /// Refuses new work, ends calls and waits for their CDRs.
    pub(super) async fn stop(self) {
        self.adapter.cluster.set_probes(Vec::new());
        if let Some(running) = self.adapter.running.get() {
            running.shutdown(SHUTDOWN_GRACE).await;
        }
    }
}

struct ApiAdapter {
    cluster: Cluster,
    running: OnceLock<tandem_actors::Switch>,
    line_tests: OnceLock<Arc<dyn tandem_media::line_test::Responder>>,
}

impl tandem_api::Switch for ApiAdapter {
    fn hangup(&self, call: CallId, by: Principal) -> HangupFuture<'_> {
        Box::pin(async move {
            tracing::info!(%call, ?by, "hang up");
            let running = self.running.get().ok_or(HangupError::NotFound)?;
            running.hang_up(call).await.map_err(|error| match error {
                CallHangupError::NotFound => HangupError::NotFound,
                CallHangupError::Unreachable(why) => HangupError::Unreachable(why),
                CallHangupError::Refused => HangupError::Refused(error.to_string()),
            })
        })
    }

    fn control(
        &self,
        call: CallId,
        order: tandem_state::calls::ControlOrder,
    ) -> tandem_api::ControlFuture<'_> {
        use tandem_actors::CallControlError;
        use tandem_api::ControlError;
        Box::pin(async move {
            let running = self.running.get().ok_or(ControlError::NotFound)?;
            running.control(call, order).await.map_err(|error| match error {
                CallControlError::NotFound => ControlError::NotFound,
                CallControlError::Unreachable(why) => ControlError::Unreachable(why),
                CallControlError::Refused(why) => ControlError::Refused(why),
            })
        })
    }

    fn rerate(&self, cdr: &Cdr, version: tandem_state::ClusterTime) -> Option<Vec<(TenantId, Money)>> {
        self.running.get()?.rerate(cdr, version)
    }

    fn correct_carrier_cost(&self, cdr: &mut Cdr, call: &dyn Fn() -> Vec<Cdr>) {
        if let Some(running) = self.running.get() {
            running.correct_carrier_cost(cdr, call);
        }
    }

    fn explain(&self, tenant: TenantId, from: &str, to: &str) -> Option<ExplanationView> {
        Some(explanation_view(self.running.get()?.explain(tenant, from, to)))
    }

    fn rehearse(
        &self,
        view: &State,
        tenant: TenantId,
        parties: (&str, &str),
        is_inbound: bool,
    ) -> Option<ExplanationView> {
        Some(explanation_view(self.running.get()?.rehearse(view, tenant, parties, is_inbound)))
    }

    fn impact(&self, trial: tandem_api::Trial<'_>) -> Option<ImpactView> {
        Some(impact::of_trial(self.running.get()?, trial))
    }

    fn below_cost(
        &self,
        view: &State,
        at: tandem_state::ClusterTime,
        limit: usize,
    ) -> Option<Vec<BelowCostView>> {
        Some(impact::below_cost(self.running.get()?, view, at, limit))
    }

    fn readiness(&self) -> Result<(), String> {
        if self.cluster.role() == Role::Witness {
            return Err("a witness takes no calls".to_owned());
        }
        match self.running.get() {
            Some(running) => running.readiness(),
            None => Err("the cluster has not committed this node's start yet".to_owned()),
        }
    }

    fn binding_statuses(&self, bindings: Vec<Binding>) -> BindingsFuture<'_> {
        let shown = |status: tandem_state::PhoneStatus| BindingStatus {
            expires: status.expires,
            unreachable: status.unreachable,
        };
        Box::pin(async move {
            match self.running.get() {
                Some(running) => {
                    running.phone_status(&bindings).await.into_iter().map(|held| held.map(shown)).collect()
                }
                None => Vec::new(),
            }
        })
    }

    fn trace(&self, wanted: TraceSelection) -> TraceFuture<'_> {
        let TraceSelection { call, number, host } = wanted;
        let wanted = TraceFilter { call, number, host, ..TraceFilter::default() };
        let shown =
            |TraceEntry { at, node, is_sent, flow, text }| TracedMessage { at, node, is_sent, flow, text };
        Box::pin(async move {
            match self.running.get() {
                Some(running) => running.trace(wanted).await.into_iter().map(shown).collect(),
                None => Vec::new(),
            }
        })
    }

    fn serve_phone(&self, socket: PhoneSocket, client: Option<(std::net::IpAddr, bool)>) {
        match (self.running.get(), socket) {
            (Some(running), PhoneSocket::Plain(stream, read)) => {
                running.serve_websocket(stream, read, client)
            }
            (Some(running), PhoneSocket::Secure(stream, read)) => {
                running.serve_websocket(*stream, read, client)
            }
            (None, _) => {}
        }
    }

    fn line_responder(&self) -> Option<Arc<dyn tandem_media::line_test::Responder>> {
        let running = self.running.get()?;
        Some(Arc::clone(self.line_tests.get_or_init(|| Arc::new(running.line_responder()))))
    }

    fn udp_addresses(&self) -> Vec<std::net::SocketAddr> {
        self.running.get().map(|running| running.udp_addresses()).unwrap_or_default()
    }

    fn refresh_gauges(&self) {
        if let Some(running) = self.running.get() {
            running.refresh_gauges();
        }
    }
}

fn explanation_view(Explanation { steps, outcome, members }: Explanation) -> ExplanationView {
    let steps = steps.into_iter().map(|(step, found)| StepView::new(step.to_owned(), found));
    let to = |outcome: &str, target| DecisionView {
        outcome: outcome.to_owned(),
        target: Some(target),
        cause: None,
        sip: None,
    };
    let decision = match outcome {
        Outcome::Trunk(name) => to("trunk", name),
        Outcome::Extension(number) => to("extension", number),
        Outcome::Flow(name) => to("flow", name),
        Outcome::Call(id) => to("call", id),
        Outcome::Refused(cause, sip) => {
            let cause = serde_json::to_value(cause).ok().and_then(|word| Some(word.as_str()?.to_owned()));
            DecisionView { outcome: "refused".to_owned(), target: None, cause, sip: Some(sip) }
        }
    };
    let members = members.into_iter().map(|Member { number, ring, forwarded_by }| {
        let (result, reason) = match ring {
            Ring::Rings => ("rings", None),
            Ring::Available => ("available", None),
            Ring::Skipped(reason) => ("skipped", Some(reason)),
        };
        ExplainedMemberView { number, result: result.to_owned(), reason, forwarded_by }
    });
    ExplanationView { steps: steps.collect(), decision, members: members.collect() }
}
