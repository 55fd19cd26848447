//! Orders. One log entry reserves an order's numbers, stock and money. When its suppliers have delivered, one entry
//! routes the numbers, books the fees and starts the subscriptions. On failure, one entry gives everything back.

mod failure;
pub(super) mod fulfil;
pub(super) mod funds;
mod place;
pub(super) mod quote;
pub(super) mod setup_fees;
pub(super) mod shipment;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

pub use self::setup_fees::BookedFee;
use self::shipment::Shipment;
use crate::billing::address::PostalAddress;
use crate::billing::money::Money;
use crate::command::Principal;
use crate::commerce::Commerce;
use crate::config::{Device, NumberTarget};
use crate::ids::{ClusterTime, TenantId};

/// The state of an order: `pending`, `completed`, `failed` or `cancelled`. Only a completed order costs money.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OrderState {
    #[n(1)]
    Pending,
    #[n(2)]
    Completed,
    #[n(3)]
    Failed,
    #[n(4)]
    Cancelled,
}

/// The kind of an order's item: `plan`, `number`, `hardware` or `addon`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ItemKind {
    #[n(1)]
    Plan,
    #[n(2)]
    Number,
    #[n(3)]
    Hardware,
    #[n(4)]
    Addon,
}

/// One item as it is requested.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct OrderLine {
    /// The product. For a number it may be empty, and is then chosen by prefix.
    #[n(1)]
    pub product: String,
    /// A public plan, in place of a product. It replaces the tenant's other public plans.
    #[n(2)]
    pub plan: String,
    /// The number, in E.164 form.
    #[n(3)]
    pub number: String,
    /// The destination of the number's calls.
    #[n(4)]
    pub to: Option<NumberTarget>,
    #[n(5)]
    pub emergency_address: Option<PostalAddress>,
    /// The supplier of a number that is not in the inventory.
    #[n(6)]
    pub offer: Option<SupplierOffer>,
    /// The answers to the supplier's regulatory requirements, by requirement ID.
    #[n(7)]
    pub requirements: BTreeMap<String, String>,
    /// For hardware: complete devices for a few handsets in stock, because `apply` cannot generate credentials. The
    /// order takes the first that is still free, and keeps it until it ends.
    #[n(8)]
    pub devices: Vec<Device>,
    /// Where the order's handsets go. The first line that has one decides.
    #[n(9, since = 5)]
    pub delivery_address: Option<PostalAddress>,
}

/// A supplier's offer of a number.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SupplierOffer {
    #[n(1)]
    pub supplier: String,
    #[n(2)]
    pub monthly_cost: Money,
    /// Empty if the cost is unknown.
    #[n(3)]
    pub currency: String,
}

/// The progress of an item at its supplier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Delivery {
    /// The supplier has not been asked yet.
    #[n(1)]
    Queued,
    /// The request may have reached the supplier, so it is looked up before it is sent again.
    #[n(2)]
    Sent,
    /// The supplier has delivered the item, or it is from the provider's own stock.
    #[n(3)]
    Delivered,
    /// The supplier does not hold the number for the provider, and never will by this order.
    #[n(4)]
    Failed,
}

/// One item of an order, with its prices as of the order.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OrderItem {
    #[n(1)]
    pub line: OrderLine,
    #[n(2)]
    pub kind: ItemKind,
    /// The label of the product or plan.
    #[n(3)]
    pub title: String,
    #[n(4)]
    pub setup: Money,
    #[n(5)]
    pub monthly: Money,
    /// The set-up fee of the tenant's reseller.
    #[n(6)]
    pub reseller_setup: Money,
    /// The MAC address of the assigned handset.
    #[n(7)]
    pub mac: String,
    #[n(8)]
    pub delivery: Delivery,
    /// The supplier's latest remark for the customer, such as a regulatory review.
    #[n(9)]
    pub note: String,
    /// When the request was first sent.
    #[n(10)]
    pub sent: Option<ClusterTime>,
}

/// A tenant's order.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Order {
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub state: OrderState,
    #[n(3)]
    pub items: Vec<OrderItem>,
    #[n(4)]
    pub currency: String,
    /// The reseller that also pays.
    #[n(5)]
    pub reseller: Option<TenantId>,
    #[n(6)]
    pub author: Principal,
    #[n(7)]
    pub created: ClusterTime,
    #[n(8)]
    pub finished: Option<ClusterTime>,
    /// The reason for a failure.
    #[n(9)]
    pub failure: String,
    /// While set, the order has reserved no money and waits for a payment. It is cancelled at this time.
    #[n(10)]
    pub awaits_payment_until: Option<ClusterTime>,
    #[n(11, since = 5)]
    pub shipment: Option<Shipment>,
    /// The ledger entries of the set-up fees, which a refund corrects.
    #[n(12, since = 5)]
    pub booked: Vec<BookedFee>,
}

/// A job's news about one item.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum DeliveryReport {
    /// The job is about to send the request. Refused if the order has ended, and the job must then not send it.
    #[n(1)]
    Sending,
    /// The supplier is working on it, with this remark for the customer.
    #[n(2)]
    Pending(#[n(1)] String),
    /// The provider holds the number, under this ID of the supplier.
    #[n(3)]
    Delivered(#[n(1)] String),
    /// The provider does not hold the number, for this reason, which the customer sees.
    #[n(4)]
    Failed(#[n(1)] String),
}

impl Order {
    /// The sum of the set-up fees.
    pub fn setup(&self) -> Money {
        self.items.iter().map(|item| item.setup).sum()
    }

    pub(crate) fn awaits_supplier(&self) -> bool {
        let is_open = |item: &OrderItem| item.delivery <= Delivery::Sent;
        self.awaits_payment_until.is_none() && self.items.iter().any(is_open)
    }

    pub(crate) fn holds_credit(&self) -> bool {
        self.state == OrderState::Pending && self.awaits_payment_until.is_none()
    }

    /// The set-up fees of the tenant and of its reseller.
    pub(crate) fn fees(&self, tenant: TenantId) -> impl Iterator<Item = (TenantId, Money)> + use<> {
        let wholesale = self.items.iter().map(|item| item.reseller_setup).sum();
        std::iter::once((tenant, self.setup())).chain(self.reseller.map(|reseller| (reseller, wholesale)))
    }
}

impl Commerce {
    pub fn order(&self, tenant: TenantId, id: u64) -> Option<&Order> {
        self.orders.get(&(tenant, id)).map(|order| &**order)
    }

    /// A tenant's orders, oldest first.
    pub fn orders_of(&self, tenant: TenantId) -> impl DoubleEndedIterator<Item = &Order> {
        super::rows_of(&self.orders, tenant)
    }
}
