//! The events that each webhook has yet to get, as ranges of the archive's event stream.
//!
//! `apply` opens or extends a range when it publishes a matching event, and removes the range once it is delivered. So
//! a webhook that is up to date has no row here, and other tenants' events cost it neither a read nor a command.

use tandem_encoding::Record;

use super::{Delivery, DeliveryState, Webhook};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::invalid;
use crate::config::{Common, display_name};
use crate::event::{Event, EventId};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::webhook::Webhooks;

const REPLAYS_MAX: u32 = 20;

/// A webhook's owner and name, and the range's number: [`Backlog::LIVE`], or a higher one for a replay.
pub type BacklogKey = (TenantId, String, u64);

/// A range of the event stream, whose matching events a webhook gets in order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Backlog {
    /// The cursor: delivery continues after this ID.
    #[n(1)]
    pub after: EventId,
    /// The last event of the range.
    #[n(2)]
    pub last: EventId,
    /// The matching events that are left. It is 0 for a replay, whose events are not counted.
    #[n(3)]
    pub count: u32,
    /// The next event, if it has failed.
    #[n(4)]
    pub failing: Option<Delivery>,
    /// The end of the back-off.
    #[n(5)]
    pub retry_at: ClusterTime,
}

impl Backlog {
    /// The number of the range with the new events.
    pub const LIVE: u64 = 0;

    fn of(first: EventId, last: EventId) -> Backlog {
        Backlog { after: first.predecessor(), last, ..Backlog::default() }
    }

    fn advance(&mut self, to: EventId, events: usize) {
        self.after = self.after.max(to);
        self.count = self.count.saturating_sub(u32::try_from(events).unwrap_or(u32::MAX));
        (self.failing, self.retry_at) = (None, ClusterTime(0));
    }
}

impl EventId {
    /// The highest possible ID below this one.
    pub fn predecessor(self) -> EventId {
        match self.index.checked_sub(1) {
            Some(index) => EventId { index, ..self },
            None => EventId { position: self.position.saturating_sub(1), index: u32::MAX },
        }
    }
}

/// A command about the deliveries of one webhook.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct WebhookAction {
    #[n(1)]
    pub owner: TenantId,
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub change: WebhookChange,
}

/// The change that a [`WebhookAction`] makes.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum WebhookChange {
    #[n(1)]
    Progress(#[n(1)] Progress),
    /// Delivers the matching events from the first ID to the second again.
    #[n(2)]
    Replay(#[n(1)] EventId, #[n(2)] EventId),
    /// Gives up on this failing event.
    #[n(3)]
    Skip(#[n(1)] EventId),
    /// Gives up on all pending events and replays.
    #[n(4)]
    Discard,
    /// Ends the back-off.
    #[n(5)]
    Retry,
    /// Logs a test event.
    #[n(6)]
    Tested(#[n(1)] Delivery),
}

/// The job's report on a part of a range.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Progress {
    /// The range's number.
    #[n(1)]
    pub range: u64,
    /// The cursor at which the job began. The report is void if the cursor has moved since.
    #[n(2)]
    pub from: EventId,
    /// The new cursor.
    #[n(3)]
    pub to: EventId,
    #[n(4)]
    pub delivered: Vec<Delivery>,
    /// The event after the new cursor, if it failed.
    #[n(5)]
    pub failed: Option<Delivery>,
    /// The back-off after that failure.
    #[n(6)]
    pub wait_ms: u64,
}

impl Webhooks {
    /// A webhook's ranges with their numbers: the new events, and then the replays.
    pub fn backlogs_of(
        &self,
        owner: TenantId,
        name: &str,
    ) -> impl Iterator<Item = (u64, &Backlog)> + use<'_> {
        let rows = (owner, name.to_owned(), 0)..=(owner, name.to_owned(), u64::MAX);
        self.backlogs.range(rows).map(|((.., range), backlog)| (*range, backlog))
    }

    /// Adds an event to the backlog of each webhook that subscribes to it.
    pub(crate) fn queue_for_webhooks(&mut self, common: &Common, event: &Event) {
        if common.config().webhooks.is_empty() {
            return;
        }
        let tenant = event.tenant.filter(|tenant| *tenant != TenantId::PROVIDER);
        let mut rows = Vec::new();
        for owner in tenant.into_iter().chain([TenantId::PROVIDER]) {
            let subscribed =
                common.all_of::<Webhook>(owner).filter(|webhook| webhook.wants(event.kind.name()));
            rows.extend(subscribed.map(|webhook| (owner, webhook.name.clone(), Backlog::LIVE)));
        }
        for row in rows {
            let backlog = self.backlogs.entry(row);
            let backlog = backlog.or_insert_with(|| Backlog::of(event.id, event.id));
            (backlog.last, backlog.count) = (event.id, backlog.count.saturating_add(1));
        }
    }

    pub(crate) fn webhook_action(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        action: &WebhookAction,
    ) -> Outcome {
        let WebhookAction { owner, name, change } = action;
        let (owner, tenant) = (*owner, common.tenant(*owner).map_or("", |tenant| tenant.name.as_str()));
        let shown = display_name::<Webhook>(tenant, name);
        if common.find::<Webhook>(owner, name).is_none() {
            return Err(Refusal::NoSuch(shown));
        }
        match change {
            WebhookChange::Progress(progress) => self.note_progress(owner, name, progress, step.now),
            WebhookChange::Replay(first, last) => {
                self.start_replay(common, owner, name, Backlog::of(*first, *last))?
            }
            WebhookChange::Skip(event) => self.skip_event(owner, name, *event)?,
            WebhookChange::Discard => self.discard_backlogs(owner, name),
            WebhookChange::Retry => self.end_backoff(owner, name),
            WebhookChange::Tested(delivery) => self.log_deliveries(owner, name, [delivery.clone()]),
        }
        step.effects.extend(change.audited().map(|verb| Publication::Audit(format!("{verb} of {shown}"))));
        Ok(Reply::Done)
    }

    /// A changed webhook is tried again at once. A deleted one loses its rows.
    pub(crate) fn follow_webhook(&mut self, common: &Common, owner: TenantId, name: &str) {
        if common.find::<Webhook>(owner, name).is_some() {
            return self.end_backoff(owner, name);
        }
        self.discard_backlogs(owner, name);
        self.logs.remove(&(owner, name.to_owned()));
    }

    fn copied_backlogs(&self, owner: TenantId, name: &str) -> Vec<(BacklogKey, Backlog)> {
        let rows = self.backlogs_of(owner, name);
        rows.map(|(range, backlog)| ((owner, name.to_owned(), range), backlog.clone())).collect()
    }

    fn store_backlog(&mut self, row: BacklogKey, backlog: Backlog) {
        if backlog.after < backlog.last {
            self.backlogs.insert(row, backlog);
        } else {
            self.backlogs.remove(&row);
        }
    }

    fn note_progress(&mut self, owner: TenantId, name: &str, progress: &Progress, now: ClusterTime) {
        let row = (owner, name.to_owned(), progress.range);
        let known = self.backlogs.get(&row).filter(|known| known.after == progress.from);
        let Some(mut backlog) = known.cloned() else { return };
        backlog.advance(progress.to, progress.delivered.len());
        if let Some(failed) = &progress.failed {
            (backlog.failing, backlog.retry_at) = (Some(failed.bounded()), now.plus_ms(progress.wait_ms));
        }
        self.store_backlog(row, backlog);
        self.log_deliveries(owner, name, progress.delivered.iter().cloned());
    }

    fn start_replay(
        &mut self,
        common: &Common,
        owner: TenantId,
        name: &str,
        replay: Backlog,
    ) -> Result<(), Refusal> {
        let replays =
            self.backlogs_of(owner, name).map(|(range, _)| range).filter(|range| *range != Backlog::LIVE);
        let replays: Vec<u64> = replays.collect();
        if replays.len() >= REPLAYS_MAX as usize {
            return Err(Refusal::LimitReached { name: "pending replays".to_owned(), limit: REPLAYS_MAX });
        }
        let range = replays.last().map_or(0, |newest| newest.saturating_add(1)).max(common.position).max(1);
        self.store_backlog((owner, name.to_owned(), range), replay);
        Ok(())
    }

    fn skip_event(&mut self, owner: TenantId, name: &str, event: EventId) -> Result<(), Refusal> {
        let is_stuck =
            |backlog: &Backlog| backlog.failing.as_ref().is_some_and(|one| one.event == Some(event));
        let stuck = self.copied_backlogs(owner, name).into_iter().find(|(_, backlog)| is_stuck(backlog));
        let (row, mut backlog) = stuck
            .ok_or_else(|| invalid("event", "is not being retried; it may have been delivered meanwhile"))?;
        self.log_deliveries(owner, name, backlog.failing.take().map(skipped));
        backlog.advance(event, 1);
        self.store_backlog(row, backlog);
        Ok(())
    }

    fn discard_backlogs(&mut self, owner: TenantId, name: &str) {
        for (row, backlog) in self.copied_backlogs(owner, name) {
            self.log_deliveries(owner, name, backlog.failing.map(skipped));
            self.backlogs.remove(&row);
        }
    }

    fn end_backoff(&mut self, owner: TenantId, name: &str) {
        for (row, backlog) in self.copied_backlogs(owner, name) {
            self.store_backlog(row, Backlog { retry_at: ClusterTime(0), ..backlog });
        }
    }
}

fn skipped(delivery: Delivery) -> Delivery {
    Delivery { state: DeliveryState::Skipped, ..delivery }
}

impl WebhookChange {
    /// The start of the audit record, for the changes that lose or repeat events.
    fn audited(&self) -> Option<String> {
        match self {
            WebhookChange::Replay(first, last) => Some(format!("replay events {first} to {last}")),
            WebhookChange::Skip(event) => Some(format!("skip event {event}")),
            WebhookChange::Discard => Some("discard the pending events".to_owned()),
            WebhookChange::Progress(_) | WebhookChange::Retry | WebhookChange::Tested(_) => None,
        }
    }
}
