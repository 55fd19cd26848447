//! Checks, prices and reserves a new order.

use std::sync::Arc;

use tandem_callflow::reason;

use super::fulfil::{advance_order, deliver_items};
use super::funds::Funds;
use super::*;
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::bounds::{ACTION_MAX, ORDER_ITEMS_MAX, PENDING_MAX, excerpt, invalid};
use crate::commerce::{Commerce, CommerceEvent, Standing, field_refusal, legacy, make_room};
use crate::config::{Addon, Common, Handset, Number, NumberSupplier, Plan, Product, ProductKind, check_e164};
use crate::numbers::Numbers;
use crate::numbers::inventory::NumberState;
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::tables::State;

/// How long the first order of a new customer waits for the payment.
const PAYMENT_WAIT_MS: u64 = 2 * 3_600_000;
const REQUIREMENTS_MAX: usize = 20;

impl State {
    /// Places an order and returns its ID. An order from the provider's own stock completes at once.
    pub(crate) fn place_order(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        lines: &[OrderLine],
        awaits_payment: bool,
    ) -> Result<u64, Refusal> {
        self.commerce.check_may_order(&self.common, &self.billing, tenant)?;
        lines.iter().try_for_each(|line| self.billing.check_plan_order(&self.common, tenant, &line.plan))?;
        if !(1..=ORDER_ITEMS_MAX).contains(&lines.len()) {
            return Err(invalid(
                "items",
                reason!(
                    BadList as out_of_range(least = 1, most = ORDER_ITEMS_MAX),
                    "must be {least} to {ORDER_ITEMS_MAX}"
                ),
            ));
        }
        if self.commerce.orders_of(tenant).filter(|order| order.state == OrderState::Pending).count()
            >= PENDING_MAX as usize
        {
            return Err(Refusal::LimitReached { name: "pending orders".to_owned(), limit: PENDING_MAX });
        }
        let id = self.commerce.next_commerce_id(&self.common);
        let mut order = Order {
            id,
            state: OrderState::Pending,
            items: Vec::new(),
            currency: self.known_tenant(tenant)?.currency.clone(),
            reseller: self.reseller(tenant),
            author: step.principal.clone(),
            created: step.now,
            finished: None,
            failure: String::new(),
            awaits_payment_until: awaits_payment.then(|| step.now.plus_ms(PAYMENT_WAIT_MS)),
            shipment: None,
            booked: Vec::new(),
        };
        for line in lines {
            let item = self.commerce.reserve_item(
                &mut self.common,
                &mut self.numbers,
                &self.outbox,
                tenant,
                &order,
                line,
            )?;
            order.items.push(item);
        }
        let address = lines.iter().find_map(|line| line.delivery_address.as_ref());
        order.shipment = Shipment::of(&self.common, tenant, &order, address)?;
        self.commerce.check_number_allowance(&self.common, tenant, &order)?;
        if !awaits_payment {
            self.commerce.reserve_money(&self.common, &self.billing, tenant, &order)?;
        }
        // The delivery must be possible now, so that a wrong destination is refused before a number is bought.
        let mut trial = ApplyStep { effects: Vec::new(), ..*step };
        deliver_items(&mut self.clone(), &mut trial, tenant, &order)?;
        let outbox = &self.outbox;
        make_room(&mut self.commerce.orders, tenant, |old| {
            old.state != OrderState::Pending
                && !old.is_to_ship()
                && !outbox.has_work(&crate::commerce::Work::Order(tenant, old.id))
        });
        step.commerce_event(tenant, CommerceEvent::Order { id, state: order.state });
        self.commerce.orders.insert((tenant, id), Arc::new(order));
        advance_order(self, step, tenant, id);
        Ok(id)
    }
}

impl Commerce {
    /// Refuses a tenant without an account, or in bad standing.
    pub(crate) fn check_may_order(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        billing.account_of(common, tenant)?;
        crate::commerce::cutover::check_active(common, tenant)?;
        if self.standing(common, tenant) == Standing::Active { Ok(()) } else { Err(Refusal::Suspended) }
    }

    fn reserve_item(
        &self,
        common: &mut Common,
        numbers: &mut Numbers,
        outbox: &Outbox,
        tenant: TenantId,
        order: &Order,
        line: &OrderLine,
    ) -> Result<OrderItem, Refusal> {
        let mut item = OrderItem {
            line: OrderLine { plan: line.plan.clone(), ..OrderLine::default() },
            kind: ItemKind::Plan,
            title: String::new(),
            setup: Money(0),
            monthly: Money(0),
            reseller_setup: Money(0),
            mac: String::new(),
            delivery: Delivery::Delivered,
            note: String::new(),
            sent: None,
        };
        if !line.plan.is_empty() {
            let plan = ordered_plan(common, tenant, order, line)?;
            return Ok(OrderItem {
                title: plan.label().into(),
                monthly: common.plan_price(tenant, plan).0,
                ..item
            });
        }
        let product = ordered_product(common, tenant, &order.currency, line)?.clone();
        let price = common.price(tenant, &product);
        (item.title, item.setup, item.monthly) = (product.label().to_owned(), price.setup, price.monthly);
        item.reseller_setup = order.reseller.map_or(Money(0), |_| product.wholesale().setup);
        item.kind = match product.kind {
            ProductKind::Number => {
                Commerce::reserve_number(common, numbers, outbox, tenant, order.id, line, &mut item)?
            }
            ProductKind::Hardware => reserve_handset(common, (tenant, order.id), &product, line, &mut item)?,
            ProductKind::Addon => self.check_addon(common, tenant, order, &product)?,
        };
        item.line.product = product.name;
        Ok(item)
    }

    fn reserve_number(
        common: &Common,
        numbers: &mut Numbers,
        outbox: &Outbox,
        tenant: TenantId,
        order: u64,
        line: &OrderLine,
        item: &mut OrderItem,
    ) -> Result<ItemKind, Refusal> {
        let number = line.number.as_str();
        let is_long = |(id, value): (&String, &String)| id.len().max(value.len()) > ACTION_MAX;
        if line.requirements.len() > REQUIREMENTS_MAX || line.requirements.iter().any(is_long) {
            return Err(invalid(
                "requirements",
                reason!(
                    BadList as bad_entries(most = REQUIREMENTS_MAX, longest = ACTION_MAX),
                    "must be at most {REQUIREMENTS_MAX} of {ACTION_MAX} bytes"
                ),
            ));
        }
        let has_api = |offer: &&SupplierOffer| {
            common
                .find::<NumberSupplier>(TenantId::PROVIDER, &offer.supplier)
                .is_some_and(NumberSupplier::has_api)
        };
        let offer =
            line.offer.as_ref().filter(|_| !numbers.is_in_inventory(common, number)).filter(has_api).cloned();
        if offer.is_none() && !numbers.is_in_stock_for(common, outbox, tenant, number) {
            return Err(Refusal::Conflict(reason!(
                Unavailable as number_taken(number),
                "{number} is not available; choose another number"
            )));
        }
        let held = numbers.hold_number(common, number, NumberState::Reserved, tenant);
        held.order = order;
        if let Some(SupplierOffer { supplier, monthly_cost, currency }) = offer.clone() {
            (held.supplier, held.monthly_cost, held.currency) = (supplier, monthly_cost, currency);
            item.delivery = Delivery::Queued;
        }
        item.line = OrderLine { offer, devices: Vec::new(), delivery_address: None, ..line.clone() };
        Ok(ItemKind::Number)
    }

    fn check_addon(
        &self,
        common: &Common,
        tenant: TenantId,
        order: &Order,
        product: &Product,
    ) -> Result<ItemKind, Refusal> {
        let pending =
            self.orders_of(tenant).filter(|other| other.state == OrderState::Pending).chain([order]);
        let is_ordered = pending.flat_map(|one| &one.items).any(|item| item.line.product == product.name);
        if is_ordered || common.find::<Addon>(tenant, &product.name).is_some() {
            return Err(Refusal::Conflict(reason!(Duplicate, "the account already has {}", product.label())));
        }
        Ok(ItemKind::Addon)
    }

    fn check_number_allowance(
        &self,
        common: &Common,
        tenant: TenantId,
        order: &Order,
    ) -> Result<(), Refusal> {
        let Some(probation) = self.customer(tenant).probation else { return Ok(()) };
        let numbers = |one: &Order| one.items.iter().filter(|item| item.kind == ItemKind::Number).count();
        let pending: usize =
            self.orders_of(tenant).filter(|one| one.state == OrderState::Pending).map(numbers).sum();
        let held = common.all_of::<Number>(tenant).filter(|one| one.number.starts_with('+')).count();
        if numbers(order) > 0 && held + pending + numbers(order) > probation.numbers as usize {
            return Err(Refusal::LimitReached {
                name: "numbers of a new account".to_owned(),
                limit: probation.numbers,
            });
        }
        Ok(())
    }

    /// Reserves the set-up fees.
    pub(super) fn reserve_money(
        &mut self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        order: &Order,
    ) -> Result<(), Refusal> {
        if legacy::accepts_any_credit(common) {
            legacy::check_any_credit(self, common, billing, tenant, order)?;
        } else {
            Funds { common, billing, commerce: self, tenant }.check(order)?;
        }
        order.fees(tenant).for_each(|(payer, fees)| self.add_hold(payer, fees));
        Ok(())
    }

    /// Refuses unless `payer`, the tenant or its reseller, has `amount` of available credit.
    pub(crate) fn check_funds(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        payer: TenantId,
        amount: Money,
    ) -> Result<(), Refusal> {
        let currency = &common.known_tenant(payer)?.currency;
        let missing = amount.minus(billing.available_credit(common, self, payer)).rounded_up(currency);
        let why = match missing > Money(0) {
            false => return Ok(()),
            true if payer == tenant => {
                reason!(
                    InsufficientCredit as credit_short(amount = missing.in_currency(currency), currency),
                    "the account lacks {amount} {currency}; top it up"
                )
            }
            true => reason!(
                InsufficientCredit as ask_provider,
                "the reseller's account has too little credit; contact your provider"
            ),
        };
        Err(Refusal::PaymentRequired(why))
    }

    pub(crate) fn add_hold(&mut self, payer: TenantId, amount: Money) {
        let sum = self.holds.remove(&payer).unwrap_or_default().plus(amount);
        if !sum.is_zero() {
            self.holds.insert(payer, sum);
        }
    }
}

fn ordered_plan<'a>(
    common: &'a Common,
    tenant: TenantId,
    order: &Order,
    line: &OrderLine,
) -> Result<&'a Plan, Refusal> {
    if !line.product.is_empty()
        || !line.number.is_empty()
        || order.items.iter().any(|i| i.kind == ItemKind::Plan)
    {
        return Err(invalid(
            "plan",
            reason!(NotApplicable, "needs an item of its own, and an order can have only one"),
        ));
    }
    let plan = common.find::<Plan>(TenantId::PROVIDER, &line.plan);
    let reseller = &common.known_tenant(tenant)?.reseller;
    let plan =
        plan.filter(|plan| plan.public && plan.currency == order.currency && plan.is_sold_by(reseller));
    plan.ok_or_else(|| {
        invalid(
            "plan",
            reason!(Unavailable as not_on_sale(name = excerpt(&line.plan)), "{name} is not on sale"),
        )
    })
}

fn ordered_product<'a>(
    common: &'a Common,
    tenant: TenantId,
    currency: &'a str,
    line: &OrderLine,
) -> Result<&'a Product, Refusal> {
    let (best, number) = (common.number_product(currency, &line.number), excerpt(&line.number));
    let product = match line.product.as_str() {
        "" if number.is_empty() => Err(invalid("product", reason!(Required as required, "is missing"))),
        "" => best.ok_or_else(|| {
            invalid(
                "number",
                reason!(Unavailable as not_on_sale(name = number), "{number} has no price in {currency}"),
            )
        }),
        name => (common.find::<Product>(TenantId::PROVIDER, name).filter(|product| !product.hidden))
            .ok_or_else(|| {
                invalid(
                    "product",
                    reason!(Unavailable as not_on_sale(name = excerpt(name)), "{name} is not on sale"),
                )
            }),
    }?;
    common.check_product(tenant, &product.name, product.kind).map_err(field_refusal)?;
    if product.kind != ProductKind::Number {
        return if number.is_empty() {
            Ok(product)
        } else {
            Err(invalid("number", reason!(Mismatch, "needs a number product")))
        };
    }
    check_e164("number", &line.number).map_err(field_refusal)?;
    match best {
        Some(best) if best.matched_length(&number) == product.matched_length(&number) => Ok(product),
        Some(best) => Err(invalid("product", reason!(Mismatch, "for {number} is {}", best.name))),
        None => Err(invalid("number", reason!(Mismatch, "{number} does not match the product's prefixes"))),
    }
}

fn reserve_handset(
    common: &mut Common,
    order: (TenantId, u64),
    product: &Product,
    line: &OrderLine,
    item: &mut OrderItem,
) -> Result<ItemKind, Refusal> {
    let is_free = |device: &&Device| {
        let handset = common.find::<Handset>(TenantId::PROVIDER, &device.mac);
        handset.is_some_and(|one| one.product == product.name && common.handset_holder(one).is_none())
    };
    let device = line.devices.iter().find(is_free);
    let device = device.ok_or_else(|| {
        Refusal::Conflict(
            reason!(Unavailable as out_of_stock(name = product.label()), "{name} is out of stock"),
        )
    })?;
    common.update_handset(&device.mac, |handset| handset.order = Some(order));
    item.line.to = device.extension.clone().map(NumberTarget::Extension);
    (item.mac, item.line.devices) = (device.mac.clone(), vec![device.clone()]);
    Ok(ItemKind::Hardware)
}
