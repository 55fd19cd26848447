//! Owns the provider's business with its tenants: the catalogue, orders, porting, payments, dunning and sign-up.
//!
//! Start reading at [`Action`]. Nothing here talks to another system: `apply` records an intent as [`Work`], a job on
//! the leader carries it out, and a further command reports the result.

mod action;
mod allowance;
pub(crate) mod announcement;
pub mod bank;
pub mod bulk;
pub(crate) mod catalog;
pub(crate) mod customer;
pub(crate) mod cutover;
pub mod debit;
pub(crate) mod dunning;
mod event;
mod freeze;
mod import_map;
pub mod legacy;
mod order;
pub(crate) mod payment;
pub(crate) mod plan_change;
mod port;
pub mod recipients;
mod review;
pub(crate) mod signup;
#[cfg(test)]
mod tests;
mod work;

use std::sync::Arc;

use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::bounds::{RECORDS_KEPT, invalid};
use crate::config::{
    BankAccount, Common, Kind, PaymentGateway, Product, SignupPage, Tenant, ValidationError,
};
use crate::ids::{ClusterTime, TenantId};
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use crate::numbers::inventory::{
    HeldNumber, InventoryEntry, InventoryQuery, InventoryTotals, NumberState,
};
pub use action::{Action, TenantAction};
pub use allowance::{Allowance, DailyUse};
pub use catalog::{Price, ownership};
pub use customer::{Customer, Hold, Probation, Standing};
pub use cutover::{Cutover, CutoverAction, as_if_active};
pub use dunning::{Dunning, DunningAction};
pub use event::CommerceEvent;
pub use freeze::Freeze;
pub use order::quote::{Quote, QuoteRequest};
pub use order::shipment::{Shipment, Tracking};
pub use order::{
    BookedFee, Delivery, DeliveryReport, ItemKind, Order, OrderItem, OrderLine, OrderState, SupplierOffer,
};
pub use payment::{
    AutoTopUp, Card, Dispute, GatewayReport, NewPayment, Payment, PaymentMethod, PaymentState, Refund,
};
pub use plan_change::{NextPlan, PlanChange};
pub use port::requirements::PortRequirement;
pub use port::{
    PortComment, PortDirection, PortDocument, PortDocumentKind, PortForm, PortHolder, PortNumber, PortOrder,
    PortParty, PortState, PortUpdate, RemainingNumbers, check_portable,
};
pub use signup::Signup;
pub(crate) use work::finish_work;
pub use work::{Topic, Work};

/// Records by tenant and ID.
pub type Records<T> = OrdMap<(TenantId, u64), Arc<T>>;

/// How many different values [`order_reference`] has.
pub const ORDER_REFERENCES: u64 = 1_000_000;

/// The number by which people know an order or port order: the last six digits of its ID. It is derived, so it stays
/// the same in every cluster and tells nobody how much a provider sells. Two orders can share one.
pub fn order_reference(id: u64) -> String {
    format!("{:06}", id % ORDER_REFERENCES)
}

/// An order's number in a ledger entry, and so on an invoice.
fn ledger_reference(common: &Common, id: u64) -> String {
    if legacy::quotes_bare_order_ids(common) { id.to_string() } else { order_reference(id) }
}

subject_tables! {
    /// The replicated tables of commerce.
    pub struct Commerce {
        stored {
            23 orders: Records<Order> =>
                Owner::Key(|tenant| (tenant, 0)),
                Bound::Rule("a tenant has few pending orders, ports and payments"),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// The credit that pending orders and port orders have reserved, by payer.
            24 holds: OrdMap<TenantId, Money> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::Stays("pending work finishes where it is");
            25 ports: Records<PortOrder> =>
                Owner::Key(|tenant| (tenant, 0)),
                Bound::Rule("a tenant has few pending orders, ports and payments"),
                Travel::ArchiveAndTrash(Restore::Merged);
            26 payments: Records<Payment> =>
                Owner::Key(|tenant| (tenant, 0)),
                Bound::Rule("a tenant has few pending orders, ports and payments"),
                Travel::Archive(Restore::Untouched, "the rows outlive their tenant");
            /// The payments by their gateways' IDs.
            27 payment_references: OrdMap<String, (TenantId, u64)> =>
                Owner::Row(|(tenant, _)| Some(*tenant)),
                Bound::Rule("a tenant has few pending orders, ports and payments"),
                Travel::ArchiveAndTrash(Restore::Current);
            28 customers: OrdMap<TenantId, Customer> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::ArchiveAndTrash(Restore::Current);
            /// The imported bank transfers of the provider and of each reseller.
            50 transfers: OrdMap<bank::TransferKey, Arc<bank::BankTransfer>> =>
                Owner::Key(|owner| (owner, String::new(), 0)),
                Bound::Rule("only staff import them, and a reseller keeps a limited number"),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// The books of the bank accounts of the provider and of each reseller.
            55 bank_books: OrdMap<TenantId, bank::BankBooks> =>
                Owner::Provider,
                Bound::Rule("only staff import them, and a reseller keeps a limited number"),
                Travel::Stays("they sum entries that stay in this cluster's ledger");
            /// The saved mappings of the provider and of each reseller, by the source of the files.
            60 import_maps: OrdMap<(TenantId, String), Vec<String>> =>
                Owner::Key(|owner| (owner, String::new())),
                Bound::Rule("only staff import them, and a reseller keeps a limited number"),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// The changes of many customers that the provider and each reseller have made.
            1020 customer_changes: Records<bulk::CustomerChange> =>
                Owner::Key(|seller| (seller, 0)),
                Bound::Rule("a seller keeps a limited number, each of a limited number of customers"),
                Travel::Stays("pending work finishes where it is");
            /// The announcements that each tenant was mailed.
            1021 announced: OrdMap<TenantId, announcement::Announced> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::Stays("an announcement is about this cluster");
        }
        head {
            /// The last ID of an order, port order, payment or task.
            last_id: u64,
        }
    }
}

impl Subject for Commerce {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        match kind {
            Kind::Product => state.find::<Product>(owner, key)?.removal_blocker(state),
            Kind::PaymentGateway => state.find::<PaymentGateway>(owner, key)?.removal_blocker(state),
            Kind::Plan | Kind::RateDeck => bulk::removal_blocker(state, kind, key),
            Kind::Tenant if !legacy::deletes_sellers(state) => {
                sales_channel_of(state, key).or_else(|| ownership::removal_blocker(state, key))
            }
            _ => None,
        }
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// A payment gateway, sign-up page or bank account has its reseller's name, so a later tenant of that name would get its customers.
fn sales_channel_of(common: &Common, reseller: &str) -> Option<String> {
    let gateway = common.all_of::<PaymentGateway>(TenantId::PROVIDER).find(|one| one.reseller == reseller);
    let page = common.all_of::<SignupPage>(TenantId::PROVIDER).find(|one| one.reseller == reseller);
    let gateway = gateway.map(|one| format!("is the reseller of payment gateway {}", one.name));
    let bank = common.all_of::<BankAccount>(TenantId::PROVIDER).find(|one| one.reseller == reseller);
    let bank = bank.map(|one| format!("is the reseller of bank account {}", one.name));
    gateway.or_else(|| page.map(|one| format!("is the reseller of sign-up page {}", one.name))).or(bank)
}

fn rows_of<T>(table: &Records<T>, tenant: TenantId) -> impl DoubleEndedIterator<Item = &T> {
    table.range((tenant, 0)..=(tenant, u64::MAX)).map(|(_, one)| &**one)
}

/// Removes and returns the tenant's oldest finished record, if it has as many as are kept.
fn make_room<T>(
    table: &mut Records<T>,
    tenant: TenantId,
    is_finished: impl Fn(&T) -> bool,
) -> Option<Arc<T>> {
    let rows = || table.range((tenant, 0)..=(tenant, u64::MAX));
    rows().nth(RECORDS_KEPT - 1)?;
    let oldest = *rows().find(|(_, one)| is_finished(one))?.0;
    table.remove(&oldest)
}

fn field_refusal(ValidationError { field, why }: ValidationError) -> Refusal {
    invalid(field, why)
}

impl State {
    /// Runs a change, and undoes it and its events if it is refused. Only the refusal's `limit.hit` stays.
    pub(crate) fn atomically<T>(
        &mut self,
        step: &mut ApplyStep<'_>,
        change: impl FnOnce(&mut State, &mut ApplyStep<'_>) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        let (before, effects) = (self.clone(), step.effects.len());
        change(self, step).inspect_err(|refusal| {
            *self = before;
            let mut undone = step.effects.split_off(effects.min(step.effects.len()));
            undone.retain(|effect| crate::shares::is_event_of(&self.common, refusal, effect));
            step.effects.append(&mut undone);
        })
    }
}

impl Commerce {
    /// Detaches the cards of a tenant that is being removed, and drops what other tables have on its payments.
    pub(crate) fn end_business(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
    ) {
        let cards: Vec<String> = self.customer(tenant).cards.iter().map(|card| card.id.clone()).collect();
        // Another system may collect from the cards of a staged tenant.
        let cards = cards.iter().filter(|_| !common.is_staged(tenant));
        cards.for_each(|card| drop(self.remove_card(common, outbox, step, tenant, card)));
        self.erase_bank_details(common, outbox, tenant);
        for payment in rows_of(&self.payments, tenant) {
            outbox.remove_work(Work::Payment(tenant, payment.id));
        }
        let own = self.payment_references.iter().filter(|(_, (owner, _))| *owner == tenant);
        for reference in Vec::from_iter(own.map(|(reference, _)| reference.clone())) {
            self.payment_references.remove(&reference);
        }
    }

    /// Forgets the cards and the mandate that a restored tenant had at its gateway. Its deletion has removed them.
    pub(crate) fn forget_cards(&mut self, tenant: TenantId) {
        if let Some(customer) = self.customers.get_mut(&tenant) {
            customer.cards.clear();
            customer.mandate.take_if(|mandate| mandate.at_gateway().is_some());
        }
    }

    /// A new ID. It follows the clock, so that a cluster that is restored from a backup does not reuse one that a
    /// supplier or gateway has already seen.
    fn next_commerce_id(&mut self, common: &Common) -> u64 {
        self.last_id = self.last_id.saturating_add(1).max(common.time.0);
        self.last_id
    }

    /// The unfinished business that prevents the removal of a tenant or of its account.
    pub(crate) fn open_business(&self, tenant: TenantId) -> Option<String> {
        let order =
            self.orders_of(tenant).find(|one| one.state == OrderState::Pending || one.awaits_supplier());
        let port = || self.port_orders(tenant).find(|one| one.is_in_progress());
        let payment = || self.payments_of(tenant).find(|one| one.awaits_gateway());
        let open = order.map(|one| format!("order {}", one.id));
        let open = open.or_else(|| port().map(|one| format!("port order {}", one.id)));
        let open = open.or_else(|| payment().map(|one| format!("payment {}", one.id)));
        let resold = || self.holds.get(&tenant).map(|_| "order of a customer".to_owned());
        open.or_else(resold).map(|open| format!("has the unfinished {open}: wait for it, or cancel it"))
    }
}

impl Common {
    pub(crate) fn known_tenant(&self, tenant: TenantId) -> Result<&Tenant, Refusal> {
        self.tenant(tenant).ok_or_else(|| Refusal::NoTenant(tenant.to_string()))
    }
}
