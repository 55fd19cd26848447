//! The parcel with an order's handsets.

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{ItemKind, Order, OrderState};
use crate::apply::ApplyStep;
use crate::billing::address::{PostalAddress, check_line};
use crate::bounds::invalid;
use crate::commerce::{Commerce, CommerceEvent, Topic, field_refusal, legacy};
use crate::config::Common;
use crate::config::credentials::check_url;
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// The parcel with an order's handsets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Shipment {
    /// `None` if neither the order nor the tenant's invoice settings had one.
    #[n(1)]
    pub address: Option<PostalAddress>,
    #[n(2)]
    pub shipped: Option<ClusterTime>,
    #[n(3)]
    pub tracking: Tracking,
}

/// How the customer follows a parcel. All is empty for one that staff hand over themselves.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Tracking {
    /// The parcel service.
    #[n(1)]
    pub courier: String,
    #[n(2)]
    pub number: String,
    #[n(3)]
    pub url: String,
}

impl Shipment {
    /// The shipment of a new order, if it has a handset. It goes to `given`, or else to the billing address.
    pub(super) fn of(
        common: &Common,
        tenant: TenantId,
        order: &Order,
        given: Option<&PostalAddress>,
    ) -> Result<Option<Shipment>, Refusal> {
        if legacy::predates_shipments(common)
            || !order.items.iter().any(|item| item.kind == ItemKind::Hardware)
        {
            let unused = invalid("delivery_address", reason!(NotApplicable, "needs an order with a handset"));
            return if given.is_some() { Err(unused) } else { Ok(None) };
        }
        given.map_or(Ok(()), |address| address.check("delivery_address")).map_err(field_refusal)?;
        let billed = || common.tenant(tenant)?.account.as_ref()?.invoices.as_ref()?.postal_address.as_ref();
        Ok(Some(Shipment { address: given.or_else(billed).cloned(), ..Shipment::default() }))
    }
}

impl Order {
    /// Whether staff have yet to send the order's handsets.
    pub fn is_to_ship(&self) -> bool {
        self.state == OrderState::Completed && self.shipment.as_ref().is_some_and(|one| one.shipped.is_none())
    }
}

impl Commerce {
    /// An order that has not failed or been cancelled, and its shipment.
    fn order_with_shipment(&self, tenant: TenantId, id: u64) -> Result<(Order, Shipment), Refusal> {
        let order = self.known_order(tenant, id)?;
        let shipment = order.shipment.clone().filter(|_| order.state <= OrderState::Completed);
        let none = || Refusal::Conflict(reason!(WrongState, "the order has nothing to ship"));
        Ok((order, shipment.ok_or_else(none)?))
    }

    pub(crate) fn set_delivery_address(
        &mut self,
        tenant: TenantId,
        id: u64,
        address: &PostalAddress,
    ) -> Result<(), Refusal> {
        address.check("delivery_address").map_err(field_refusal)?;
        let (order, shipment) = self.order_with_shipment(tenant, id)?;
        if shipment.shipped.is_some() {
            return Err(Refusal::Conflict(reason!(WrongState, "the order has already been shipped")));
        }
        let shipment = Some(Shipment { address: Some(address.clone()), ..shipment });
        self.orders.insert((tenant, id), Arc::new(Order { shipment, ..order }));
        Ok(())
    }
}

/// Records that the parcel has left, or corrects its tracking number, and notifies the customer.
pub(crate) fn ship(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id): (TenantId, u64),
    tracking: &Tracking,
) -> Result<(), Refusal> {
    check_line("courier", &tracking.courier).map_err(field_refusal)?;
    check_line("tracking_number", &tracking.number).map_err(field_refusal)?;
    check_url("tracking_url", &tracking.url).map_err(field_refusal)?;
    let (order, former) = state.commerce.order_with_shipment(tenant, id)?;
    if order.state == OrderState::Pending {
        return Err(Refusal::Conflict(reason!(WrongState, "the order is not completed yet")));
    }
    if former.shipped.is_some() && former.tracking == *tracking {
        return Ok(());
    }
    let shipment =
        Shipment { shipped: former.shipped.or(Some(step.now)), tracking: tracking.clone(), ..former };
    state.commerce.orders.insert((tenant, id), Arc::new(Order { shipment: Some(shipment), ..order }));
    step.commerce_event(tenant, CommerceEvent::Shipment { id, is_shipped: true });
    state.commerce.queue_mail(&state.common, &mut state.outbox, step, tenant, Topic::OrderShipped(id));
    Ok(())
}
