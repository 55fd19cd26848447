//! The events that each webhook has yet to get, which are ranges in [`Cursors`], and the commands about them.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Delivery, DeliveryState, Webhook};
use crate::Counterpart;
use crate::apply::{ApplyStep, Publication};
use crate::bounds::invalid;
use crate::config::{Common, Kind};
use crate::cursors::{Backlog, Cursors, Progress};
use crate::event::{Event, EventId};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::webhook::Webhooks;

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
    /// `Command::Advance` takes its place from version 5 on.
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

/// Adds an event to the backlog of each webhook that subscribes to it. A staged tenant's own webhooks get only its
/// emergency calls and its rollback. Those of a moving tenant also get the calls that this cluster still carries.
pub(crate) fn queue_for_webhooks(common: &Common, cursors: &mut Cursors, event: &Event) {
    if common.config().webhooks.is_empty() {
        return;
    }
    let is_urgent = matches!(event.kind.name(), "call.emergency" | "tenant.staged");
    let tenant = event.tenant.filter(|tenant| *tenant != TenantId::PROVIDER);
    let is_carried_here = |tenant: TenantId| {
        let is_of_call =
            ["call.", "queue.", "conference."].iter().any(|kind| event.kind.name().starts_with(kind));
        is_of_call && common.is_moving(tenant) && !crate::moves::legacy::silences_old_calls(common)
    };
    let tenant = tenant.filter(|tenant| is_urgent || !common.is_staged(*tenant) || is_carried_here(*tenant));
    for owner in tenant.into_iter().chain([TenantId::PROVIDER]) {
        for webhook in common.all_of::<Webhook>(owner).filter(|webhook| webhook.wants(event.kind.name())) {
            cursors.queue_event(Counterpart::of::<Webhook>(owner, &webhook.name), event.id);
        }
    }
}

impl Webhooks {
    pub(crate) fn webhook_action(
        &mut self,
        common: &Common,
        cursors: &mut Cursors,
        step: &mut ApplyStep<'_>,
        action: &WebhookAction,
    ) -> Outcome {
        let WebhookAction { owner, name, change } = action;
        let (owner, tenant) = (*owner, common.tenant(*owner).map_or("", |tenant| tenant.name.as_str()));
        let shown = Kind::Webhook.display_name(tenant, name);
        if common.find::<Webhook>(owner, name).is_none() {
            return Err(Refusal::NoSuch(shown));
        }
        let of = Counterpart::of::<Webhook>(owner, name);
        match change {
            WebhookChange::Progress(progress) => self.note_progress(cursors, &of, progress, step.now),
            WebhookChange::Replay(first, last) => {
                cursors.start_replay(&of, Backlog::of(*first, *last), common.position)?;
            }
            WebhookChange::Skip(event) => {
                let failing = cursors.skip_event(&of, *event).ok_or_else(|| {
                    invalid(
                        "event",
                        reason!(WrongState, "is not being retried; it may have been delivered meanwhile"),
                    )
                })?;
                self.log_deliveries(owner, name, [skipped(failing)]);
            }
            WebhookChange::Discard => {
                self.log_deliveries(owner, name, cursors.discard_backlogs(&of).into_iter().map(skipped));
            }
            WebhookChange::Retry => cursors.end_backoff(&of),
            WebhookChange::Tested(delivery) => self.log_deliveries(owner, name, [delivery.clone()]),
        }
        step.effects.extend(change.audited().map(|verb| Publication::Audit(format!("{verb} of {shown}"))));
        Ok(Reply::Done)
    }

    pub(crate) fn note_progress(
        &mut self,
        cursors: &mut Cursors,
        of: &Counterpart,
        progress: &Progress,
        now: ClusterTime,
    ) {
        if cursors.advance_events(of, progress, now) {
            self.log_deliveries(of.tenant, &of.key, progress.delivered.iter().cloned());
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
