//! The events about orders, ports, payments, invoices and a tenant's standing.

use tandem_encoding::Record;

use super::{OrderState, PaymentState, PortState, Standing};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::event::EventKind;
use crate::ids::TenantId;

/// An event about a tenant's business with the provider.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CommerceEvent {
    #[n(1)]
    Order {
        #[n(1)]
        id: u64,
        #[n(2)]
        state: OrderState,
    },
    /// Some numbers of a port order have changed to this state, or have a new FOC date.
    #[n(2)]
    Port {
        #[n(1)]
        id: u64,
        #[n(2)]
        state: PortState,
    },
    #[n(3)]
    Payment {
        #[n(1)]
        id: u64,
        #[n(2)]
        state: PaymentState,
        #[n(3)]
        amount: Money,
    },
    /// A refund or chargeback. The amount is negative if one was undone.
    #[n(4)]
    PaymentReversed {
        #[n(1)]
        id: u64,
        #[n(2)]
        amount: Money,
    },
    /// An invoice, or with a negative total a credit note.
    #[n(5)]
    InvoiceIssued {
        #[n(1)]
        number: String,
        #[n(2)]
        total: Money,
    },
    #[n(6)]
    InvoicePaid {
        #[n(1)]
        number: String,
    },
    #[n(7)]
    NumberReleased {
        #[n(1)]
        number: String,
    },
    #[n(8)]
    Standing(#[n(1)] Standing),
    /// Staff have frozen the tenant, or with `false` unfrozen it.
    #[n(9, since = 5)]
    Frozen(#[n(1)] bool),
    /// An order's handsets wait for staff, or have been sent.
    #[n(83, since = 5)]
    Shipment {
        #[n(1)]
        id: u64,
        #[n(2)]
        is_shipped: bool,
    },
    /// An operator has rolled the tenant back, or with `false` activated it.
    #[n(230, since = 5)]
    Staged(#[n(1)] bool),
    /// Notice is given or changed, or with `false` withdrawn.
    #[n(250, since = 7)]
    Notice(#[n(1)] bool),
}

impl CommerceEvent {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            CommerceEvent::Order { state: OrderState::Pending, .. } => "order.created",
            CommerceEvent::Order { state: OrderState::Completed, .. } => "order.completed",
            CommerceEvent::Order { state: OrderState::Failed, .. } => "order.failed",
            CommerceEvent::Order { state: OrderState::Cancelled, .. } => "order.cancelled",
            CommerceEvent::Shipment { is_shipped: false, .. } => "order.to_ship",
            CommerceEvent::Shipment { is_shipped: true, .. } => "order.shipped",
            CommerceEvent::Port { .. } => "port.changed",
            CommerceEvent::Payment { state: PaymentState::Pending, .. } => "payment.created",
            CommerceEvent::Payment { state: PaymentState::Succeeded, .. } => "payment.succeeded",
            CommerceEvent::Payment { state: PaymentState::Failed, .. } => "payment.failed",
            CommerceEvent::Payment { state: PaymentState::Cancelled, .. } => "payment.cancelled",
            CommerceEvent::PaymentReversed { .. } => "payment.reversed",
            CommerceEvent::InvoiceIssued { .. } => "invoice.issued",
            CommerceEvent::InvoicePaid { .. } => "invoice.paid",
            CommerceEvent::NumberReleased { .. } => "number.released",
            CommerceEvent::Standing(_) => "account.standing_changed",
            CommerceEvent::Frozen(true) => "account.frozen",
            CommerceEvent::Frozen(false) => "account.unfrozen",
            CommerceEvent::Notice(true) => "account.notice_given",
            CommerceEvent::Notice(false) => "account.notice_withdrawn",
            CommerceEvent::Staged(true) => "tenant.staged",
            CommerceEvent::Staged(false) => "tenant.activated",
        }
    }
}

impl ApplyStep<'_> {
    pub(crate) fn commerce_event(&mut self, tenant: TenantId, event: CommerceEvent) {
        self.event(Some(tenant), EventKind::Commerce(event));
    }
}
