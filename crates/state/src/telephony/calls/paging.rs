//! The calls with which a conference or a paging group reaches its phones, for a caller or for a scheduled call.

use tandem_callflow::reason;

use super::legacy;
use crate::apply::ApplyStep;
use crate::config::{
    CodeTable, Common, Conference, Feature, Number, NumberTarget, Page, ScheduledCall, ScheduledTarget,
    ValidationError,
};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::numbers::barring;

/// A phone needs this long after the end of one page before it answers the next by itself.
const AFTER_PREEMPTION_MS: u64 = 500;
/// Ends the ID of a page to an extension. An ID that a user chooses cannot contain it.
const PAGE_MARK: char = '!';

/// Whether the scheduled call with this ID pages an extension. It is free, and a group's pages must arrive together, so
/// only the tenant's share of calls limits it.
pub(super) fn is_page(id: &str) -> bool {
    id.ends_with(PAGE_MARK)
}

/// The paging group that a scheduled call's first party is.
pub(super) fn group_of<'a>(
    common: &'a Common,
    tenant: TenantId,
    one: &ScheduledCall,
) -> Option<&'a Conference> {
    let number =
        common.find::<Number>(tenant, &one.calls).filter(|_| !legacy::predates_scheduled_pages(common))?;
    let NumberTarget::Room(name) = &number.to else { return None };
    common
        .find::<Conference>(tenant, name)
        .filter(|room| room.pages && one.callback.is_none() && !one.is_conference_dial_out)
}

/// Refuses a scheduled page that its extension could not make by phone, or that would connect each phone to a party.
pub(super) fn check(common: &Common, tenant: TenantId, one: &ScheduledCall) -> Result<(), ValidationError> {
    let (Some(room), by) = (group_of(common, tenant, one), &one.by) else { return Ok(()) };
    if !matches!(one.to, ScheduledTarget::Play(_) | ScheduledTarget::Flow(_) | ScheduledTarget::WakeUp) {
        let why =
            reason!(NotApplicable as page_needs_recording, "must be `play` or `flow` for a paging group");
        return Err(ValidationError::new("to", why));
    }
    let lacks_pin = !room.pin.is_empty() && !room.moderators.contains(by);
    if lacks_pin || barring::denial_for(common, tenant, by, &one.calls).is_some() {
        let why = reason!(
            NotAllowed as may_not_page,
            "may not page this group: its call barring denies the number, or the group has a PIN and other moderators"
        );
        return Err(ValidationError::new("by", why));
    }
    Ok(())
}

/// One call for each number of the room but `caller`. `template` has their common ID, target and payer. Without a payer,
/// only extensions are called, each at its own expense.
pub(super) fn calls_of(
    common: &mut Common,
    step: &mut ApplyStep<'_>,
    (tenant, room): (TenantId, &Conference),
    (template, caller): (&ScheduledCall, &str),
) -> Vec<ScheduledCall> {
    let page = if room.is_emergency_page() { Page::Emergency } else { Page::Ordinary };
    let page = Some(page).filter(|_| room.pages && !legacy::predates_scheduled_pages(common));
    // The intercom code makes an extension's phones auto-answer.
    let intercom =
        CodeTable::of(common, tenant).code(Feature::Intercom).filter(|_| room.pages).map(str::to_owned);
    let mut calls = Vec::new();
    for number in room.calls.iter().filter(|number| *number != caller) {
        let by = if template.by.is_empty() { number } else { &template.by };
        if common.extension(tenant, by).is_none() {
            continue;
        }
        let is_external = page.is_some() && number.starts_with('+');
        let page = page.filter(|_| common.extension(tenant, number).is_some());
        let is_urgent = page == Some(Page::Emergency);
        let suffix = format!("-{number}{}", String::from_iter(page.map(|_| PAGE_MARK)));
        let others =
            common.all_of::<ScheduledCall>(tenant).filter(|one| page.is_some() && one.id.ends_with(&suffix));
        let others = Vec::from_iter(others.filter(|one| one.page != Some(Page::Preempted)).cloned());
        // Only another emergency page interrupts one.
        let has_priority =
            |one: &ScheduledCall| one.page == Some(Page::Emergency) && (!is_urgent || one.to == template.to);
        if others.iter().any(has_priority) {
            continue;
        }
        let prefix = intercom.as_deref().filter(|_| !is_urgent && !is_external).unwrap_or_default();
        let wait_ms =
            if is_urgent && preempt(common, step, tenant, others) { AFTER_PREEMPTION_MS } else { 0 };
        calls.push(ScheduledCall {
            id: format!("{}{suffix}", template.id),
            calls: format!("{prefix}{number}"),
            at: step.now.plus_ms(wait_ms),
            by: by.clone(),
            is_conference_dial_out: true,
            page,
            ..template.clone()
        });
    }
    calls
}

/// Ends these pages. Returns whether one had begun.
fn preempt(
    common: &mut Common,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    pages: Vec<ScheduledCall>,
) -> bool {
    let has_begun = pages.iter().any(|one| one.call.is_some());
    for one in pages {
        match one.call {
            Some(_) => common.put_resource(tenant, ScheduledCall { page: Some(Page::Preempted), ..one }),
            None => drop(common.take_resource::<ScheduledCall>(tenant, &one.id)),
        }
    }
    if has_begun {
        // Each node looks for calls to hang up after this event.
        step.event(Some(tenant), EventKind::TenantChanged(common.tenant_name(tenant)));
    }
    has_begun
}
