//! The fallback trunk, which reaches what is still on a tenant's old system (decision 0116).
//!
//! The old system may be a B2BUA that drops every header, so loop protection needs none. A call that comes from the
//! trunk's addresses is never sent to it. One that returns by another way, such as the PSTN, is found by [`is_loop`].

use std::net::IpAddr;

use tandem_state::config::{Number, Trunk};
use tandem_state::{Attempt, CallDirection, Party, State, TenantId};

use super::caller_id::Caller;
use super::{Route, Target, trunks};
use crate::context::NodeContext;

/// How many calls one caller can have to one number of the old system. It is more than one, because a call that rings
/// again after a takeover, or in a later step, still sees its own attempt.
const SAME_CALLER_MAX: usize = 2;
/// How many calls can ring one number of the old system. It ends a loop in which the caller ID changes or is withheld.
const RINGING_MAX: usize = 16;

/// The way to the old system, for one caller.
#[derive(Clone, Copy)]
pub(crate) struct Fallback<'a> {
    ctx: NodeContext<'a>,
    tenant: TenantId,
    trunk: &'a Trunk,
    caller: &'a Party,
    is_private: bool,
}

impl<'a> Fallback<'a> {
    /// `None` if the tenant has no fallback trunk, or the call has come from the old system.
    pub(crate) fn of(ctx: &NodeContext<'a>, tenant: TenantId, caller: Caller<'a>) -> Option<Fallback<'a>> {
        let trunk = ctx.view.fallback_trunk(tenant).filter(|trunk| !has_brought(trunk, caller.source))?;
        let party = caller.original.or(caller.own)?;
        Some(Fallback { ctx: *ctx, tenant, trunk, caller: party, is_private: caller.is_private })
    }

    /// The target that dials `called` there, for an attempt to `number`. `None` if the trunk is full, or the call is in
    /// a loop.
    pub(super) fn target(&self, number: &str, called: &str) -> Option<Target> {
        let view = self.ctx.view;
        if trunks::is_full(view, self.trunk)
            || is_loop(view, (self.tenant, self.trunk), &self.caller.number, number)
        {
            return None;
        }
        let own = Some(self.caller).filter(|party| !party.number.is_empty());
        let caller = Caller { own, is_private: self.is_private, ..Caller::default() };
        let to = Party { number: called.to_owned(), name: String::new() };
        let hops = trunks::targets(&self.ctx, false, (self.tenant, self.trunk), &to, caller, (None, None));
        // The INVITE then waits for the attempt's commit, so the attempt is there if the call comes back.
        trunks::in_sequence(hops.into_iter().map(|hop| Target { has_channel_limit: true, ..hop }))
    }

    /// The route to a number that is not in service here.
    pub(crate) fn route(&self, number: &str) -> Option<Route> {
        let to = Party { number: number.to_owned(), name: String::new() };
        let targets = vec![self.target(number, number)?];
        Some(Route { direction: CallDirection::Internal, to, targets, position: None })
    }
}

fn has_brought(trunk: &Trunk, source: Option<IpAddr>) -> bool {
    source.is_some_and(|source| trunk.allows_source(source))
}

/// Whether a call from this trunk address has come from the tenant's old system.
pub(crate) fn is_from_old_system(view: &State, tenant: TenantId, source: Option<IpAddr>) -> bool {
    view.fallback_trunk(tenant).is_some_and(|trunk| has_brought(trunk, source))
}

/// Whether an inbound call to this DID belongs to the old system: the tenant is staged, or does not have the DID yet.
pub(crate) fn is_unmoved(view: &State, tenant: TenantId, did: &str) -> bool {
    view.fallback_trunk(tenant).is_some()
        && did.starts_with('+')
        && (view.is_off_net(tenant) || view.find::<Number>(tenant, did).is_none())
}

/// Whether so many calls go to this number over the trunk that another is taken for one of them coming back.
fn is_loop(view: &State, (tenant, trunk): (TenantId, &Trunk), caller: &str, number: &str) -> bool {
    let is_open = |one: &&Attempt| one.end.is_none() && one.trunk == trunk.name && one.to.number == number;
    let is_known = caller.bytes().any(|byte| byte.is_ascii_digit());
    let (mut of_caller, mut ringing) = (0, 0);
    for call in view.calls.of_tenant(tenant) {
        let Some(attempt) = call.attempts.values().find(is_open) else { continue };
        of_caller += usize::from(is_known && call.from.number == caller);
        ringing += usize::from(attempt.answer.is_none());
    }
    of_caller >= SAME_CALLER_MAX || ringing >= RINGING_MAX
}
