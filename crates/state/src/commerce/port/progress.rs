//! Submits and cancels port orders, and follows each number to its cut-over.

use std::collections::BTreeSet;

use tandem_callflow::reason;

use super::edit::check_portable;
use super::*;
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::billing::money::Money;
use crate::bounds::{ACTION_MAX, excerpt, invalid, truncate};
use crate::commerce::order::funds::Funds;
use crate::commerce::{Commerce, CommerceEvent, Topic, Work, legacy};
use crate::config::{Common, ConfigChange, Extension, Number, NumberSupplier};
use crate::numbers::inventory::NumberState;
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::tables::State;

impl State {
    /// Submits a draft, or submits a corrected order again. The numbers are reserved from now on.
    pub(crate) fn submit_port(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        id: u64,
    ) -> Result<(), Refusal> {
        let mut port = self.commerce.known_port(tenant, id)?;
        if port.state() > PortState::ActionRequired {
            return if port.is_in_progress() {
                Ok(())
            } else {
                Err(Refusal::Conflict(reason!(WrongState as port_order_fixed, "the port order has ended")))
            };
        }
        if port.direction == PortDirection::In {
            // The check covers the numbers that are submitted, so their earlier reservation must not count.
            let is_accepted = |state: PortState| state.is_in_progress() && state > PortState::ActionRequired;
            self.commerce.hold_port_fees(&self.common, tenant, &mut port, is_accepted);
            self.commerce.check_port_in(&self.common, &self.billing, tenant, &port)?;
        }
        let due: Vec<&PortNumber> =
            port.numbers.iter().filter(|one| one.state <= PortState::ActionRequired).collect();
        for PortNumber { number, .. } in due.iter().filter(|one| one.state == PortState::Draft) {
            check_portable(&self.common, &self.numbers, tenant, port.direction, number)?;
            match port.direction {
                PortDirection::In => {
                    let held = self.numbers.hold_number(&self.common, number, NumberState::PortingIn, tenant);
                    (held.order, held.supplier) = (id, port.supplier.clone());
                }
                PortDirection::Out => {
                    self.numbers.hold_number(&self.common, number, NumberState::PortingOut, tenant);
                }
            }
        }
        let updates: Vec<PortUpdate> =
            due.into_iter().map(|one| update_to(one, PortState::Submitted)).collect();
        port.overruled.retain(|one| updates.iter().all(|update| update.number != one.number));
        port.revision = port.revision.saturating_add(1);
        self.commerce.tell_supplier(&self.common, &mut self.outbox, tenant, &port, Topic::PortRequest(id));
        apply_port_updates(self, step, tenant, port, &updates)
    }

    /// Cancels the numbers that have not moved. A supplier with an API must confirm it first.
    pub(crate) fn cancel_port(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        id: u64,
    ) -> Result<(), Refusal> {
        let port = self.commerce.known_port(tenant, id)?;
        if port.state() == PortState::Completed {
            return Err(Refusal::Conflict(reason!(
                WrongState as port_order_fixed,
                "the numbers have already been ported"
            )));
        }
        if port.is_in_progress()
            && self.commerce.tell_supplier(
                &self.common,
                &mut self.outbox,
                tenant,
                &port,
                Topic::PortCancellation(id),
            )
        {
            self.commerce.store_port(&self.common, tenant, PortOrder { is_cancelling: true, ..port });
            return Ok(());
        }
        let updates: Vec<PortUpdate> =
            port.numbers.iter().map(|one| update_to(one, PortState::Cancelled)).collect();
        apply_port_updates(self, step, tenant, port, &updates)
    }
}

impl Commerce {
    fn check_port_in(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        port: &PortOrder,
    ) -> Result<(), Refusal> {
        self.check_may_order(common, billing, tenant)?;
        let required = [
            ("holder.address", port.holder.address.is_some(), "is missing"),
            ("holder.contact", !port.holder.contact.trim().is_empty(), "is missing"),
            ("documents", port.document(PortDocumentKind::Loa).is_some(), "need the signed LOA"),
            (
                "documents",
                port.document(PortDocumentKind::Bill).is_some(),
                "need a recent bill of the losing carrier",
            ),
        ];
        if let Some((field, _, why)) = required.into_iter().find(|(_, is_given, _)| !is_given) {
            return Err(invalid(field, reason!(Required, "{why}")));
        }
        let open = || port.numbers.iter().filter(|one| one.state <= PortState::ActionRequired);
        open().try_for_each(|one| common.check_destination(tenant, one))?;
        let currency = &common.known_tenant(tenant)?.currency;
        let products = || open().filter_map(|one| common.number_product(currency, &one.number));
        let own: Money = products().map(|product| common.price(tenant, product).porting).sum();
        let resold: Option<(TenantId, Money)> =
            common.reseller(tenant).map(|by| (by, products().map(|one| one.wholesale().porting).sum()));
        let funds = Funds { common, billing, commerce: self, tenant };
        for (payer, fees) in std::iter::once((tenant, own)).chain(resold) {
            let needed =
                if legacy::predates_port_holds(common) { fees } else { funds.for_port(payer, port, fees) };
            if needed > Money(0) {
                self.check_funds(common, billing, tenant, payer, needed)?;
            }
        }
        Ok(())
    }

    /// Queues the job for a supplier with an API, or else the e-mail. Returns whether the supplier has an API.
    fn tell_supplier(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        tenant: TenantId,
        port: &PortOrder,
        topic: Topic,
    ) -> bool {
        let supplier = common.find::<NumberSupplier>(TenantId::PROVIDER, &port.supplier);
        let has_api = supplier.map(NumberSupplier::has_api);
        match has_api {
            Some(true) => self.queue_work(common, outbox, Work::Port(tenant, port.id)),
            Some(false) if port.direction == PortDirection::In => {
                self.queue_required_mail(common, outbox, tenant, topic)
            }
            Some(false) | None => {}
        }
        has_api == Some(true)
    }
}

/// Records news from staff, or from the job about the submission `revision`. News about an older one is ignored.
pub(crate) fn update_port(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id, revision): (TenantId, u64, Option<u32>),
    updates: &[PortUpdate],
) -> Result<(), Refusal> {
    let mut port = state.commerce.known_port(tenant, id)?;
    if port.revision == 0 {
        return Err(Refusal::Conflict(reason!(WrongState, "the port order has not been submitted")));
    }
    if revision.is_some_and(|revision| revision != port.revision) {
        return Ok(());
    }
    port.sent_revision = revision.unwrap_or(port.sent_revision);
    let mut updates = updates.to_vec();
    if revision.is_some() {
        updates.iter_mut().for_each(|update| port.yield_to_staff(update));
    } else if !legacy::lets_suppliers_overrule(state) && !port.supplier.is_empty() {
        updates.iter().for_each(|update| port.overrule(&update.number));
    }
    apply_port_updates(state, step, tenant, port, &updates)
}

impl PortOrder {
    /// Keeps what the supplier has reported about a number, before staff change it.
    fn overrule(&mut self, number: &str) {
        if self.overruled.iter().all(|one| one.number != number) {
            self.overruled.extend(self.numbers.iter().find(|one| one.number == number).cloned());
        }
    }

    /// Makes a supplier's update keep the status that staff have set, unless the supplier has news.
    fn yield_to_staff(&mut self, update: &mut PortUpdate) {
        let reported = self.overruled.iter_mut().find(|one| one.number == update.number);
        let current = self.numbers.iter().find(|one| one.number == update.number);
        let Some((reported, current)) = reported.zip(current) else { return };
        let said = (update.state, update.foc.or(reported.foc), &update.reason);
        if said == (reported.state, reported.foc, &reported.reason) {
            truncate(&update.supplier_ref, ACTION_MAX).clone_into(&mut reported.supplier_ref);
            (update.state, update.foc, update.reason) = (current.state, None, current.reason.clone());
        } else {
            self.overruled.retain(|one| one.number != update.number);
        }
    }
}

fn apply_port_updates(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    mut port: PortOrder,
    updates: &[PortUpdate],
) -> Result<(), Refusal> {
    let mut news = BTreeSet::new();
    for update in updates {
        let known = port.numbers.iter_mut().find(|one| one.number == update.number);
        let unknown = || {
            invalid(
                "numbers",
                reason!(UnknownReference, "has {}, which is not in the port order", excerpt(&update.number)),
            )
        };
        let known = known.ok_or_else(unknown)?;
        let former = known.clone();
        if former.state >= PortState::Completed {
            continue;
        }
        known.merge(update)?;
        if (former.state, former.foc, &former.reason) != (known.state, known.foc, &known.reason) {
            news.insert(known.state);
        }
        if former.state != known.state
            && (former.state, known.state) != (PortState::Draft, PortState::Cancelled)
        {
            match port.direction {
                PortDirection::In => follow_port_in(state, step, tenant, port.id, known)?,
                PortDirection::Out => follow_port_out(state, step, tenant, known)?,
            }
        }
    }
    for stage in news {
        step.commerce_event(tenant, CommerceEvent::Port { id: port.id, state: stage });
        if port.revision > 0 {
            state.commerce.queue_mail(
                &state.common,
                &mut state.outbox,
                step,
                tenant,
                Topic::PortChanged(port.id, stage),
            );
        }
    }
    if port.state() >= PortState::Completed {
        (port.is_cancelling, port.holder.pin, port.overruled) = Default::default();
        state.outbox.remove_work(Work::Port(tenant, port.id));
    }
    state.commerce.hold_port_fees(&state.common, tenant, &mut port, PortState::is_in_progress);
    state.commerce.store_port(&state.common, tenant, port);
    Ok(())
}

/// Routes the number once its FOC date is confirmed, and bills it once it has moved.
fn follow_port_in(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    id: u64,
    one: &PortNumber,
) -> Result<(), Refusal> {
    let (config, number) = (state.known_tenant(tenant)?.clone(), one.number.as_str());
    let mut did = state
        .find::<Number>(tenant, number)
        .cloned()
        .unwrap_or_else(|| new_ported_did(&state.common, tenant, one));
    match one.state {
        PortState::Scheduled => {}
        PortState::Completed => {
            state.numbers.hold_number(&state.common, number, NumberState::InService, tenant);
            let product = state.number_product(&config.currency, number).cloned();
            if let Some(product) = product.filter(|_| state.pays_in(tenant, &config.currency)) {
                let resold = state.reseller(tenant).map(|by| (by, product.wholesale().porting.negated()));
                let fees = (state.price(tenant, &product).porting.negated(), resold);
                state.billing.book_one_time_fee(
                    &state.common,
                    step,
                    tenant,
                    fees,
                    &format!(
                        "Porting of {number}, port order {}",
                        crate::commerce::ledger_reference(&state.common, id)
                    ),
                );
                did.product = Some(product.name);
            }
        }
        PortState::Rejected | PortState::Cancelled => {
            return remove_ported_number(state, step, tenant, number);
        }
        PortState::Draft | PortState::ActionRequired | PortState::Submitted => return Ok(()),
    }
    state.change_all(step, [ConfigChange::put(config.name, did)].iter()).map(drop)
}

/// If its destination was deleted meanwhile, the number rings at the tenant's first extension.
fn new_ported_did(common: &Common, tenant: TenantId, one: &PortNumber) -> Number {
    let first = || {
        common.all_of::<Extension>(tenant).next().map(|first| NumberTarget::Extension(first.number.clone()))
    };
    let to = one.to.clone().filter(|_| common.check_destination(tenant, one).is_ok()).or_else(first);
    Number { number: one.number.clone(), to: to.unwrap_or_default(), ..Number::default() }
}

fn follow_port_out(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    one: &PortNumber,
) -> Result<(), Refusal> {
    match one.state {
        PortState::Completed => return remove_ported_number(state, step, tenant, &one.number),
        PortState::Rejected | PortState::Cancelled => {
            state.numbers.hold_number(&state.common, &one.number, NumberState::InService, tenant);
        }
        PortState::Draft | PortState::ActionRequired | PortState::Submitted | PortState::Scheduled => {}
    }
    Ok(())
}

/// Removes a number that another provider has. It does not age, and a range does not offer it again.
fn remove_ported_number(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    number: &str,
) -> Result<(), Refusal> {
    state.numbers.note_ported_out(number, tenant, step.now);
    if state.find::<Number>(tenant, number).is_some() {
        state.change_all(step, [ConfigChange::remove::<Number>(state.tenant_name(tenant), number)].iter())?;
    }
    if state.range_of(number).is_none() {
        state.numbers.forget_number(number);
    }
    Ok(())
}

impl PortNumber {
    fn merge(&mut self, update: &PortUpdate) -> Result<(), Refusal> {
        self.foc = update.foc.or(self.foc);
        match update.state {
            PortState::Draft => return Err(invalid("state", reason!(WrongState, "cannot go back to draft"))),
            PortState::Scheduled if self.foc.is_none() => {
                return Err(invalid("foc", reason!(Required, "is needed to schedule a port")));
            }
            _ => {}
        }
        (self.state, self.reason) = (update.state, truncate(&update.reason, ACTION_MAX).to_owned());
        if !update.supplier_ref.is_empty() {
            truncate(&update.supplier_ref, ACTION_MAX).clone_into(&mut self.supplier_ref);
        }
        Ok(())
    }
}

fn update_to(one: &PortNumber, state: PortState) -> PortUpdate {
    PortUpdate {
        number: one.number.clone(),
        state,
        foc: None,
        supplier_ref: String::new(),
        reason: String::new(),
    }
}
