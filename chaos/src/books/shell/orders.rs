//! Orders and port orders, with their suppliers.

use serde_json::json;
use tandem_state::commerce::{
    DeliveryReport, OrderLine, OrderState, PortDirection, PortDocument, PortDocumentKind, PortForm,
    PortState, PortUpdate, SupplierOffer, TenantAction,
};
use tandem_state::config::{Addon, ConfigChange, Number, NumberTarget};
use tandem_state::{FileHash, TenantId};

use super::config::of;
use super::{Acted, Mutant, Shell};
use crate::books::facts::Fact;
use crate::books::scenario::Step;
use crate::books::settings::PLANS;

#[derive(Default)]
pub(super) struct Orders {
    pending: Vec<(TenantId, u64)>,
    completed: Vec<(TenantId, u64)>,
}

fn sale_of(order: u64) -> String {
    format!("order {order}")
}

fn to_101() -> Option<NumberTarget> {
    Some(NumberTarget::Extension("101".into()))
}

/// `serial` selects a number that nobody has had.
pub(super) fn line(item: &str, serial: u64) -> OrderLine {
    let number = |prefix: &str| OrderLine {
        number: format!("{prefix}{serial:04}"),
        to: to_101(),
        ..OrderLine::default()
    };
    match item {
        "did" => number("+49301000"),
        "supplied" => {
            let offer = Some(SupplierOffer { supplier: "api".into(), ..SupplierOffer::default() });
            OrderLine { offer, ..number("+49303000") }
        }
        plan if PLANS.contains(&plan) => OrderLine { plan: plan.into(), ..OrderLine::default() },
        addon => OrderLine { product: addon.into(), ..OrderLine::default() },
    }
}

impl Shell {
    pub(super) fn order(&mut self, tenant: TenantId, item: &str) -> Acted {
        if self.mutant == Mutant::AssignsOrderedPlans && PLANS.contains(&item) {
            return self.assign(tenant, item);
        }
        let id = self.commit_for(tenant, TenantAction::PlaceOrder(vec![line(item, self.state.position)]))?;
        self.note_order(tenant, id, if item == "supplied" { "did" } else { item });
        Ok(())
    }

    pub(super) fn note_order(&mut self, tenant: TenantId, id: u64, item: &str) {
        self.orders.pending.push((tenant, id));
        self.facts.push(Fact::OrderPlaced {
            sale: sale_of(id),
            tenant: self.name_of(tenant),
            item: item.into(),
        });
    }

    /// A payment or a credit can complete an order too.
    pub(super) fn note_completed_orders(&mut self) {
        for (tenant, id) in std::mem::take(&mut self.orders.pending) {
            match self.state.commerce.order(tenant, id).map(|order| order.state) {
                Some(OrderState::Pending) => self.orders.pending.push((tenant, id)),
                Some(OrderState::Completed) => {
                    self.orders.completed.push((tenant, id));
                    self.facts.push(Fact::Completed { sale: sale_of(id) });
                }
                Some(OrderState::Failed | OrderState::Cancelled) | None => {}
            }
        }
    }

    pub(super) fn deliver(&mut self, tenant: TenantId, succeeds: bool) -> Acted {
        let &(_, order) =
            self.orders.pending.iter().rfind(|(of, _)| *of == tenant).ok_or("no order waits")?;
        let result = if succeeds { DeliveryReport::Delivered } else { DeliveryReport::Failed };
        for report in [DeliveryReport::Sending, result("by the supplier".into())] {
            self.commit_for(tenant, TenantAction::ReportDelivery { order, item: 0, report })?;
        }
        Ok(())
    }

    pub(super) fn undo(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let own = self.orders.completed.iter().filter(|(of, _)| *of == tenant);
        let &(_, order) = step.pick(own).ok_or("no order")?;
        let before = self.sums.clone();
        self.commit_for(tenant, TenantAction::CancelOrder { order, undo: true })?;
        self.orders.completed.retain(|one| *one != (tenant, order));
        self.facts.push(Fact::OrderUndone { sale: sale_of(order), refunds: self.credits_since(&before) });
        Ok(())
    }

    pub(super) fn release(&mut self, tenant: TenantId, item: &str) -> Acted {
        let name = self.name_of(tenant);
        let change = match item {
            "did" => {
                let did = self.state.all_of::<Number>(tenant).find(|did| did.product.is_some());
                ConfigChange::remove::<Number>(&name, &did.ok_or("no DID")?.number)
            }
            addon => ConfigChange::remove::<Addon>(&name, addon),
        };
        self.configure(vec![change])
    }

    pub(super) fn port(&mut self, tenant: TenantId) -> Acted {
        let number = format!("+49304000{:04}", self.state.position);
        let address = json!({"name": "Customer", "street": "Hauptstr. 1", "city": "Berlin", "country": "DE"});
        let (holder, direction) = (of(json!({"contact": "Ann", "address": address})), PortDirection::In);
        let numbers = [(number.clone(), to_101())].into_iter().collect();
        let form = PortForm { direction, numbers, holder, ..PortForm::default() };
        let port = self.commit_for(tenant, TenantAction::CreatePort(Box::new(form)))?;
        for kind in [PortDocumentKind::Loa, PortDocumentKind::Bill] {
            let (name, media_type) = Default::default();
            let document = PortDocument { kind, name, media_type, bytes: 1, file: FileHash([9; 32]) };
            self.commit_for(tenant, TenantAction::AddPortDocument(port, document))?;
        }
        if let Err(why) = self.commit_for(tenant, TenantAction::SubmitPort(port)) {
            return self.commit_for(tenant, TenantAction::CancelPort(port)).and(Err(why));
        }
        let (supplier_ref, reason) = Default::default();
        let update =
            PortUpdate { number, state: PortState::Completed, foc: Some(self.now), supplier_ref, reason };
        self.commit_for(tenant, TenantAction::UpdatePort { port, revision: None, updates: vec![update] })?;
        self.facts.push(Fact::Ported { tenant: self.name_of(tenant) });
        Ok(())
    }
}
