//! JSON types for orders.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::commerce::{Delivery, ItemKind, Order, OrderItem, OrderState, order_reference};
use tandem_state::config::{NumberTarget, PostalAddress};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::catalog::{NextPlanView, price_text};
use crate::time::rfc3339;
use crate::views::{non_empty, principal};

/// A new order. It is delivered as a whole or not at all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderBody {
    /// Items. The numbers, handsets, add-ons and plan to order.
    /// Example: `[{"product": "uk-did", "number": "+442079460100", "to": {"extension": "101"}}]`.
    pub items: Vec<OrderItemBody>,
    /// Delivery address. Where the handsets go. If omitted, it is the postal address of the tenant's invoices; without
    /// one, add it to the order later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery_address: Option<PostalAddress>,
}

/// How the customer can follow a parcel. Leave all out for handsets that are handed over in person.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TrackingBody {
    /// Courier. The parcel service. Example: `"DHL"`.
    pub courier: String,
    /// Tracking number. The courier's number of the parcel. Example: `"00340434161094015902"`.
    pub tracking_number: String,
    /// Tracking URL. The courier's page for the parcel. Example: `"https://courier.example/00340434161094015902"`.
    pub tracking_url: String,
}

/// The state of a shipment: `waiting` for its order to complete, `to_ship`, `shipped`, or `cancelled` with its order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ShipmentState {
    Waiting,
    ToShip,
    Shipped,
    Cancelled,
}

/// The parcel with an order's handsets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShipmentView {
    /// State. Staff send the parcels that are `to_ship`.
    pub state: ShipmentState,
    /// Delivery address. Null if the customer has given none.
    pub address: Option<PostalAddress>,
    /// Shipped. When staff sent the parcel.
    #[schema(format = DateTime)]
    pub shipped: Option<String>,
    /// Courier. The parcel service. Example: `"DHL"`.
    pub courier: Option<String>,
    /// Tracking number. The courier's number of the parcel. Example: `"00340434161094015902"`.
    pub tracking_number: Option<String>,
    /// Tracking URL. The courier's page for the parcel. Example: `"https://courier.example/00340434161094015902"`.
    pub tracking_url: Option<String>,
}

impl ShipmentView {
    fn of(order: &Order) -> Option<ShipmentView> {
        let shipment = order.shipment.as_ref()?;
        let state = match order.state {
            _ if shipment.shipped.is_some() => ShipmentState::Shipped,
            OrderState::Pending => ShipmentState::Waiting,
            OrderState::Completed => ShipmentState::ToShip,
            OrderState::Failed | OrderState::Cancelled => ShipmentState::Cancelled,
        };
        Some(ShipmentView {
            state,
            address: shipment.address.clone(),
            shipped: shipment.shipped.map(rfc3339),
            courier: non_empty(&shipment.tracking.courier),
            tracking_number: non_empty(&shipment.tracking.number),
            tracking_url: non_empty(&shipment.tracking.url),
        })
    }
}

/// One item of a new order: a number, a handset, an add-on or a plan.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OrderItemBody {
    /// Product. The name of a product of the catalogue. If omitted for a number, the number's prefix decides.
    /// Example: `"uk-did"`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub product: String,
    /// Number. For a number: one of the available numbers. Example: `"+442079460100"`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub number: String,
    /// Destination. Required for a number: the extension, call flow, queue or conference room that gets its calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<NumberTarget>,
    /// Plan. A public plan, in place of a product. It replaces the tenant's other public plan: at once, or if it costs
    /// less with the next month. Example: `"office"`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub plan: String,
    /// Extension. For a handset: the extension that it registers as. If omitted, assign the device later.
    /// Example: `"101"`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub extension: String,
    /// Emergency address. For a number: the place to which emergency services are sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub emergency_address: Option<PostalAddress>,
    /// Regulatory requirements. For a number: the answers to its requirements, by their IDs.
    /// Example: `{"contact-name": "Ann Baker"}`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub requirements: BTreeMap<String, String>,
}

/// A tenant's order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderView {
    /// Order ID. The order's unique ID. Example: `"1795353382000"`.
    pub id: String,
    /// Order number. The last six digits of the ID, which people quote and search for. It need not be unique.
    /// Example: `"382000"`.
    #[serde(default)]
    #[schema(required = true)]
    pub reference: String,
    /// Tenant. The tenant that ordered. Example: `"acme"`.
    pub tenant: String,
    /// State. Only a completed order costs money.
    pub state: OrderState,
    /// Summary. The items in one line. Example: `"+442079460100, Yealink T54W"`.
    pub summary: String,
    /// Items. The ordered items, with their prices at the time of the order.
    pub items: Vec<OrderItemView>,
    /// Set-up fees. The sum that is charged when the order completes. Example: `"2.00"`.
    pub setup: String,
    /// Monthly fees. The sum of the items' monthly fees. Example: `"1.00"`.
    pub monthly: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Author. The origin of the order: `user:<email>`, `token:<id>` or `node:<name>`. Example: `"token:admin"`.
    pub author: String,
    /// Created. When the order was placed.
    #[schema(format = DateTime)]
    pub created: String,
    /// Finished. When the order completed, failed or was cancelled.
    #[schema(format = DateTime)]
    pub finished: Option<String>,
    /// Failure. The reason why the order failed. Example: `"+442079460100 is no longer available"`.
    pub failure: Option<String>,
    /// Payment deadline. The first order of a new customer waits for its payment until this time.
    #[schema(format = DateTime)]
    pub awaits_payment_until: Option<String>,
    /// Shipment. The parcel, if the order has handsets.
    #[serde(default)]
    pub shipment: Option<ShipmentView>,
    /// Next plan. Set while the order's plan waits for the next month.
    #[serde(default)]
    pub next_plan: Option<NextPlanView>,
}

/// One item of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderItemView {
    /// Kind. A plan, a number, hardware or an add-on.
    pub kind: ItemKind,
    /// Title. The name of the product or plan for customers. Example: `"UK geographic number"`.
    pub title: String,
    /// Product. The product's name. Null for a plan. Example: `"uk-did"`.
    pub product: Option<String>,
    /// Plan. The plan's name. Example: `"office"`.
    pub plan: Option<String>,
    /// Number. The ordered DID. Example: `"+442079460100"`.
    pub number: Option<String>,
    /// Destination. The destination of a number, or the extension of a handset.
    pub to: Option<NumberTarget>,
    /// MAC address. The assigned handset. Example: `"001565aabbcc"`.
    pub mac: Option<String>,
    /// Emergency address. The address that was given for the number.
    pub emergency_address: Option<PostalAddress>,
    /// Set-up fee. The one-time price. Example: `"2.00"`.
    pub setup: String,
    /// Monthly fee. The price of a whole month. Example: `"1.00"`.
    pub monthly: String,
    /// Waiting. The order is pending, and the supplier has not delivered this item yet.
    pub waiting: bool,
    /// Note. The latest remark on the delivery. Example: `"The regulator is reviewing the address"`.
    pub note: Option<String>,
    /// Supplier. The supplier of the number. Only operators get it. Example: `"telnyx"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supplier: Option<String>,
}

impl OrderView {
    pub fn of(state: &State, tenant: TenantId, order: &Order, for_operator: bool) -> OrderView {
        let names =
            order.items.iter().map(|item| non_empty(&item.line.number).unwrap_or_else(|| item.title.clone()));
        OrderView {
            id: order.id.to_string(),
            reference: order_reference(order.id),
            tenant: state.tenant_name(tenant),
            state: order.state,
            summary: names.collect::<Vec<_>>().join(", "),
            items: order.items.iter().map(|item| OrderItemView::of(order, item, for_operator)).collect(),
            setup: price_text(order.setup(), &order.currency),
            monthly: price_text(order.items.iter().map(|item| item.monthly).sum(), &order.currency),
            currency: order.currency.clone(),
            author: principal(state, &order.author),
            created: rfc3339(order.created),
            finished: order.finished.map(rfc3339),
            failure: non_empty(&order.failure_text(state, tenant)),
            awaits_payment_until: order
                .awaits_payment_until
                .filter(|_| order.finished.is_none())
                .map(rfc3339),
            shipment: ShipmentView::of(order),
            next_plan: NextPlanView::of(state, tenant).filter(|next| next.order == order.id.to_string()),
        }
    }
}

impl OrderItemView {
    fn of(order: &Order, item: &OrderItem, for_operator: bool) -> OrderItemView {
        let line = &item.line;
        OrderItemView {
            kind: item.kind,
            title: item.title.clone(),
            product: non_empty(&line.product),
            plan: non_empty(&line.plan),
            number: non_empty(&line.number),
            to: line.to.clone(),
            mac: non_empty(&item.mac),
            emergency_address: line.emergency_address.clone(),
            setup: price_text(item.setup, &order.currency),
            monthly: price_text(item.monthly, &order.currency),
            waiting: order.state == OrderState::Pending && item.delivery <= Delivery::Sent,
            note: non_empty(&item.note),
            supplier: line.offer.as_ref().filter(|_| for_operator).map(|offer| offer.supplier.clone()),
        }
    }
}
