//! Buys the numbers of an order, each at most once.
//!
//! Neither supplier has idempotency keys. The intent is committed before the request, and each run first looks the
//! order up by its reference.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::ErrorKind;
use tandem_integrations::suppliers::api::{NumberRequest, OwnedNumber, Purchase, Supplier};
use tandem_integrations::suppliers::error::{Refusals, Result, UNAVAILABLE, UNREACHABLE, decline_reason};
use tandem_state::commerce::{Delivery, DeliveryReport, OrderItem, OrderState, TenantAction, Work};
use tandem_state::emergency::legacy;
use tandem_state::{State, TenantId};
use tokio::time::Instant;

use super::Run;
use crate::outbox::report;

/// The time for which a request without a response may still take effect: twice the HTTP timeout.
const IN_FLIGHT: Duration = Duration::from_secs(40);
/// An order that the supplier has not accepted within this time fails.
const PATIENCE_MS: u64 = 3_600_000;

/// A request that may have been sent, but that the supplier does not list.
#[derive(Clone, Copy)]
struct Doubt {
    /// No request without a response was sent after this time.
    since: Instant,
    /// The result of a later request, which holds unless the earlier one turns up.
    failure: Option<&'static str>,
}

/// The doubts by reference. A new leader starts them again, and so waits longer than necessary.
#[derive(Default)]
pub(super) struct Doubts(Mutex<BTreeMap<String, Doubt>>);

impl Doubts {
    fn all(&self) -> MutexGuard<'_, BTreeMap<String, Doubt>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that a request is not listed, and returns the failure of a later one.
    fn raise(&self, reference: &str) -> Option<&'static str> {
        self.all()
            .entry(reference.to_owned())
            .or_insert(Doubt { since: Instant::now(), failure: None })
            .failure
    }

    fn renew(&self, reference: &str) {
        self.all().entry(reference.to_owned()).and_modify(|doubt| doubt.since = Instant::now());
    }

    /// Records a failure, and returns whether it is final because no other request can still succeed.
    fn settle(&self, reference: &str, failure: &'static str) -> bool {
        self.all().get_mut(reference).is_none_or(|doubt| {
            doubt.failure = Some(failure);
            doubt.since.elapsed() >= IN_FLIGHT
        })
    }
}

/// One item of an order, as of the start of a run.
pub(super) struct Item {
    tenant: TenantId,
    order: u64,
    index: u32,
    request: NumberRequest,
    was_sent: bool,
    /// The order is still pending.
    is_wanted: bool,
    is_overdue: bool,
    note: String,
}

impl Item {
    /// The item and its supplier's name, if the item still waits for the supplier.
    pub(super) fn open(view: &State, tenant: TenantId, id: u64, index: u32) -> Option<(Item, String)> {
        let order = view.commerce.order(tenant, id).filter(|order| order.awaits_payment_until.is_none())?;
        let OrderItem { line, delivery, note, .. } = order.items.get(index as usize)?;
        let supplier = line.offer.as_ref().filter(|_| *delivery <= Delivery::Sent)?.supplier.clone();
        let queued =
            view.outbox.work_status(&Work::Order(tenant, id)).map_or(view.time, |status| status.since);
        let item = Item {
            tenant,
            order: id,
            index,
            request: NumberRequest {
                reference: format!("tandem-{id}-{index}"),
                line: line.clone(),
                tenant: view.tenant_name(tenant),
            },
            was_sent: *delivery == Delivery::Sent,
            is_wanted: order.state == OrderState::Pending,
            is_overdue: view.time.since_ms(queued) >= PATIENCE_MS,
            note: note.clone(),
        };
        Some((item, supplier))
    }

    pub(super) async fn report(&self, cluster: &Cluster, news: DeliveryReport) -> Result<()> {
        let action = TenantAction::ReportDelivery { order: self.order, item: self.index, report: news };
        report(cluster, self.tenant, action).await
    }
}

impl<S: Supplier> Run<'_, S> {
    /// Advances one item as far as the supplier allows.
    pub(super) async fn buy(&self, item: &Item) -> Result<()> {
        let news = if item.is_overdue && !item.was_sent {
            Some(DeliveryReport::Failed(UNREACHABLE.to_owned()))
        } else {
            self.conclude(item, self.purchase(item).await?).await?
        };
        let Some(news) = news else { return Ok(()) };
        let is_final = !matches!(news, DeliveryReport::Pending(_));
        item.report(self.cluster, news).await?;
        if is_final {
            self.worker.doubts.all().remove(&item.request.reference);
        }
        Ok(())
    }

    /// Finds the item's order at the supplier, or places it.
    async fn purchase(&self, item: &Item) -> Result<Purchase> {
        if let Some(known) = self.api.look_up(&item.request).await? {
            return Ok(known);
        }
        let failure = if item.was_sent { self.worker.doubts.raise(&item.request.reference) } else { None };
        if failure.is_some() || !item.is_wanted || item.is_overdue {
            return Ok(Purchase::Failed(failure.unwrap_or(UNREACHABLE)));
        }
        let result = self.send(item).await;
        let Some(reason) = result.as_ref().err().and_then(decline_reason) else { return result };
        // A proxy may have sent the request twice, and the first one can still be pending.
        Ok(self.api.look_up(&item.request).await?.unwrap_or(Purchase::Failed(reason)))
    }

    async fn send(&self, item: &Item) -> Result<Purchase> {
        let prepared = self.api.prepare(&item.request, &self.connection().await?).await?;
        item.report(self.cluster, DeliveryReport::Sending).await?;
        let result = self.api.order(&item.request, &prepared).await;
        if result.as_ref().is_err_and(|error| error.kind == ErrorKind::OutcomeUnknown) {
            self.worker.doubts.renew(&item.request.reference);
        }
        result.or_decline(UNAVAILABLE)
    }

    /// The news about the item, if there is any.
    async fn conclude(&self, item: &Item, purchase: Purchase) -> Result<Option<DeliveryReport>> {
        match purchase {
            Purchase::Pending(note) => {
                if !item.is_wanted {
                    self.api.withdraw(&item.request).await.unless_refused("cancel an order")?;
                }
                Ok((note != item.note).then(|| DeliveryReport::Pending(note.to_owned())))
            }
            Purchase::Bought => match self.api.owned(&item.request.line.number).await? {
                Some(owned) => self.deliver(item, owned).await,
                // The account can list a number late. If it never does, cancelling the order frees the number.
                None if item.is_wanted || !item.is_overdue => Ok(None),
                None => Ok(Some(DeliveryReport::Failed(UNAVAILABLE.to_owned()))),
            },
            Purchase::Substituted(other) => {
                if self.cluster.view().find_did(&other).is_none() {
                    self.release(&other).await?;
                }
                self.fail(item, UNAVAILABLE).await
            }
            Purchase::Failed(reason) => self.fail(item, reason).await,
        }
    }

    /// Fails the item, unless an earlier request has bought the number or still can.
    async fn fail(&self, item: &Item, reason: &'static str) -> Result<Option<DeliveryReport>> {
        let NumberRequest { reference, line, .. } = &item.request;
        // The provider may use other numbers of its account elsewhere, and a tenant must not take those over.
        let is_ours =
            |one: &OwnedNumber| one.reference == *reference || (item.was_sent && one.reference.is_empty());
        if let Some(owned) = self.api.owned(&line.number).await?.filter(is_ours) {
            return self.deliver(item, owned).await;
        }
        Ok(self.worker.doubts.settle(reference, reason).then(|| DeliveryReport::Failed(reason.to_owned())))
    }

    /// Routes a number once it is active. The number of an order that has ended is only reported, and then released.
    async fn deliver(&self, item: &Item, owned: OwnedNumber) -> Result<Option<DeliveryReport>> {
        if item.is_wanted {
            if !owned.is_active {
                return Ok(None);
            }
            self.route(&owned).await?;
            // Otherwise the job in `emergency` registers the address and polls the result.
            let is_due =
                !owned.has_emergency_address && legacy::registers_only_with_order(&self.cluster.view());
            if let Some(address) = item.request.line.emergency_address.as_ref().filter(|_| is_due) {
                // Suppliers offer emergency calling in some countries only.
                let step = format!("register the emergency address of {}", item.request.line.number);
                if let Some(id) = self.api.file_emergency_address(address).await.unless_refused(&step)? {
                    self.api.assign_emergency_address(&owned, &id).await.unless_refused(&step)?;
                }
            }
        }
        Ok(Some(DeliveryReport::Delivered(owned.id)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_failure_is_final_only_when_no_request_can_be_in_flight() {
        let doubts = Doubts::default();
        assert!(doubts.settle("answered", UNAVAILABLE));

        assert_eq!(doubts.raise("lost"), None);
        tokio::time::advance(IN_FLIGHT).await;
        doubts.renew("lost");
        assert!(!doubts.settle("lost", UNAVAILABLE));
        assert_eq!(doubts.raise("lost"), Some(UNAVAILABLE));
        tokio::time::advance(IN_FLIGHT).await;
        assert!(doubts.settle("lost", UNAVAILABLE));
    }
}
