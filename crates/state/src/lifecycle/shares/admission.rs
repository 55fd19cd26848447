//! Admits new resources within their owner's share, and removes the tokens that have expired.

use super::bound::{Bound, of_resource};
use super::usage::expiring;
use super::{TenantShares, legacy, resale};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::EXPIRED_PER_TICK_MAX;
use crate::config::{Common, DynResource, Kind, Tenant, VoicemailMessage, remove_one};
use crate::event::EventKind;
use crate::ids::{CallId, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// How many messages a share can exceed its limit by.
const ADMITTED_MESSAGES_MAX: usize = 1_000;
/// A message is stored within this time of its start, also if its node is lost.
const ADMITTED_FOR_MS: u64 = 3_600_000;

/// Whether a caller has just left this message. Its room was checked before the recording, and the caller has been told
/// that it is saved.
fn is_admitted_message(common: &Common, step: &ApplyStep<'_>, one: &DynResource) -> bool {
    one.downcast::<VoicemailMessage>().is_some_and(|message| {
        message.call != CallId::default()
            && step.now.since_ms(message.time) < ADMITTED_FOR_MS
            && !legacy::refuses_admitted_messages(common)
    })
}

/// Refuses a new resource for which its owner has no room. Returns whether a share limits the resource's table.
///
/// A new session or one-time link takes the place of its owner's oldest session, so that nobody is locked out.
pub(crate) fn admit(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    owner: TenantId,
    one: &DynResource,
) -> Result<bool, Refusal> {
    if legacy::predates_shares(state) {
        return Ok(false);
    }
    if let Some(tenant) = one.downcast::<Tenant>() {
        resale::check(state, tenant).map_err(|shortage| shortage.refuse(step))?;
    }
    let Bound::Share(share) = of_resource(one.kind()) else { return Ok(false) };
    let usage = &state.index().usage;
    let spare = if is_admitted_message(state, step, one) { ADMITTED_MESSAGES_MAX } else { 0 };
    let (own, all) = (usage.of(owner, share).saturating_sub(spare), usage.total(share).saturating_sub(spare));
    let room = TenantShares::of(&state.common, &state.commerce, owner).check(share, own, all);
    let Err(shortage) = room else { return Ok(true) };
    if one.is_update_only() || state.config().get(one.kind(), owner, one.key()).is_some() {
        return Ok(true);
    }
    match expiring(one).and_then(|_| state.index().usage.oldest_session(owner)) {
        Some(id) => remove_token(state, step, owner, &id).map(|()| true),
        None => Err(shortage.refuse(step)),
    }
}

/// Whether this is the `limit.hit` of a refusal, for a tenant that exists.
pub(crate) fn is_event_of(common: &Common, refusal: &Refusal, effect: &Publication) -> bool {
    let Publication::Event(Some(tenant), EventKind::LimitHit(hit)) = effect else { return false };
    matches!(refusal, Refusal::LimitReached { name, .. } if name == hit)
        && !legacy::predates_shares(common)
        && common.tenant(*tenant).is_some()
}

pub(crate) fn expire_tokens(state: &mut State, step: &mut ApplyStep<'_>) {
    if legacy::keeps_expired_tokens(state) {
        return;
    }
    let expired: Vec<_> = state.index().usage.expired(step.now).take(EXPIRED_PER_TICK_MAX).collect();
    for (owner, id) in expired {
        // Nothing refers to a token, so its removal is never refused.
        let _ = remove_token(state, step, owner, &id);
    }
}

fn remove_token(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    owner: TenantId,
    id: &str,
) -> Result<(), Refusal> {
    let name = state.tenant(owner).map(|tenant| tenant.name.clone()).unwrap_or_default();
    remove_one(state, step, &name, Kind::Token, id).map(drop)
}
