//! The items that a webhook, a CRM or a CDR feed has refused, and that its cursor has passed. Each stays until a retry
//! delivers it, somebody dismisses it, or its receiver is deleted. A row only points into the archive.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use super::{Outbox, Task, TaskStatus};
use crate::alerts::{Alert, AlertKind};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{NAME_MAX, truncate};
use crate::commerce::Commerce;
use crate::config::{Common, Kind, Reference};
use crate::event::EventId;
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::shares::{Share, TenantShares};
use crate::tables::{Effect, ResourceChange, State};
use crate::{Command, Counterpart, CounterpartError, IntegrationAction};

/// The most items of one receiver, so that a noisy webhook leaves room for its owner's other receivers.
pub(super) const PER_RECEIVER_MAX: u32 = 500;

/// An item that its receiver lacks.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Skipped {
    #[n(1)]
    pub receiver: Counterpart,
    #[n(2)]
    pub item: SkippedItem,
    /// The name of the event, or the ID of the call or the CDR.
    #[n(3)]
    pub label: String,
    /// When it was skipped. `apply` sets it.
    #[n(4)]
    pub at: ClusterTime,
    /// The error of the last try. Empty after an erasure of a person whom it named.
    #[n(5)]
    pub error: String,
}

/// A place in the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum SkippedItem {
    #[n(1)]
    Event(#[n(1)] EventId),
    /// One CDR for a feed, or the CDRs of one call for a CRM.
    #[n(2)]
    Cdrs {
        /// The sequence number of the first one.
        #[n(1)]
        first: u64,
        #[n(2)]
        count: u64,
    },
}

/// A command about skipped items. An unknown ID is ignored.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum SkippedAction {
    /// Lists an item, unless it is listed. Refused if there is no room for it.
    #[n(1)]
    Add(#[n(1)] Box<Skipped>),
    /// Queues one more try for each item.
    #[n(2)]
    Retry(#[n(1)] Vec<u64>),
    #[n(3)]
    Dismiss(#[n(1)] Vec<u64>),
}

impl From<SkippedAction> for Command {
    fn from(action: SkippedAction) -> Command {
        IntegrationAction::Skipped(action).into()
    }
}

impl Outbox {
    /// The IDs of the skipped items of a tenant or of the provider, by receiver.
    pub fn skipped_of(&self, owner: TenantId) -> impl Iterator<Item = u64> {
        let rows = self.by_receiver.range((Counterpart::first(owner), 0)..).map(|(row, ())| row);
        rows.take_while(move |(receiver, _)| receiver.tenant == owner).map(|(_, id)| *id)
    }

    fn skipped_by(&self, receiver: &Counterpart) -> Vec<u64> {
        let rows = self.by_receiver.range((receiver.clone(), 0)..=(receiver.clone(), u64::MAX));
        rows.map(|((_, id), ())| *id).collect()
    }

    pub(crate) fn skipped_action(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        step: &mut ApplyStep<'_>,
        action: &SkippedAction,
    ) -> Outcome {
        match action {
            SkippedAction::Add(skipped) => self.add_skipped(common, commerce, step, skipped)?,
            SkippedAction::Retry(ids) => {
                self.audit(common, step, "retry", ids);
                ids.iter().for_each(|id| self.queue_redelivery(*id, step.now));
            }
            SkippedAction::Dismiss(ids) => {
                self.audit(common, step, "dismiss", ids);
                ids.iter().for_each(|id| self.remove_skipped(*id));
            }
        }
        Ok(Reply::Done)
    }

    fn add_skipped(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        step: &mut ApplyStep<'_>,
        new: &Skipped,
    ) -> Result<(), Refusal> {
        let Counterpart { tenant, kind, key } = &new.receiver;
        let ids = self.skipped_by(&new.receiver);
        let is_listed = ids.iter().filter_map(|id| self.skipped.get(id)).any(|old| old.item == new.item);
        if is_listed || !common.has(*tenant, &Reference { kind: *kind, key: key.clone() }) {
            return Ok(());
        }
        if ids.len() >= PER_RECEIVER_MAX as usize {
            let name = "skipped deliveries of one receiver".to_owned();
            return Err(Refusal::LimitReached { name, limit: PER_RECEIVER_MAX });
        }
        let share = Share::SkippedDeliveries;
        TenantShares::of(common, commerce, *tenant)
            .check(share, self.used_by(*tenant, share), self.total(share))
            .map_err(|shortage| shortage.refuse(step))?;
        let (label, error) = (truncate(&new.label, NAME_MAX), CounterpartError::stored(&new.error));
        self.insert_skipped(Skipped {
            label: label.into(),
            at: step.now,
            error: error.into(),
            ..new.clone()
        });
        Ok(())
    }

    pub(crate) fn insert_skipped(&mut self, skipped: Skipped) {
        self.last_skipped_id = self.last_skipped_id.saturating_add(1);
        self.index_skipped(self.last_skipped_id, &skipped.receiver);
        self.skipped.insert(self.last_skipped_id, skipped);
    }

    pub(super) fn index_skipped(&mut self, id: u64, receiver: &Counterpart) {
        self.by_receiver.insert((receiver.clone(), id), ());
        self.count_in((receiver.tenant, Share::SkippedDeliveries));
    }

    pub(super) fn remove_skipped(&mut self, id: u64) {
        let Some(Skipped { receiver, .. }) = self.skipped.remove(&id) else { return };
        self.remove(&Task::Redelivery(receiver.tenant, id));
        self.count_out((receiver.tenant, Share::SkippedDeliveries));
        self.by_receiver.remove(&(receiver, id));
    }

    fn queue_redelivery(&mut self, id: u64, since: ClusterTime) {
        let task = self.skipped.get(&id).map(|one| Task::Redelivery(one.receiver.tenant, id));
        if let Some(task) = task.filter(|task| !self.tasks.contains_key(task)) {
            self.insert(task, TaskStatus { since, ..TaskStatus::default() });
        }
    }

    /// Ends a retry that has failed. The item stays, with the new error.
    pub(super) fn note_refusal(&mut self, id: u64, error: &str) {
        let Some(skipped) = self.skipped.get_mut(&id) else { return };
        CounterpartError::stored(error).clone_into(&mut skipped.error);
        let task = Task::Redelivery(skipped.receiver.tenant, id);
        self.remove(&task);
    }

    pub(super) fn forget_skipped_of(&mut self, change: ResourceChange<'_>) {
        let ResourceChange { owner, kind, key, effect } = change;
        let ids: Vec<u64> = match (effect, kind) {
            (Effect::Removed, Kind::Tenant) => self.skipped_of(owner).collect(),
            (Effect::Removed, Kind::Webhook | Kind::Crm | Kind::CdrFeed) => {
                self.skipped_by(&Counterpart { tenant: owner, kind, key: key.to_owned() })
            }
            _ => return,
        };
        ids.into_iter().for_each(|id| self.remove_skipped(id));
    }

    /// A receiver's error can quote what it has refused.
    pub(super) fn erase_skipped_errors(&mut self, person: &Person) {
        let names_person = |text: &str| {
            person.is_in(text) || person.emails.iter().any(|email| text.contains(email.as_str()))
        };
        let ids: Vec<u64> =
            self.skipped_of(person.tenant).chain(self.skipped_of(TenantId::PROVIDER)).collect();
        for id in ids {
            if let Some(skipped) = self.skipped.get_mut(&id).filter(|one| names_person(&one.error)) {
                skipped.error.clear();
            }
        }
    }

    /// One record for each receiver.
    fn audit(&self, common: &Common, step: &mut ApplyStep<'_>, verb: &str, ids: &[u64]) {
        let mut counts: BTreeMap<&Counterpart, usize> = BTreeMap::new();
        for skipped in ids.iter().filter_map(|id| self.skipped.get(id)) {
            *counts.entry(&skipped.receiver).or_default() += 1;
        }
        for (Counterpart { tenant, kind, key }, count) in counts {
            let owner = common.tenant(*tenant).map(|one| format!("{}/", one.name)).unwrap_or_default();
            let text = format!("{verb} {count} of the skipped deliveries of {} {owner}{key}", kind.noun());
            step.effects.push(Publication::Audit(text));
        }
    }
}

/// One alert for each receiver that has skipped items.
pub(crate) fn alerts(state: &State, is_wanted: impl Fn(Option<TenantId>) -> bool) -> Vec<Alert> {
    let mut by_receiver: BTreeMap<&Counterpart, (usize, ClusterTime)> = BTreeMap::new();
    for skipped in state.outbox.skipped.values() {
        if is_wanted(Some(skipped.receiver.tenant).filter(|tenant| *tenant != TenantId::PROVIDER)) {
            by_receiver.entry(&skipped.receiver).or_insert((0, skipped.at)).0 += 1;
        }
    }
    let mut alerts = Vec::new();
    for (Counterpart { tenant, kind, key }, (count, since)) in by_receiver {
        let (noun, deliveries) = (kind.noun(), if count == 1 { "delivery" } else { "deliveries" });
        let message = format!("The {noun} {key} has {count} skipped {deliveries}. Retry or dismiss each.");
        let alert = Alert::warning(AlertKind::DeliveriesSkipped, key, message).since(since).of(*tenant);
        alerts.push(Alert { resource: noun.to_owned(), is_tenants_own: alert.tenant.is_some(), ..alert });
    }
    alerts
}
