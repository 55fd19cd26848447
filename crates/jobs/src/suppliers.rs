//! Buys, ports and releases numbers at suppliers. The procedures are the same for all suppliers, whose clients are in
//! [`tandem_integrations::suppliers`].

mod emergency;
mod orders;
mod port_outs;
mod ports;
mod routing;

use tandem_cluster::Cluster;
use tandem_integrations::suppliers::api::{OwnedNumber, Supplier};
use tandem_integrations::suppliers::error::{self, Refusals, UNAVAILABLE};
use tandem_integrations::suppliers::{Telnyx, Twilio, port_updates};
use tandem_integrations::{Egress, HttpClient, RemoteError};
use tandem_state::commerce::{DeliveryReport, PortDirection, PortOrder, Work};
use tandem_state::config::{Issuer, NumberSupplier, SupplierKind};
use tandem_state::{State, TenantId};

pub(crate) use self::emergency::EmergencyAddresses;
use self::orders::{Doubts, Item};
pub(crate) use self::port_outs::PortOuts;
use self::routing::Connections;
use crate::TextMail;
use crate::outbox::Worker;

fn supplier(view: &State, name: &str) -> Option<NumberSupplier> {
    view.find::<NumberSupplier>(TenantId::PROVIDER, name).cloned()
}

/// The worker for orders, ports and releases.
#[derive(Default)]
pub(crate) struct Numbers {
    connections: Connections,
    doubts: Doubts,
}

/// One run of a task at one supplier.
struct Run<'a, S> {
    worker: &'a Numbers,
    cluster: &'a Cluster,
    supplier: &'a NumberSupplier,
    api: S,
}

impl<S: Supplier> Run<'_, S> {
    async fn connection(&self) -> error::Result<String> {
        self.worker.connections.id(self.cluster, self.supplier, &self.api).await
    }

    async fn route(&self, owned: &OwnedNumber) -> error::Result<()> {
        let connection = self.connection().await?;
        if owned.connection == connection { Ok(()) } else { self.api.route(&owned.id, &connection).await }
    }

    /// Releases a number, unless the account no longer has it.
    async fn release(&self, number: &str) -> error::Result<()> {
        let Some(owned) = self.api.owned(number).await? else { return Ok(()) };
        self.api.release(&owned.id).await.unless_missing().map(drop)
    }
}

impl Numbers {
    fn at<'a, S>(
        &'a self,
        egress: &'a Egress,
        supplier: &'a NumberSupplier,
        api: fn(NumberSupplier, HttpClient) -> S,
    ) -> Run<'a, S> {
        Run {
            worker: self,
            cluster: egress.cluster(),
            supplier,
            api: api(supplier.clone(), egress.http().clone()),
        }
    }

    /// Advances each item, also after another one has had an error.
    async fn order(&self, egress: &Egress, tenant: TenantId, id: u64) -> error::Result<()> {
        let cluster = egress.cluster();
        let (count, mut result) =
            (cluster.view().commerce.order(tenant, id).map_or(0, |order| order.items.len()), Ok(()));
        for index in (0..).take(count) {
            let Some((item, name)) = Item::open(&cluster.view(), tenant, id, index) else { continue };
            let supplier = supplier(&cluster.view(), &name).unwrap_or_default();
            result = result.and(match supplier.kind {
                SupplierKind::Telnyx => self.at(egress, &supplier, Telnyx).buy(&item).await,
                SupplierKind::Twilio => self.at(egress, &supplier, Twilio).buy(&item).await,
                SupplierKind::Email => {
                    item.report(cluster, DeliveryReport::Failed(UNAVAILABLE.to_owned())).await
                }
            });
        }
        result
    }

    async fn port(&self, egress: &Egress, tenant: TenantId, port: &PortOrder) -> error::Result<()> {
        let cluster = egress.cluster();
        let supplier = supplier(&cluster.view(), &port.supplier).unwrap_or_default();
        match (port.direction, supplier.kind) {
            (PortDirection::In, SupplierKind::Telnyx) => {
                self.at(egress, &supplier, Telnyx).port_in(tenant, port).await
            }
            (PortDirection::In, SupplierKind::Twilio) => {
                self.at(egress, &supplier, Twilio).port_in(tenant, port).await
            }
            (PortDirection::Out, SupplierKind::Telnyx) if !port.is_cancelling => {
                self.at(egress, &supplier, Telnyx).follow_port_out(tenant, port).await
            }
            // There is nothing to send or to ask, so a cancellation takes effect at once.
            _ => ports::report_port(cluster, tenant, port, port_updates::updates(port, &[])).await,
        }
    }

    async fn release(&self, egress: &Egress, number: &str) -> error::Result<()> {
        let view = egress.cluster().view();
        let Some(held) = view.numbers.held().get(number) else { return Ok(()) };
        let Some(supplier) = supplier(&view, &held.supplier) else { return Ok(()) };
        match supplier.kind {
            SupplierKind::Telnyx => self.at(egress, &supplier, Telnyx).release(number).await,
            SupplierKind::Twilio => self.at(egress, &supplier, Twilio).release(number).await,
            SupplierKind::Email => {
                let mail = release_mail(&view, &supplier, number, held.since.0);
                mail.send(egress).await
            }
        }
    }
}

/// A repeated mail has the same `Message-ID`.
fn release_mail(view: &State, supplier: &NumberSupplier, number: &str, released_ms: u64) -> TextMail {
    let issuer = view.all_of::<Issuer>(TenantId::PROVIDER).find(|one| one.reseller.is_empty());
    let provider = issuer
        .and_then(|one| one.postal_address.as_ref().map(|address| &address.name).or(one.address.first()));
    TextMail {
        id: format!("release-{}-{released_ms}", number.trim_start_matches('+')),
        sender: provider.map_or("Number management", String::as_str).to_owned(),
        from: None,
        to: supplier.email.clone(),
        subject: format!("Release of {number}"),
        text: format!("Please release the number {number} from our account, and stop charging for it.\n"),
    }
}

impl Worker for Numbers {
    const NAME: &'static str = "number-suppliers";
    const ADVICE: &'static str = "check the supplier's url, api_key and balance; the tasks are retried";

    fn destination(&self, view: &State, work: &Work) -> Option<String> {
        let name = match work {
            Work::Order(tenant, id) => {
                let offer = view
                    .commerce
                    .order(*tenant, *id)
                    .and_then(|order| order.items.iter().find_map(|one| one.line.offer.as_ref()));
                offer.map(|offer| &offer.supplier)
            }
            Work::Port(tenant, id) => view.commerce.port_order(*tenant, *id).map(|port| &port.supplier),
            Work::Release(number) => view.numbers.held().get(number).map(|held| &held.supplier),
            Work::Payment(..) | Work::DetachCard(..) | Work::Redirect(_) | Work::Mail(..) => return None,
        };
        Some(name.cloned().unwrap_or_default())
    }

    async fn perform(&self, egress: &Egress, work: &Work) -> Result<(), RemoteError> {
        match work {
            Work::Order(tenant, id) => self.order(egress, *tenant, *id).await?,
            Work::Port(tenant, id) => {
                let Some(port) = egress.cluster().view().commerce.port_order(*tenant, *id).cloned() else {
                    return Ok(());
                };
                self.port(egress, *tenant, &port).await?;
            }
            Work::Release(number) => self.release(egress, number).await?,
            Work::Payment(..) | Work::DetachCard(..) | Work::Redirect(_) | Work::Mail(..) => {}
        }
        Ok(())
    }
}
