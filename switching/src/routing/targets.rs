//! Resolves the numbers that a call in progress dials, for a call flow, a redirect or a transfer. An extension's
//! blocked callers, DND and call forwarding apply here as they do to a direct call.

use std::net::SocketAddr;

use tandem_callflow::Forwarding;
use tandem_media::plan::EndId;
use tandem_state::config::{Extension, NumberTarget, VOICEMAIL};
use tandem_state::{Cause, Party, TenantId};

use super::caller_id::Caller;
use super::dial_plan::own_number;
use super::feature_codes::{self, FeatureCode};
use super::phones::targets_of;
use super::{Target, consultation, e164, external_number, forwarding_applies, rejection_cause, trunks};
use crate::call::{FlowPosition, ResolveRequest, ResolvedTarget, SetupTarget};
use crate::context::NodeContext;

/// The maximum number of phones that a call flow rings at once, across all extensions.
const RESOLVED_MAX: usize = 20;

/// The destination of a number, before its targets have legs.
pub(super) struct Destination {
    pub(super) resolved: ResolvedTarget,
    pub(super) targets: Vec<Target>,
}

impl Destination {
    pub(super) fn new(to: Party, targets: Vec<Target>, position: Option<FlowPosition>) -> Destination {
        Destination { resolved: ResolvedTarget { position, ..ResolvedTarget::unreachable(to) }, targets }
    }

    pub(super) fn failed(to: Party, cause: Cause) -> Destination {
        Destination {
            resolved: ResolvedTarget { cause, ..ResolvedTarget::unreachable(to) },
            targets: Vec::new(),
        }
    }
}

/// Resolves the targets that an existing call rings. `open` allocates an end of the call's media session, while any
/// are left.
pub fn resolve_targets(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    request: &ResolveRequest,
    mut open: impl FnMut() -> Option<(EndId, SocketAddr)>,
) -> Vec<ResolvedTarget> {
    let resolver = Resolver { ctx, tenant, request };
    let destinations = match consultation::destination(&resolver) {
        Some(destination) => vec![destination],
        None => resolver.resolve_all(),
    };
    let mut left = RESOLVED_MAX;
    let allocate = |Destination { resolved, targets }| {
        let targets = targets.into_iter().filter_map(|target| super::teams::connect(ctx, target));
        let allocated = targets.take(left).map_while(|target| {
            let (end, media) = open()?;
            Some(SetupTarget { leg: ctx.generate_leg_id(), end, media, target })
        });
        let phones: Vec<SetupTarget> = allocated.collect();
        left -= phones.len();
        ResolvedTarget { phones, ..resolved }
    };
    destinations.into_iter().map(allocate).collect()
}

/// Where the extension `number` forwards a call flow's call before any phone rings, and whether that target can take
/// it.
pub(super) fn forward_of(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    request: &ResolveRequest,
    number: &str,
) -> Option<(String, bool)> {
    let extension = ctx.view.extension(tenant, number)?;
    let Destination { resolved, targets } = Resolver { ctx, tenant, request }.resolve(number);
    if let Some(position) = resolved.position {
        let to = position.forwards_to(extension, super::is_reachable(ctx, tenant, extension))?;
        return Some((to.to_owned(), true));
    }
    resolved.forwarded_by.map(|_| (resolved.to.number, !targets.is_empty()))
}

pub(super) struct Resolver<'a> {
    pub(super) ctx: &'a NodeContext<'a>,
    pub(super) tenant: TenantId,
    pub(super) request: &'a ResolveRequest,
}

impl Resolver<'_> {
    /// Resolves each number. A party that several numbers lead to rings once.
    fn resolve_all(&self) -> Vec<Destination> {
        let mut seen = self.request.ringing.clone();
        let mut destinations: Vec<Destination> =
            self.request.to.iter().map(|number| self.resolve(number)).collect();
        // A forward can lead to a mobile's voicemail, which would answer before the caller can.
        if self.request.to.iter().any(|number| number.starts_with(super::emergency::CALLED_BACK)) {
            destinations.retain(|destination| destination.resolved.forwarded_by.is_none());
        }
        destinations.retain(|destination| {
            let number = &destination.resolved.to.number;
            let is_new = !seen.contains(number);
            seen.push(number.clone());
            is_new
        });
        destinations
    }

    pub(super) fn resolve(&self, number: &str) -> Destination {
        let named = super::named_targets::destination(self.ctx.view, self.tenant, number);
        if let Some(destination) =
            named.or_else(|| super::emergency::called_back(self.ctx, self.tenant, number))
        {
            return destination;
        }
        self.resolve_for(&self.request.from, number, &self.request.forwarded)
    }

    /// Resolves a number that `from` dials. The extensions in `forwarded` have forwarded this call before, so their
    /// phones ring, which ends a forwarding loop.
    fn resolve_for(&self, from: &Party, number: &str, forwarded: &[String]) -> Destination {
        let number =
            feature_codes::speed_dial(self.ctx.view, self.tenant, &from.number, number).unwrap_or(number);
        match self.extension(number) {
            Some(extension) => self.resolve_extension(from, extension, forwarded),
            None => self.resolve_other(from, number),
        }
    }

    /// The extension with this number or DID. A PBX needs the DID, so it is routed like any other number.
    fn extension(&self, number: &str) -> Option<&Extension> {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let by_did = || {
            let did = e164(view.tenant(tenant)?.dial_rules.as_ref(), number);
            let NumberTarget::Extension(extension) =
                &own_number(view, tenant, did.as_deref().unwrap_or(number))?.to
            else {
                return None;
            };
            view.extension(tenant, extension).filter(|extension| extension.pbx.is_none())
        };
        view.extension(tenant, number).or_else(by_did)
    }

    fn caller(&self) -> &Party {
        self.request.original_caller.as_ref().unwrap_or(&self.request.from)
    }

    fn rejection_cause(&self, extension: &Extension) -> Option<Cause> {
        let cause = |caller: &str| rejection_cause(self.ctx.view, self.tenant, extension, caller);
        let as_anonymous = cause("").filter(|cause| self.request.is_private && *cause == Cause::Declined);
        let earlier = self.request.rejected_by.contains(&extension.number).then_some(Cause::Busy);
        as_anonymous
            .or_else(|| cause(&self.caller().number))
            .or(earlier)
            .filter(|_| !self.request.is_handover)
    }

    fn resolve_extension(&self, from: &Party, extension: &Extension, forwarded: &[String]) -> Destination {
        let to = Party { number: extension.number.clone(), name: extension.name.clone() };
        let phones = match self.rejection_cause(extension) {
            Some(Cause::Declined) => return Destination::failed(to, Cause::Declined),
            Some(cause) => Destination::failed(to, cause),
            None => {
                let targets =
                    targets_of(self.ctx.view, self.ctx.here, (self.tenant, extension), &from.number);
                Destination::new(to, targets, None)
            }
        };
        match self.forwarding(extension, phones.resolved.cause == Cause::Busy, forwarded) {
            Some(position) if self.request.forwarding == Forwarding::Full => {
                Destination::new(phones.resolved.to, Vec::new(), Some(position))
            }
            Some(position) => self.forward_at_once(extension, position, phones, forwarded),
            None => phones,
        }
    }

    /// The extension's call forwarding flow, if it applies to this call.
    fn forwarding(&self, extension: &Extension, is_busy: bool, forwarded: &[String]) -> Option<FlowPosition> {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let applies = self.request.forwarding != Forwarding::Ignored
            && !forwarded.contains(&extension.number)
            && forwarding_applies(view, tenant, extension, &self.caller().number);
        FlowPosition::forwarding(extension, is_busy).filter(|_| applies)?.within_plans(view, tenant)
    }

    /// Follows a forward that applies before any phone rings, while the dialling step stays in charge.
    fn forward_at_once(
        &self,
        extension: &Extension,
        position: FlowPosition,
        phones: Destination,
        forwarded: &[String],
    ) -> Destination {
        let Some(number) = position.forwards_to(extension, !phones.targets.is_empty()) else { return phones };
        let to = phones.resolved.to.clone();
        let forwarded = [forwarded, std::slice::from_ref(&extension.number)].concat();
        let onward = (number != VOICEMAIL).then(|| self.resolve_for(&to, number, &forwarded));
        let is_unconditional = extension.forward.as_ref().is_some_and(|forward| !forward.always.is_empty());
        match onward {
            Some(mut onward) if onward.resolved.position.is_none() => {
                onward.resolved.forwarded_by.get_or_insert(to);
                onward
            }
            // The extension forwards to the call flow that is ringing it, as for follow-me.
            Some(Destination { resolved: ResolvedTarget { position: Some(flow), .. }, .. })
                if flow.name() == self.request.flow =>
            {
                phones
            }
            _ if !is_unconditional => phones,
            _ if self.request.forwarding == Forwarding::Single => {
                Destination::new(to, Vec::new(), Some(position))
            }
            // One member's voicemail must not take a group's call.
            _ => Destination::failed(to, Cause::Busy),
        }
    }

    /// Resolves a feature code, a call flow's number or an external number.
    fn resolve_other(&self, from: &Party, number: &str) -> Destination {
        let (view, tenant, request) = (self.ctx.view, self.tenant, self.request);
        let unknown = || Party { number: number.to_owned(), name: String::new() };
        // These feature codes act on the caller's own extension, so another party must not send the caller to them.
        let is_setting =
            matches!(feature_codes::parse(number), Some(FeatureCode::Set(_) | FeatureCode::HotDesk(_)));
        if is_setting && request.original_caller.as_ref().is_none_or(|caller| caller.number != from.number) {
            return Destination::failed(unknown(), Cause::Forbidden);
        }
        // Transfers and forwards to external numbers count towards the extension's call limit.
        let is_requester = *from == request.from;
        let (placed, limit) = view.calls.calls_placed(&view.common, tenant, &from.number);
        let others = placed.saturating_sub((request.is_own_call && is_requester).into());
        if others >= limit && !view.is_emergency(tenant, number) {
            return Destination::failed(unknown(), Cause::LimitReached);
        }
        let original = if is_requester { request.original_caller.as_ref() } else { Some(self.caller()) };
        let caller = Caller {
            own: Some(from),
            original: original.filter(|_| !request.is_private),
            is_pin_verified: request.is_pin_verified && is_requester,
            ..Caller::default()
        };
        match trunks::route_for_caller(self.ctx, tenant, caller, number) {
            // A PBX.
            Ok(route) if request.rejected_by.contains(&route.to.number) => {
                Destination::failed(route.to, Cause::Busy)
            }
            Ok(route) => Destination::new(route.to, route.targets, route.position),
            Err(refused)
                if external_number(view, tenant, number).is_some() || refused.cause == Cause::Busy =>
            {
                Destination::failed(refused.to, refused.cause)
            }
            Err(refused) => Destination::failed(refused.to, Cause::NotRegistered),
        }
    }
}

#[cfg(test)]
mod tests;
