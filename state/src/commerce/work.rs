//! The outbox: everything that a job on the leader must do at another system.

use tandem_encoding::Record;

use super::{DunningAction, PortState};
use crate::bounds::{ACTION_MAX, MESSAGES_MAX, truncate};
use crate::commerce::Commerce;
use crate::config::{Common, Handset, Kind, MailRelay};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::Numbers;
use crate::tables::State;

/// A task for a job. It stays in the outbox until it is finished, so the next leader continues it.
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
    /// Removes a card at a gateway: the gateway's name, and its ID of the card.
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
}

/// The progress of a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct WorkStatus {
    #[n(1)]
    pub since: ClusterTime,
    /// Changes whenever the task is queued again, so that a job cannot finish it on the basis of an older request.
    #[n(2)]
    pub version: u64,
    /// The last failure, or empty.
    #[n(3)]
    pub error: String,
}

impl Commerce {
    pub(crate) fn queue_work(&mut self, common: &Common, work: Work) {
        let (version, since) = (self.next_commerce_id(common), common.time);
        let known = self.work.entry(work).or_insert_with(|| WorkStatus { since, ..WorkStatus::default() });
        known.version = version;
    }

    /// Queues an e-mail. One to a customer is dropped if there is no relay to send it.
    pub(crate) fn queue_mail(&mut self, common: &Common, tenant: TenantId, topic: Topic) {
        let can_send = common.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some();
        let is_required = matches!(topic, Topic::PortRequest(_) | Topic::PortCancellation(_));
        if is_required || (can_send && self.work.len() < MESSAGES_MAX) {
            let id = self.next_commerce_id(common);
            self.queue_work(common, Work::Mail(id, tenant, topic));
        }
    }

    pub(crate) fn note_work_error(&mut self, work: &Work, error: &str) {
        if let Some(status) = self.work.get_mut(work) {
            truncate(error, 2 * ACTION_MAX).clone_into(&mut status.error);
        }
    }

    /// Removes a task, unless it was queued again or its record still waits for the other system.
    pub(crate) fn finish_work(
        &mut self,
        common: &mut Common,
        numbers: &mut Numbers,
        work: &Work,
        version: u64,
    ) {
        if self.work.get(work).is_none_or(|status| status.version != version) || self.is_outstanding(work) {
            return;
        }
        self.work.remove(work);
        match work {
            Work::Release(number) => numbers.forget_number(number),
            Work::Redirect(mac) => {
                let since =
                    common.index().claims.contains_key(&(Kind::Device, mac.clone())).then_some(common.time);
                common.update_handset(mac, |handset| handset.redirected = since);
            }
            _ => {}
        }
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

    /// The last failure of a task, if it is still in the outbox.
    pub fn work_error(&self, work: &Work) -> Option<&str> {
        self.work.get(work).map(|status| status.error.as_str()).filter(|error| !error.is_empty())
    }
}
