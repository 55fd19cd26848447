//! Registers ordered handsets at their vendors' redirect services, which send a new phone to its provisioning URL.

use tandem_integrations::redirects::{self, Entry};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::commerce::Work;
use tandem_state::config::{Device, Handset, Kind, RedirectService};
use tandem_state::{Role, State, TenantId};

use crate::outbox::Worker;

#[derive(Default)]
pub(crate) struct Redirects {}

fn service_of<'a>(view: &'a State, mac: &str) -> Option<(&'a RedirectService, &'a Handset)> {
    let handset = view.find::<Handset>(TenantId::PROVIDER, mac)?;
    Some((view.redirect_service_of(handset)?, handset))
}

/// The device's permanent URL, preferably at a node that has a public one.
fn provisioning_url(view: &State, mac: &str) -> Option<String> {
    let (tenant, _) = view.index().claims.get(&(Kind::Device, mac.to_owned()))?;
    let device = view.find::<Device>(*tenant, mac)?;
    let full = view.nodes.records().values().filter(|node| node.role == Role::Full);
    Some(full.min_by_key(|node| node.public_provisioning_url().is_none())?.provisioning_url(&device.secret.0))
}

impl Worker for Redirects {
    const NAME: &'static str = "redirect-services";
    const ADVICE: &'static str =
        "check the service's credentials and the handset's serial number; the tasks are retried";

    fn destination(&self, view: &State, work: &Work) -> Option<String> {
        let Work::Redirect(mac) = work else { return None };
        Some(service_of(view, mac).map(|(service, _)| service.name.clone()).unwrap_or_default())
    }

    async fn perform(&self, egress: &Egress, work: &Work) -> Result<(), RemoteError> {
        let (Work::Redirect(mac), view) = (work, egress.cluster().view()) else { return Ok(()) };
        let Some((service, handset)) = service_of(&view, mac) else { return Ok(()) };
        let entry =
            Entry { mac: mac.clone(), serial: handset.serial.clone(), url: provisioning_url(&view, mac) };
        redirects::update(egress.http(), service, &entry).await
    }
}
