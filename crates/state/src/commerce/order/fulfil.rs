//! Completes, fails and cancels orders.

use std::sync::Arc;

use tandem_callflow::reason;

use super::*;
use crate::apply::ApplyStep;
use crate::bounds::{ACTION_MAX, invalid, truncate};
use crate::commerce::{Commerce, CommerceEvent, Topic, Work, legacy, plan_change};
use crate::config::{Addon, Common, ConfigChange, Number};
use crate::numbers::inventory::NumberState;
use crate::outbox::Outbox;
use crate::outcome::{Refusal, stored};
use crate::tables::State;

impl Commerce {
    pub(super) fn known_order(&self, tenant: TenantId, id: u64) -> Result<Order, Refusal> {
        self.order(tenant, id).cloned().ok_or_else(|| Refusal::NoSuch(format!("order {id}")))
    }

    fn close_order(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        mut order: Order,
        state: OrderState,
    ) {
        if order.holds_credit() {
            order.fees(tenant).for_each(|(payer, fees)| self.add_hold(payer, fees.negated()));
        }
        (order.state, order.finished, order.awaits_payment_until) = (state, Some(step.now), None);
        order.items.iter_mut().for_each(|item| item.line.devices.clear());
        step.commerce_event(tenant, CommerceEvent::Order { id: order.id, state });
        if order.is_to_ship() {
            step.commerce_event(tenant, CommerceEvent::Shipment { id: order.id, is_shipped: false });
        }
        match state {
            OrderState::Completed => {
                self.queue_mail(common, outbox, step, tenant, Topic::OrderCompleted(order.id))
            }
            OrderState::Failed => self.queue_mail(common, outbox, step, tenant, Topic::OrderFailed(order.id)),
            OrderState::Pending | OrderState::Cancelled => {}
        }
        self.store_order(outbox, tenant, order);
    }

    fn store_order(&mut self, outbox: &mut Outbox, tenant: TenantId, order: Order) {
        if !order.awaits_supplier() {
            outbox.remove_work(Work::Order(tenant, order.id));
        }
        self.orders.insert((tenant, order.id), Arc::new(order));
    }
}

/// Fails a pending order, or cancels it if there is no `failure`. A number whose request is under way stays reserved
/// until the supplier's answer is known.
fn abandon_order(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    mut order: Order,
    failure: Option<&str>,
) {
    for item in &mut order.items {
        if item.delivery == Delivery::Queued {
            item.delivery = Delivery::Failed;
        }
        give_back(state, tenant, order.id, item);
    }
    truncate(failure.unwrap_or_default(), 2 * ACTION_MAX).clone_into(&mut order.failure);
    let end = if failure.is_some() { OrderState::Failed } else { OrderState::Cancelled };
    state.commerce.close_order(&state.common, &mut state.outbox, step, tenant, order, end);
}

/// Returns an item of an order that has ended to the stock or to its supplier.
fn give_back(state: &mut State, tenant: TenantId, order: u64, item: &OrderItem) {
    let State { common, numbers, commerce, outbox, .. } = state;
    common.update_handset(&item.mac, |handset| handset.order = None);
    let number = item.line.number.as_str();
    let held = numbers.held().get(number);
    let Some(held) = held.filter(|held| held.order == order && held.state == NumberState::Reserved) else {
        return;
    };
    match (item.delivery, held.until) {
        (Delivery::Queued | Delivery::Sent, _) => {}
        (Delivery::Failed, _) => numbers.forget_number(number),
        (Delivery::Delivered, Some(until)) => numbers.age_number(common, number, tenant, until),
        (Delivery::Delivered, None) => numbers.give_up_number(common, outbox, commerce, number),
    }
}

/// Completes a pending order whose items are all delivered, or has its numbers bought.
pub(super) fn advance_order(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, id: u64) {
    let Some(mut order) = state.commerce.order(tenant, id).filter(|one| one.holds_credit()).cloned() else {
        return;
    };
    if order.awaits_supplier() {
        return state.commerce.queue_work(&state.common, &mut state.outbox, Work::Order(tenant, id));
    }
    match state.atomically(step, |state, step| deliver_items(state, step, tenant, &order)) {
        Ok(()) => {
            if legacy::predates_booked_fees(state) {
                legacy::charge_setup_fees(state, step, tenant, &order);
            } else {
                order.booked = setup_fees::charge(&state.common, &mut state.billing, step, tenant, &order);
            }
            state.commerce.close_order(
                &state.common,
                &mut state.outbox,
                step,
                tenant,
                order,
                OrderState::Completed,
            );
        }
        Err(refusal) => {
            let failure = stored::quotation(&state.common, &refusal);
            abandon_order(state, step, tenant, order, Some(&failure));
        }
    }
}

/// Starts the orders and free minutes that waited for a payment, as far as the credit allows.
pub(crate) fn resume_orders(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    let credit = || state.billing.available_credit(&state.common, &state.commerce, tenant);
    if state.billing.awaited_credit(tenant).is_some_and(|awaited| awaited <= credit()) {
        state.billing.release_free_minutes(tenant);
    }
    let waiting: Vec<Order> =
        state.commerce.orders_of(tenant).filter(|one| one.awaits_payment_until.is_some()).cloned().collect();
    for order in waiting {
        if state
            .commerce
            .check_may_order(&state.common, &state.billing, tenant)
            .and_then(|()| state.commerce.reserve_money(&state.common, &state.billing, tenant, &order))
            .is_ok()
        {
            let id = order.id;
            state
                .commerce
                .orders
                .insert((tenant, id), Arc::new(Order { awaits_payment_until: None, ..order }));
            advance_order(state, step, tenant, id);
        }
    }
}

/// Adds the items to the tenant's configuration.
pub(super) fn deliver_items(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) -> Result<(), Refusal> {
    let config = state.known_tenant(tenant)?.clone();
    let mut changes = Vec::new();
    for OrderItem { line, kind, .. } in &order.items {
        let name = config.name.as_str();
        changes.push(match kind {
            ItemKind::Plan => match plan_change::deliver(state, tenant, &line.plan, order.id)? {
                Some(change) => change,
                None => continue,
            },
            ItemKind::Number => {
                state
                    .numbers
                    .hold_number(&state.common, &line.number, NumberState::InService, tenant)
                    .until = None;
                let to = line
                    .to
                    .clone()
                    .ok_or_else(|| invalid("to", reason!(Required as required, "is missing")))?;
                let (product, emergency_address) =
                    (Some(line.product.clone()), line.emergency_address.clone());
                ConfigChange::put(
                    name,
                    Number {
                        number: line.number.clone(),
                        to,
                        product,
                        emergency_address,
                        ..Number::default()
                    },
                )
            }
            ItemKind::Hardware => ConfigChange::put(name, line.devices.first().cloned().unwrap_or_default()),
            ItemKind::Addon => {
                ConfigChange::put(name, Addon { product: line.product.clone(), order: order.id })
            }
        });
    }
    state.change_all(step, changes.iter()).map(drop)
}

/// Cancels a pending order. With `undo`, it also takes back a completed order's items and refunds its fees.
pub(crate) fn cancel_order(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    id: u64,
    undo: bool,
) -> Result<(), Refusal> {
    let order = state.commerce.known_order(tenant, id)?;
    match order.state {
        OrderState::Pending => abandon_order(state, step, tenant, order, None),
        OrderState::Completed if undo => undo_order(state, step, tenant, order)?,
        OrderState::Completed if order.items.len() == 1 && has_next_plan(state, tenant, id) => {
            undo_order(state, step, tenant, order)?;
        }
        OrderState::Completed => {
            let why = reason!(
                WrongState as order_completed,
                "the order is already completed; release its numbers or cancel its add-ons instead"
            );
            return Err(Refusal::Conflict(why));
        }
        OrderState::Failed | OrderState::Cancelled => {}
    }
    Ok(())
}

/// Whether this order has a downgrade that has not started yet.
fn has_next_plan(state: &State, tenant: TenantId, order: u64) -> bool {
    state.commerce.next_plan(&state.common, tenant).is_some_and(|next| next.order == order)
}

/// Takes back a completed order, and refunds what credit notes have not returned already.
fn undo_order(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: Order,
) -> Result<(), Refusal> {
    take_back_items(state, step, tenant, &order)?;
    if has_next_plan(state, tenant, order.id) {
        state.commerce.forget_next_plan(tenant);
    }
    let owed: Vec<TenantId> = if legacy::predates_booked_fees(state) {
        legacy::refund_unless_credited(state, step, tenant, &order)
    } else {
        setup_fees::refund(&state.common, &mut state.billing, step, tenant, &order);
        std::iter::once(tenant).chain(order.reseller).collect()
    };
    state.commerce.close_order(&state.common, &mut state.outbox, step, tenant, order, OrderState::Cancelled);
    for payer in owed {
        state.use_refund(step, payer);
    }
    Ok(())
}

fn take_back_items(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) -> Result<(), Refusal> {
    let (name, mut changes) = (state.tenant_name(tenant), Vec::new());
    for OrderItem { line, mac, .. } in &order.items {
        let is_held = state.numbers.held().get(&line.number).is_some_and(|held| held.order == order.id);
        if is_held && state.find::<Number>(tenant, &line.number).is_some() {
            changes.push(ConfigChange::remove::<Number>(&name, &line.number));
        }
        if state.find::<Addon>(tenant, &line.product).is_some_and(|addon| addon.order == order.id) {
            changes.push(ConfigChange::remove::<Addon>(&name, &line.product));
        }
        changes.extend(state.find::<Device>(tenant, mac).map(|_| ConfigChange::remove::<Device>(&name, mac)));
    }
    state.change_all(step, changes.iter())?;
    for item in &order.items {
        state
            .common
            .update_handset(&item.mac, |one| one.order = one.order.filter(|by| *by != (tenant, order.id)));
    }
    Ok(())
}

/// Records a job's news about the item with this index. News about an item that is settled changes nothing.
pub(crate) fn report_delivery(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id, index): (TenantId, u64, u32),
    report: &DeliveryReport,
) -> Result<(), Refusal> {
    let mut order = state.commerce.known_order(tenant, id)?;
    let is_pending = order.holds_credit();
    let item = order
        .items
        .get_mut(index as usize)
        .ok_or_else(|| invalid("item", reason!(UnknownReference as not_found, "does not exist")))?;
    let is_open = item.delivery <= Delivery::Sent;
    match report {
        DeliveryReport::Sending if is_pending && is_open => {
            (item.delivery, item.sent) = (Delivery::Sent, item.sent.or(Some(step.now)));
        }
        DeliveryReport::Sending => {
            return Err(Refusal::Conflict(reason!(WrongState, "the item must not be sent")));
        }
        _ if !is_open => return Ok(()),
        DeliveryReport::Pending(note) => truncate(note, ACTION_MAX).clone_into(&mut item.note),
        DeliveryReport::Delivered(reference) => {
            (item.delivery, item.note) = (Delivery::Delivered, String::new());
            state.numbers.note_supplier_ref(&item.line.number, truncate(reference, ACTION_MAX));
        }
        DeliveryReport::Failed(_) => item.delivery = Delivery::Failed,
    }
    let item = item.clone();
    state.commerce.store_order(&mut state.outbox, tenant, order.clone());
    match (order.state, report) {
        (OrderState::Pending, DeliveryReport::Failed(why)) => {
            abandon_order(state, step, tenant, order, Some(&format!("{}: {why}", item.line.number)));
        }
        (OrderState::Pending, DeliveryReport::Delivered(_)) => advance_order(state, step, tenant, id),
        (OrderState::Pending, _) => {}
        _ => give_back(state, tenant, id, &item),
    }
    Ok(())
}
