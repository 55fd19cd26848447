//! The credit that an order or a port order needs for its monthly fees.

use super::{ItemKind, Order, OrderItem, OrderState};
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind};
use crate::commerce::plan_change::{PlanChange, billed_extensions, monthly_cost};
use crate::commerce::{Commerce, PortDirection, PortNumber, PortOrder, PortState};
use crate::config::{Addon, Common, Number, Plan, Product};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;

/// Prices the orders of one tenant.
pub(in crate::commerce) struct Funds<'a> {
    pub(in crate::commerce) common: &'a Common,
    pub(in crate::commerce) billing: &'a Billing,
    pub(in crate::commerce) commerce: &'a Commerce,
    pub(in crate::commerce) tenant: TenantId,
}

impl Funds<'_> {
    /// Refuses an order unless each payer has credit for its set-up fees and a whole month, with tax. The payer's
    /// other orders of this month count too: they are not debited yet, and the same credit must not cover them all.
    pub(super) fn check(&self, order: &Order) -> Result<(), Refusal> {
        for payer in std::iter::once(self.tenant).chain(order.reseller) {
            let needed = self.for_order(payer, order);
            if needed > Money(0) {
                self.commerce.check_funds(self.common, self.billing, self.tenant, payer, needed)?;
            }
        }
        Ok(())
    }

    /// The credit that a payer needs for an order.
    pub(super) fn for_order(&self, payer: TenantId, order: &Order) -> Money {
        let items: Vec<&OrderItem> = order.items.iter().filter(|item| self.adds_service(item)).collect();
        let own: Money =
            items.iter().map(|item| self.setup(payer, item).plus(self.monthly(payer, item))).sum();
        if own > Money(0) { own.plus(self.committed(payer, Some(order.id), &items)) } else { Money(0) }
    }

    /// The payer's set-up fee, with tax.
    pub(super) fn setup(&self, payer: TenantId, item: &OrderItem) -> Money {
        let fee = if payer == self.tenant { item.setup } else { item.reseller_setup };
        self.billing.with_added_tax(payer, item.setup_kind(), fee)
    }

    /// The credit that a payer needs to submit a port-in whose porting fees are `fees`, by the same rule.
    pub(in crate::commerce) fn for_port(&self, payer: TenantId, port: &PortOrder, fees: Money) -> Money {
        let monthly = |state: PortState| -> Money {
            let numbers = port.numbers.iter().filter(|one| one.state == state);
            numbers.map(|one| self.ported_monthly(payer, one)).sum()
        };
        let new =
            self.billing.with_added_tax(payer, ChargeKind::OneTime, fees).plus(monthly(PortState::Draft));
        // A number that is submitted again is among the committed ones.
        if new.plus(monthly(PortState::ActionRequired)) > Money(0) {
            new.plus(self.committed(payer, None, &[]))
        } else {
            Money(0)
        }
    }

    fn plan(&self, item: &OrderItem) -> Option<&Plan> {
        self.common.find(TenantId::PROVIDER, &item.line.plan)
    }

    /// A tenant without credit can still keep its plan, or choose a cheaper one.
    fn adds_service(&self, item: &OrderItem) -> bool {
        let change = |plan: &Plan| PlanChange::of(self.common, self.billing, self.tenant, plan);
        self.plan(item).is_none_or(|plan| change(plan) == PlanChange::Immediate)
    }

    /// The payer's monthly fees for this month's other orders: its own, and those of all its customers.
    fn committed(&self, payer: TenantId, except: Option<u64>, new: &[&OrderItem]) -> Money {
        let reseller = self.common.tenant(payer).into_iter();
        let customers = reseller.flat_map(|reseller| self.common.resold_by(&reseller.name)).map(|(id, _)| id);
        let fees_of = |tenant: TenantId| {
            let replaces_plan = tenant == self.tenant && new.iter().any(|item| item.kind == ItemKind::Plan);
            let funds = Funds { tenant, ..*self };
            funds.earlier_monthly(payer, except, replaces_plan).plus(funds.earlier_ports(payer))
        };
        std::iter::once(payer).chain(customers).map(fees_of).sum()
    }

    fn month_start(&self) -> ClusterTime {
        self.billing.accounts().get(&self.tenant).map(|account| account.month_start).unwrap_or_default()
    }

    /// The monthly fees of the numbers that are being ported in, or have moved this month.
    fn earlier_ports(&self, payer: TenantId) -> Money {
        let start = self.month_start();
        let mut sum = Money(0);
        for port in self.commerce.port_orders(self.tenant).filter(|port| port.direction == PortDirection::In)
        {
            for one in &port.numbers {
                let is_recent = one.state == PortState::Completed
                    && one.foc.map_or(port.changed, |foc| foc.min(port.changed)) >= start
                    && self.common.find::<Number>(self.tenant, &one.number).is_some();
                if is_recent || one.state.is_in_progress() {
                    sum = sum.plus(self.ported_monthly(payer, one));
                }
            }
        }
        sum
    }

    /// The payer's price of a whole month of a ported number, with tax.
    pub(super) fn ported_monthly(&self, payer: TenantId, one: &PortNumber) -> Money {
        let (common, tenant) = (self.common, self.tenant);
        let product =
            common.tenant(tenant).and_then(|config| common.number_product(&config.currency, &one.number));
        let Some(product) = product else { return Money(0) };
        let fee =
            if payer == tenant { common.price(tenant, product).monthly } else { product.wholesale().monthly };
        self.billing.with_added_tax(payer, ChargeKind::Number, fee)
    }

    /// The monthly fees of what the tenant has ordered this month, and still has or waits for.
    fn earlier_monthly(&self, payer: TenantId, except: Option<u64>, replaces_plan: bool) -> Money {
        let start = self.month_start();
        let mut seen = std::collections::BTreeSet::new();
        let mut sum = Money(0);
        for other in self.commerce.orders_of(self.tenant).filter(|other| Some(other.id) != except) {
            let is_recent =
                other.state == OrderState::Completed && other.finished.is_some_and(|at| at >= start);
            for item in other.items.iter().filter(|item| !(replaces_plan && item.kind == ItemKind::Plan)) {
                let counts = other.holds_credit() || (is_recent && self.has(item));
                if counts && seen.insert((&item.line.plan, &item.line.product, &item.line.number)) {
                    sum = sum.plus(self.monthly(payer, item));
                }
            }
        }
        sum
    }

    fn has(&self, item: &OrderItem) -> bool {
        match item.kind {
            ItemKind::Plan => self.common.plans_of(self.tenant).any(|plan| plan.name == item.line.plan),
            ItemKind::Number => self.common.find::<Number>(self.tenant, &item.line.number).is_some(),
            ItemKind::Addon => self.common.find::<Addon>(self.tenant, &item.line.product).is_some(),
            ItemKind::Hardware => false,
        }
    }

    /// The payer's price of a whole month of the item, with tax.
    fn monthly(&self, payer: TenantId, item: &OrderItem) -> Money {
        let (common, tenant) = (self.common, self.tenant);
        let times = |price: Money, quantity: u32| Money(price.0.saturating_mul(quantity.into()));
        let wholesale = |plan: &Plan| {
            let beyond = billed_extensions(common, tenant).saturating_sub(plan.included_extensions);
            plan.reseller_monthly.plus(times(plan.reseller_per_extension, beyond))
        };
        let (kind, fee) =
            match (self.plan(item), common.find::<Product>(TenantId::PROVIDER, &item.line.product)) {
                (Some(plan), _) if payer == tenant => (ChargeKind::Plan, monthly_cost(common, tenant, plan)),
                (Some(plan), _) => (ChargeKind::Plan, plan.with_base(common).map(wholesale).sum()),
                (None, Some(product)) => {
                    let price = if payer == tenant { item.monthly } else { product.wholesale().monthly };
                    let quantity = if product.per_extension { billed_extensions(common, tenant) } else { 1 };
                    let kind =
                        if item.kind == ItemKind::Number { ChargeKind::Number } else { ChargeKind::Addon };
                    (kind, times(price, quantity))
                }
                (None, None) => return Money(0),
            };
        self.billing.with_added_tax(payer, kind, fee)
    }
}

impl OrderItem {
    /// The kind of the set-up fee, which decides its taxes.
    pub(super) fn setup_kind(&self) -> ChargeKind {
        if self.kind == ItemKind::Hardware { ChargeKind::Hardware } else { ChargeKind::OneTime }
    }
}
