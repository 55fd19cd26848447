//! Creates and edits port orders, and adds their documents and comments.

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_callflow::reason;

use super::*;
use crate::apply::ApplyStep;
use crate::billing::address::check_line;
use crate::bounds::{
    ACTION_MAX, PENDING_MAX, PORT_NUMBERS_MAX, check_len, check_non_blank_len, excerpt, invalid,
};
use crate::commerce::{Commerce, Topic, Work, field_refusal, make_room};
use crate::config::{Common, Number, NumberSupplier, Resource, check_e164, check_email};
use crate::numbers::Numbers;
use crate::numbers::inventory::NumberState;
use crate::outbox::Outbox;
use crate::outcome::Refusal;

const DOCUMENTS_MAX: u32 = 10;
const COMMENTS_MAX: u32 = 200;
const COMMENT_BYTES_MAX: usize = 2_000;

impl PortHolder {
    fn check(&self) -> Result<(), Refusal> {
        let lines = [
            ("holder.contact", &self.contact),
            ("holder.carrier", &self.carrier),
            ("holder.pin", &self.pin.0),
        ];
        let mut lines = lines.into_iter().chain([("holder.account_number", &self.account_number)]);
        lines.try_for_each(|(field, text)| check_line(field, text)).map_err(field_refusal)?;
        self.address
            .as_ref()
            .map_or(Ok(()), |address| address.check("holder.address"))
            .map_err(field_refusal)?;
        if self.email.is_empty() {
            Ok(())
        } else {
            check_email("holder.email", &self.email).map_err(field_refusal)
        }
    }
}

impl PortForm {
    fn check_billing_numbers(&self) -> Result<(), Refusal> {
        const NEW: &str = "holder.new_billing_number";
        let PortHolder { billing_number, new_billing_number, remaining_numbers, .. } = &self.holder;
        for (field, number) in [("holder.billing_number", billing_number), (NEW, new_billing_number)] {
            if !number.is_empty() {
                check_e164(field, number).map_err(field_refusal)?;
            }
        }
        let is_ported = |number: &String| self.numbers.iter().any(|(own, _)| own == number);
        let stays = |number: &String| !number.is_empty() && !is_ported(number);
        if *remaining_numbers == Some(RemainingNumbers::Keep)
            && !stays(billing_number)
            && !stays(new_billing_number)
        {
            return Err(invalid(
                NEW,
                reason!(Required as not_a_staying_number, "must be one of the numbers that stay"),
            ));
        }
        Ok(())
    }
}

impl Commerce {
    pub(super) fn known_port(&self, tenant: TenantId, id: u64) -> Result<PortOrder, Refusal> {
        self.port_order(tenant, id).cloned().ok_or_else(|| Refusal::NoSuch(format!("port order {id}")))
    }

    pub(super) fn store_port(&mut self, common: &Common, tenant: TenantId, mut port: PortOrder) {
        if self.port_order(tenant, port.id) != Some(&port) {
            port.changed = common.time;
            self.ports.insert((tenant, port.id), Arc::new(port));
        }
    }

    /// Creates a draft and returns its ID.
    pub(crate) fn create_port(
        &mut self,
        common: &Common,
        numbers: &Numbers,
        tenant: TenantId,
        form: &PortForm,
    ) -> Result<u64, Refusal> {
        let has_reference =
            |port: &&PortOrder| port.numbers.iter().any(|one| one.supplier_ref == form.supplier_ref);
        if let Some(known) =
            self.port_orders(tenant).filter(|_| !form.supplier_ref.is_empty()).find(has_reference)
        {
            return Ok(known.id);
        }
        let open = self.port_orders(tenant).filter(|port| port.state() < PortState::Completed).count();
        if form.direction == PortDirection::In && open >= PENDING_MAX as usize {
            return Err(Refusal::LimitReached { name: "open port orders".to_owned(), limit: PENDING_MAX });
        }
        make_room(&mut self.ports, tenant, |old| old.state() >= PortState::Completed);
        let id = self.next_commerce_id(common);
        let port = PortOrder { id, direction: form.direction, created: common.time, ..PortOrder::default() };
        self.fill_in(common, numbers, tenant, port, form).map(|()| id)
    }

    /// Replaces the form. After the submission, its numbers and supplier cannot change.
    pub(crate) fn edit_port(
        &mut self,
        common: &Common,
        numbers: &Numbers,
        tenant: TenantId,
        id: u64,
        form: &PortForm,
    ) -> Result<(), Refusal> {
        let port = self.known_port(tenant, id)?;
        if port.state() > PortState::ActionRequired {
            return Err(Refusal::Conflict(reason!(
                WrongState as port_order_fixed,
                "a port order can be changed only as a draft or when action is required"
            )));
        }
        self.fill_in(common, numbers, tenant, port, form)
    }

    fn fill_in(
        &mut self,
        common: &Common,
        numbers_tables: &Numbers,
        tenant: TenantId,
        mut port: PortOrder,
        form: &PortForm,
    ) -> Result<(), Refusal> {
        form.holder.check()?;
        form.holder.check_answers()?;
        form.check_billing_numbers()?;
        check_len("supplier_ref", &form.supplier_ref, ACTION_MAX)?;
        let numbers: BTreeSet<&String> = form.numbers.iter().map(|(number, _)| number).collect();
        if numbers.len() != form.numbers.len() || !(1..=PORT_NUMBERS_MAX).contains(&numbers.len()) {
            return Err(invalid(
                "numbers",
                reason!(
                    BadList as bad_number_count(most = PORT_NUMBERS_MAX),
                    "must be 1 to {PORT_NUMBERS_MAX} different numbers"
                ),
            ));
        }
        if port.revision == 0 {
            numbers.iter().try_for_each(|number| {
                check_portable(common, numbers_tables, tenant, port.direction, number)
            })?;
            port.supplier = port_supplier(common, port.direction, form)?;
            let draft = |(number, _): &(String, _)| PortNumber {
                number: number.clone(),
                to: None,
                state: PortState::Draft,
                foc: None,
                supplier_ref: form.supplier_ref.clone(),
                reason: String::new(),
            };
            port.numbers = form.numbers.iter().map(draft).collect();
        } else if numbers != port.numbers.iter().map(|one| &one.number).collect() {
            return Err(invalid(
                "numbers",
                reason!(
                    Immutable as port_order_fixed,
                    "cannot change after the submission; cancel the port order and create a new one"
                ),
            ));
        }
        for one in port.numbers.iter_mut().filter(|_| port.direction == PortDirection::In) {
            one.to =
                form.numbers.iter().find(|(number, _)| *number == one.number).and_then(|(_, to)| to.clone());
            common.check_destination(tenant, one)?;
        }
        let pin = if form.holder.pin.is_none() { &port.holder.pin } else { &form.holder.pin }.clone();
        (port.holder, port.requested) = (PortHolder { pin, ..form.holder.clone() }, form.requested);
        self.store_port(common, tenant, port);
        Ok(())
    }

    pub(crate) fn add_port_document(
        &mut self,
        common: &Common,
        tenant: TenantId,
        id: u64,
        document: &PortDocument,
    ) -> Result<(), Refusal> {
        let mut port = self.known_port(tenant, id)?;
        if port.state() >= PortState::Completed {
            return Err(Refusal::Conflict(reason!(
                WrongState as port_order_fixed,
                "the port order has ended"
            )));
        }
        check_line("name", &document.name)
            .and(check_line("media_type", &document.media_type))
            .map_err(field_refusal)?;
        let is_replaced = |old: &PortDocument| {
            old.kind == document.kind && (old.kind != PortDocumentKind::Other || old.file == document.file)
        };
        port.documents.retain(|old| !is_replaced(old));
        if port.documents.len() >= DOCUMENTS_MAX as usize {
            return Err(Refusal::LimitReached { name: "documents".to_owned(), limit: DOCUMENTS_MAX });
        }
        port.documents.push(document.clone());
        self.store_port(common, tenant, port);
        Ok(())
    }

    pub(crate) fn comment_on_port(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        (tenant, id): (TenantId, u64),
        comment: &PortComment,
    ) -> Result<(), Refusal> {
        let mut port = self.known_port(tenant, id)?;
        check_non_blank_len("text", &comment.text, COMMENT_BYTES_MAX)?;
        check_len("author", &comment.author, ACTION_MAX)?;
        let is_same = |old: &PortComment| old.party == PortParty::Supplier && old.author == comment.author;
        if comment.party == PortParty::Supplier && port.comments.iter().any(is_same) {
            return Ok(());
        }
        let index = u32::try_from(port.comments.len()).unwrap_or(u32::MAX);
        if index >= COMMENTS_MAX {
            return Err(Refusal::LimitReached { name: "comments".to_owned(), limit: COMMENTS_MAX });
        }
        port.comments.push(PortComment { at: step.now, ..comment.clone() });
        if comment.party != PortParty::Customer {
            self.queue_mail(common, outbox, step, tenant, Topic::PortComment(id, index));
        }
        if comment.party != PortParty::Supplier && outbox.has_work(&Work::Port(tenant, id)) {
            self.queue_work(common, outbox, Work::Port(tenant, id));
        }
        self.store_port(common, tenant, port);
        Ok(())
    }
}

impl Common {
    pub(super) fn check_destination(&self, tenant: TenantId, one: &PortNumber) -> Result<(), Refusal> {
        let did = Number { to: one.to.clone().unwrap_or_default(), ..Number::default() };
        if did.refers_to().iter().all(|to| self.resolves(tenant, &did, to)) {
            return Ok(());
        }
        Err(invalid("to", reason!(UnknownReference, "of {} is missing, or does not exist", one.number)))
    }
}

/// Refuses a number that the tenant cannot port in this direction.
pub fn check_portable(
    common: &Common,
    numbers: &Numbers,
    tenant: TenantId,
    direction: PortDirection,
    number: &str,
) -> Result<(), Refusal> {
    let not_e164 = |_| {
        invalid(
            "numbers",
            reason!(BadNumber as not_e164, "has {:?}, which is not in E.164 form", excerpt(number)),
        )
    };
    check_e164("numbers", number).map_err(not_e164)?;
    let entry = numbers.inventory_entry(common, number).map(|entry| (entry.state, entry.tenant));
    match (direction, entry) {
        (PortDirection::In, None | Some((NumberState::PortedOut, _))) => Ok(()),
        (PortDirection::In, _) => Err(Refusal::Conflict(reason!(
            Duplicate,
            "{number} is already with this provider, or is being ported"
        ))),
        (PortDirection::Out, entry) if entry == Some((NumberState::InService, Some(tenant))) => Ok(()),
        (PortDirection::Out, _) => Err(Refusal::Conflict(reason!(
            WrongState as not_own_number,
            "{number} is not in service at this tenant"
        ))),
    }
}

fn port_supplier(common: &Common, direction: PortDirection, form: &PortForm) -> Result<String, Refusal> {
    let mut all = common.all_of::<NumberSupplier>(TenantId::PROVIDER);
    if form.supplier.is_empty() {
        let serves = |one: &&NumberSupplier| form.numbers.iter().all(|(number, _)| one.serves(number));
        let first = all.find(serves).filter(|_| direction == PortDirection::In);
        return Ok(first.map_or_else(String::new, |one| one.name.clone()));
    }
    let named = all.find(|one| one.name == form.supplier);
    named
        .map(|one| one.name.clone())
        .ok_or_else(|| invalid("supplier", reason!(UnknownReference as not_found, "does not exist")))
}
