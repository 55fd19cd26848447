//! Follows the port-outs that Telnyx announces, so that a number that has left is no longer billed.

use std::collections::BTreeMap;
use std::time::Duration;

use tandem_integrations::suppliers::api::{RemotePort, Stage, open_numbers};
use tandem_integrations::suppliers::error::Result;
use tandem_integrations::suppliers::port_updates::updates;
use tandem_integrations::suppliers::{PortOut, Telnyx};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::bounds::{DISPLAY_NAME_MAX, truncate};
use tandem_state::commerce::{
    Action, NumberState, PortDirection, PortForm, PortHolder, PortOrder, PortState, TenantAction,
};
use tandem_state::config::{NumberSupplier, SupplierKind};
use tandem_state::{ClusterTime, Reply, State, TenantId};

use super::Run;
use super::ports::report_port;
use crate::outbox::report;
use crate::runner::{Failure, Job};

/// The job looks this far back for new port-outs.
const HORIZON_MS: u64 = 60 * 24 * 3_600_000;

/// The job that opens a port order for each new port-out.
pub(crate) struct PortOuts(pub(crate) Egress);

impl PortOuts {
    /// A port order that the state refuses does not hide the later ones.
    async fn discover(&self, supplier: &NumberSupplier) -> Result<()> {
        let since = ClusterTime(self.0.cluster().now().0.saturating_sub(HORIZON_MS)).rfc3339();
        let mut result = Ok(());
        for announced in Telnyx(supplier.clone(), self.0.http().clone())
            .port_outs(&[("filter[inserted_at][gte]", &since)])
            .await?
        {
            for (tenant, form) in forms(&self.0.cluster().view(), &supplier.name, &announced) {
                result = result.and(self.open(tenant, form).await);
            }
        }
        result
    }

    /// The state creates one port order for each reference, so this can be repeated.
    async fn open(&self, tenant: TenantId, form: PortForm) -> std::result::Result<(), RemoteError> {
        let create = Action::Tenant(tenant, TenantAction::CreatePort(Box::new(form)));
        let reply = crate::propose(self.0.cluster(), create.into()).await??;
        let Reply::Placed(id) = reply else { return Ok(()) };
        report(self.0.cluster(), tenant, TenantAction::SubmitPort(id)).await
    }
}

/// The port orders for the announced numbers that are in service, one for each tenant.
fn forms(view: &State, supplier: &str, PortOut { remote, carrier }: &PortOut) -> Vec<(TenantId, PortForm)> {
    let carrier = truncate(carrier, DISPLAY_NAME_MAX).replace(char::is_control, " ");
    let mut forms = BTreeMap::new();
    for one in remote.numbers.iter().filter(|_| remote.stage != Stage::Cancelled) {
        let Some((tenant, _)) = view.find_did(&one.number) else { continue };
        let held = view.numbers.held().get(&one.number);
        // A number that came back after its port-out has been in service only since then.
        let is_earlier = |since| remote.stage == Stage::Completed && one.foc.is_some_and(|foc| foc < since);
        if held.is_some_and(|held| held.state != NumberState::InService || is_earlier(held.since))
            || is_followed(view, tenant, remote)
        {
            continue;
        }
        let form = forms.entry(tenant).or_insert_with(|| PortForm {
            direction: PortDirection::Out,
            holder: PortHolder { carrier: carrier.clone(), ..PortHolder::default() },
            supplier: supplier.to_owned(),
            supplier_ref: remote.id.clone(),
            ..PortForm::default()
        });
        form.numbers.push((one.number.clone(), None));
    }
    forms.into_iter().collect()
}

fn is_followed(view: &State, tenant: TenantId, remote: &RemotePort) -> bool {
    let mut numbers = view.commerce.port_orders(tenant).flat_map(|port| &port.numbers);
    numbers.any(|one| one.supplier_ref == remote.id && one.state != PortState::Draft)
}

impl Job for PortOuts {
    type Key = String;
    const NAME: &'static str = "port-outs";
    const INTERVAL: Duration = Duration::from_secs(5);
    const PAUSE: Duration = Duration::from_secs(300);
    const RETRY: Duration = Duration::from_secs(300);

    fn keys(&self) -> Vec<String> {
        let view = self.0.cluster().view();
        let all = view.all_of::<NumberSupplier>(TenantId::PROVIDER);
        let has_numbers = |name: &String| view.numbers.held().values().any(|held| held.supplier == *name);
        all.filter(|one| one.kind == SupplierKind::Telnyx && has_numbers(&one.name))
            .map(|one| one.name.clone())
            .collect()
    }

    async fn run(&self, name: &String, _: u32) -> Result<()> {
        let Some(supplier) = super::supplier(&self.0.cluster().view(), name) else { return Ok(()) };
        self.discover(&supplier).await
    }

    fn log_failure(&self, supplier: &String, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(supplier, why = failure.error, "cannot read a supplier's port-outs; will retry");
        }
    }
}

impl Run<'_, Telnyx> {
    /// Follows a port-out that Telnyx has announced. Staff report the progress of one that they have entered.
    pub(super) async fn follow_port_out(&self, tenant: TenantId, port: &PortOrder) -> Result<()> {
        let Some(first) = open_numbers(port).find(|one| !one.supplier_ref.is_empty()) else { return Ok(()) };
        let announced = self.api.port_outs(&[("filter[phone_number]", &first.number)]).await?;
        let found: Vec<RemotePort> = announced
            .into_iter()
            .map(|one| one.remote)
            .filter(|remote| remote.id == first.supplier_ref)
            .collect();
        report_port(self.cluster, tenant, port, updates(port, &found)).await
    }
}
