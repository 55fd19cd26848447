//! Voice agents: the destinations that a bot may transfer to, and the stream events that a `stream` step waits for.

use tandem_callflow::{Event, Stream, StreamUpdate};
use tandem_state::config::{Number, NumberTarget, Queue};
use tandem_state::streams::{StreamCause, StreamEvent, StreamEventKind};
use tandem_state::{Party, State, TenantId};

use crate::call::{FlowPosition, Input, ResolvedTarget};

/// The event for the call's `stream` step. A failure that the call's owner saw has reached the step directly.
pub fn flow_event(event: &StreamEvent) -> Option<Event> {
    let update = match event.kind {
        StreamEventKind::Queued | StreamEventKind::Started => StreamUpdate::Forked,
        StreamEventKind::Stopped(StreamCause::Stopped) => StreamUpdate::Closed,
        StreamEventKind::Stopped(StreamCause::Hangup) => StreamUpdate::HungUp,
        StreamEventKind::Stopped(StreamCause::Refused) => StreamUpdate::Failed,
        StreamEventKind::Stopped(_) | StreamEventKind::Resumed => return None,
    };
    event.is_of_step.then_some(Event::Stream(update))
}

/// The call's input for a bot's transfer to a number. A caller may talk a bot into anything, so feature codes are
/// refused, and PSTN numbers unless the step allows them.
pub fn transfer_to_number(
    view: &State,
    tenant: TenantId,
    settings: &Stream,
    to: &str,
) -> Result<Input, String> {
    let digits = to.strip_prefix('+').unwrap_or(to);
    let is_number = (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit());
    let is_own = view.mailbox(tenant, to).is_some() || view.find::<Number>(tenant, to).is_some();
    if is_own || (is_number && settings.external_transfers) {
        return Ok(Input::FlowEvent(Event::Stream(StreamUpdate::Transfer(to.to_owned()))));
    }
    let hint = if is_number { "; PSTN numbers need `external_transfers`" } else { "" };
    Err(format!("the bot transferred to \"{to:.40}\", which is no extension or number of the tenant{hint}"))
}

/// The call's input for a bot's transfer to a queue.
pub fn transfer_to_queue(view: &State, tenant: TenantId, name: &str) -> Result<Input, String> {
    let position =
        view.find::<Queue>(tenant, name).and_then(|_| FlowPosition::queue(name)?.within_plans(view, tenant));
    if position.is_none() {
        return Err(format!("the bot transferred to \"{name:.63}\", which is no queue of the tenant"));
    }
    let leads_there = |number: &&Number| matches!(&number.to, NumberTarget::Queue(queue) if queue == name);
    let number = view.all_of::<Number>(tenant).find(leads_there).map_or(name, |own| own.number.as_str());
    let to = Party { number: number.to_owned(), name: name.to_owned() };
    Ok(Input::BotTransfer(Box::new(ResolvedTarget { position, ..ResolvedTarget::unreachable(to) })))
}
