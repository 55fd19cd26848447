//! The tasks that commerce puts into the [`Outbox`].

use tandem_encoding::Record;

use super::debit::Debit;
use super::{DunningAction, PortState};
use crate::apply::ApplyStep;
use crate::commerce::Commerce;
use crate::config::{Common, Handset, Kind, MailRelay};
use crate::ids::TenantId;
use crate::outbox::{Outbox, Task, TaskStatus, legacy};
use crate::shares::{Share, TenantShares, note_hit};
use crate::tables::State;

/// A task of commerce.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Work {
    /// Buys the numbers of an order, or finds out what became of those that were requested before it ended.
    #[n(1)]
    Order(#[n(1)] TenantId, #[n(2)] u64),
    /// Sends, follows or cancels a port order at a supplier with an API.
    #[n(2)]
    Port(#[n(1)] TenantId, #[n(2)] u64),
    /// Gives a number back to its supplier.
    #[n(3)]
    Release(#[n(1)] String),
    /// Starts, follows or refunds a payment.
    #[n(4)]
    Payment(#[n(1)] TenantId, #[n(2)] u64),
    /// Removes a card or a bank account at a gateway: the gateway's name, and its ID of the payment method.
    #[n(5)]
    DetachCard(#[n(1)] String, #[n(2)] String),
    /// Registers the handset with this MAC address at its redirect service if it is a device, and otherwise removes it.
    #[n(6)]
    Redirect(#[n(1)] String),
    /// Sends an e-mail, which has a unique ID.
    #[n(7)]
    Mail(#[n(1)] u64, #[n(2)] TenantId, #[n(3)] Topic),
}

impl Work {
    /// `None` for the provider's own tasks.
    pub fn tenant(&self) -> Option<TenantId> {
        match self {
            Work::Order(tenant, _)
            | Work::Port(tenant, _)
            | Work::Payment(tenant, _)
            | Work::Mail(_, tenant, _) => Some(*tenant),
            Work::Release(_) | Work::DetachCard(..) | Work::Redirect(_) => None,
        }
    }

    /// The name of the system that a task talks to.
    pub fn destination<'a>(&'a self, view: &'a State) -> &'a str {
        let name = match self {
            Work::Order(tenant, id) => {
                (view.commerce.order(*tenant, *id).into_iter().flat_map(|order| &order.items))
                    .find_map(|item| Some(item.line.offer.as_ref()?.supplier.as_str()))
            }
            Work::Port(tenant, id) => {
                view.commerce.port_order(*tenant, *id).map(|port| port.supplier.as_str())
            }
            Work::Release(number) => view.numbers.held().get(number).map(|held| held.supplier.as_str()),
            Work::Payment(tenant, id) => {
                view.commerce.payment(*tenant, *id).map(|payment| payment.gateway.as_str())
            }
            Work::DetachCard(gateway, _) => Some(gateway.as_str()),
            Work::Redirect(mac) => (view.find::<Handset>(TenantId::PROVIDER, mac))
                .and_then(|handset| Some(view.redirect_service_of(handset)?.name.as_str())),
            Work::Mail(..) => Some("e-mail"),
        };
        name.unwrap_or_default()
    }
}

/// The subject of an e-mail. The job writes the text. Numbers are IDs of the tenant's records.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Topic {
    #[n(1)]
    OrderCompleted(#[n(1)] u64),
    #[n(2)]
    OrderFailed(#[n(1)] u64),
    /// Some numbers of a port order have changed to this state, or have a new FOC date.
    #[n(3)]
    PortChanged(#[n(1)] u64, #[n(2)] PortState),
    /// Staff or the supplier added the comment with this index.
    #[n(4)]
    PortComment(#[n(1)] u64, #[n(2)] u32),
    /// To a supplier without an API: a port order, with its documents.
    #[n(5)]
    PortRequest(#[n(1)] u64),
    /// To a supplier without an API: the cancellation of a port order.
    #[n(6)]
    PortCancellation(#[n(1)] u64),
    #[n(7)]
    PaymentReceived(#[n(1)] u64),
    /// An automatic payment failed.
    #[n(8)]
    PaymentFailed(#[n(1)] u64),
    #[n(9)]
    Dunning(#[n(1)] DunningAction),
    /// A restriction or suspension for non-payment has ended.
    #[n(10)]
    ServiceRestored,
    #[n(89, since = 5)]
    OrderShipped(#[n(1)] u64),
    /// A payment was booked by mistake, or an announced debit does not come.
    #[n(90, since = 7)]
    PaymentCancelled(#[n(1)] u64),
    #[n(91, since = 7)]
    ComingPrices,
    /// Confirms the last day of service.
    #[n(92, since = 7)]
    Notice,
    /// The advance notice of a direct debit.
    #[n(97, since = 7)]
    DebitNotice(#[n(1)] u64),
    #[n(98, since = 7)]
    DebitReturned(#[n(1)] u64),
    /// Staff have changed the tenant with others, or will.
    #[n(400, since = 7)]
    CustomerChange(#[n(1)] u64),
    #[n(401, since = 7)]
    CustomerChangeUndone(#[n(1)] u64),
    /// The announcement with this name.
    #[n(402, since = 7)]
    Announcement(#[n(1)] String),
}

impl Commerce {
    pub(crate) fn queue_work(&mut self, common: &Common, outbox: &mut Outbox, work: Work) {
        let known = outbox.work_status(&work).cloned();
        let known = known.unwrap_or_else(|| TaskStatus { since: common.time, ..TaskStatus::default() });
        outbox.insert(Task::Commerce(work), TaskStatus { version: self.next_commerce_id(common), ..known });
    }

    /// Queues an e-mail to a customer. It is dropped if there is no relay or no room, or if the tenant is staged.
    pub(crate) fn queue_mail(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        topic: Topic,
    ) {
        if common.all_of::<MailRelay>(TenantId::PROVIDER).next().is_none() || common.is_staged(tenant) {
            return;
        }
        let share = Share::PendingNotices;
        let (own, all) = (outbox.used_by(tenant, share), outbox.total(share));
        if TenantShares::of(common, self, tenant).check(share, own, all).is_err() {
            return note_hit(step, tenant, share);
        }
        if !legacy::is_work_table_full(common, outbox) {
            self.queue_required_mail(common, outbox, tenant, topic);
        }
    }

    /// Queues an e-mail that is never dropped, such as a port order to its supplier.
    pub(crate) fn queue_required_mail(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        tenant: TenantId,
        topic: Topic,
    ) {
        let id = self.next_commerce_id(common);
        self.queue_work(common, outbox, Work::Mail(id, tenant, topic));
    }

    /// Whether a task's record waits for a result from the other system.
    pub fn is_outstanding(&self, work: &Work) -> bool {
        match *work {
            Work::Order(tenant, id) => self.order(tenant, id).is_some_and(|order| order.awaits_supplier()),
            Work::Port(tenant, id) => self.port_order(tenant, id).is_some_and(|port| port.is_in_progress()),
            Work::Payment(tenant, id) => {
                self.payment(tenant, id).is_some_and(|payment| payment.awaits_gateway())
            }
            Work::Release(_) | Work::DetachCard(..) | Work::Redirect(_) | Work::Mail(..) => false,
        }
    }
}

/// Removes a task, unless it was queued again or its record still waits for the other system.
pub(crate) fn finish_work(state: &mut State, work: &Work, version: u64) {
    let State { common, numbers, commerce, outbox, .. } = state;
    if outbox.work_status(work).is_none_or(|status| status.version != version)
        || commerce.is_outstanding(work)
    {
        return;
    }
    outbox.remove_work(work.clone());
    match work {
        Work::Release(number) => numbers.forget_number(number),
        Work::Mail(_, tenant, Topic::DebitNotice(id)) => Debit::start_notice_period(state, *tenant, *id),
        Work::Redirect(mac) => {
            let since =
                common.index().claims.contains_key(&(Kind::Device, mac.clone())).then_some(common.time);
            common.update_handset(mac, |handset| handset.redirected = since);
        }
        _ => {}
    }
}
