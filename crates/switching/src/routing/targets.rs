//! Resolves the numbers that a call in progress dials, for a call flow, a redirect or a transfer. It follows the
//! forwards that [`handling`] finds for each extension.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_callflow::{Forwarding, Span};
use tandem_media::plan::EndId;
use tandem_state::calls::{
    DIVERSIONS_MAX, Decision, DecisionKind, Diversion, DiversionReason, TRANSFER_FLOW, VOICEMAIL_TARGET,
};
use tandem_state::config::{CodeTable, Extension, Feature, VOICEMAIL};
use tandem_state::{Cause, ORIGINATE_FLOW, Party, TenantId};

use super::caller_id::Caller;
use super::dial_plan::extension_behind;
use super::fallback::Fallback;
use super::feature_codes;
use super::handling::{self, Approach, Forward, Handling, Path};
use super::{Target, consultation, diversion, external_number, is_tenant_host, trunks};
use crate::call::{FlowPosition, ResolveRequest, ResolvedTarget, SetupTarget};
use crate::context::NodeContext;
use crate::features::scheduled_call::{EMERGENCY_PAGE_TARGET, MOBILE_TARGET};

/// The maximum number of phones that a call flow rings at once, across all extensions.
const RESOLVED_MAX: usize = 20;
/// The same for a ring group. A call's media session has a few more ends.
const GROUP_RESOLVED_MAX: usize = 120;

/// The destination of a number, before its targets have legs.
pub(super) struct Destination {
    pub(super) resolved: ResolvedTarget,
    pub(super) targets: Vec<Target>,
    /// The further numbers of a member's follow-me, or an extension's mobile.
    others: Vec<Destination>,
}

impl Destination {
    pub(super) fn new(to: Party, targets: Vec<Target>, position: Option<FlowPosition>) -> Destination {
        Destination {
            resolved: ResolvedTarget { position, ..ResolvedTarget::unreachable(to) },
            targets,
            others: Vec::new(),
        }
    }

    pub(super) fn failed(to: Party, cause: Cause) -> Destination {
        Destination {
            resolved: ResolvedTarget { cause, ..ResolvedTarget::unreachable(to) },
            targets: Vec::new(),
            others: Vec::new(),
        }
    }

    fn with_others(mut self) -> Vec<Destination> {
        let others = std::mem::take(&mut self.others);
        std::iter::once(self).chain(others.into_iter().flat_map(Destination::with_others)).collect()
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
    let label = super::label::of_request(ctx.view, tenant, request);
    let is_group = request.ring_group.is_some();
    let mut left =
        if is_group { GROUP_RESOLVED_MAX.saturating_sub(request.ringing.len()) } else { RESOLVED_MAX };
    // Each member of a group keeps room for its first phone.
    let mut reserved = destinations.iter().filter(|one| is_group && !one.targets.is_empty()).count();
    let allocate = |Destination { resolved, targets, .. }| {
        reserved = reserved.saturating_sub(usize::from(!targets.is_empty()));
        let targets = targets.into_iter().filter_map(|target| target.connect(ctx));
        let allocated = targets.take(left.saturating_sub(reserved).max(1).min(left)).map_while(|target| {
            let (end, media) = open()?;
            Some(SetupTarget { leg: ctx.generate_leg_id(), end, media, target })
        });
        let phones: Vec<SetupTarget> = allocated.collect();
        left -= phones.len();
        ResolvedTarget { phones, label: label.clone(), ..resolved }
    };
    destinations.into_iter().map(allocate).collect()
}

pub(super) struct Resolver<'a> {
    pub(super) ctx: &'a NodeContext<'a>,
    pub(super) tenant: TenantId,
    pub(super) request: &'a ResolveRequest,
}

impl Resolver<'_> {
    /// Resolves each number. A party that several numbers lead to rings once.
    pub(super) fn resolve_all(&self) -> Vec<Destination> {
        let mut seen = self.request.ringing.clone();
        let mut destinations: Vec<Destination> =
            self.request.to.iter().flat_map(|number| self.resolve(number).with_others()).collect();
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

    /// Whether a transferor has dialled the number, or it was given for an extension's originated or transferred call.
    /// Elsewhere an unknown one counts as unreachable, because a 404 would tell a carrier that the DID does not exist.
    fn is_dialled_in_house(&self) -> bool {
        [TRANSFER_FLOW, ORIGINATE_FLOW].contains(&self.request.flow.as_str())
            && (self.request.is_dialled
                || self.ctx.view.extension(self.tenant, &self.caller().number).is_some())
    }

    pub(super) fn resolve(&self, number: &str) -> Destination {
        let (view, tenant, request) = (self.ctx.view, self.tenant, self.request);
        let unknown = || Party { number: number.to_owned(), name: String::new() };
        if !is_tenant_host(view, tenant, &request.host) && !view.is_emergency(tenant, number) {
            return Destination::failed(unknown(), Cause::UnknownNumber);
        }
        if self.is_calling_member(number) {
            let mut skipped = Destination::failed(self.caller().clone(), Cause::Busy);
            skipped.resolved.decisions.push(Decision::by(DecisionKind::Skipped, number).with_result("busy"));
            return skipped;
        }
        // The digits of an extension that has just been deleted could be a PSTN number or a feature code.
        if request.is_callers_choice {
            return match view.extension(tenant, number) {
                Some(extension) => self.resolve_extension(&request.from, extension, &request.diversions),
                None => Destination::failed(unknown(), Cause::UnknownNumber),
            };
        }
        let owner = number.strip_prefix(MOBILE_TARGET).filter(|_| request.flow == ORIGINATE_FLOW);
        if let Some(owner) = owner.and_then(|owner| view.extension(tenant, owner)) {
            return self.resolve_mobile(owner);
        }
        if let Some(paged) =
            number.strip_prefix(EMERGENCY_PAGE_TARGET).filter(|_| request.flow == ORIGINATE_FLOW)
        {
            return self.resolve_emergency_page(paged);
        }
        let mut named = super::named_targets::destination(view, tenant, number);
        if let Some(Destination { resolved, .. }) = &mut named {
            resolved.position =
                resolved.position.take().map(|position| position.following(&request.diversions));
        }
        if let Some(destination) = named.or_else(|| super::emergency::called_back(self.ctx, tenant, number)) {
            return destination;
        }
        let Some((extension, reason)) = &request.diverter else {
            return self.resolve_for(&request.from, number, &request.diversions);
        };
        let onward = self.forward(&request.from, (extension.as_str(), *reason), number, &request.diversions);
        let onward = self.follow_me(&onward, (&request.from, *reason), &request.diversions).unwrap_or(onward);
        // One member's voicemail or call flow must not take a group's call.
        if onward.resolved.position.is_some() && request.forwarding == Forwarding::Group {
            return Destination::failed(onward.resolved.to, Cause::Busy);
        }
        onward
    }

    /// Resolves the number to which an extension forwards the call, at the expense of `payer`.
    fn forward(
        &self,
        payer: &Party,
        (extension, reason): (&str, DiversionReason),
        number: &str,
        diversions: &[Diversion],
    ) -> Destination {
        if diversions.len() >= DIVERSIONS_MAX {
            return Destination::failed(
                Party { number: number.to_owned(), name: String::new() },
                Cause::Unreachable,
            );
        }
        let diversions = diversion::forwarded(self.ctx.view, self.tenant, diversions, extension, reason);
        let mut onward = self.resolve_for(payer, number, &diversions);
        let decision =
            Decision::by(DecisionKind::Forward, extension).with_target(number).with_result(reason.rule());
        onward.resolved.decisions.insert(0, decision);
        onward.resolved.forwarded_by.get_or_insert_with(|| payer.clone());
        if onward.resolved.diversions.is_empty() {
            onward.resolved.diversions = diversions;
        }
        onward
    }

    /// Resolves a number that `from` dials for a call with this history.
    fn resolve_for(&self, from: &Party, number: &str, diversions: &[Diversion]) -> Destination {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let number = feature_codes::expand(view, tenant, &from.number, number);
        let is_dialled = self.request.is_dialled && *from == self.request.from;
        if is_dialled && trunks::is_barred_in_house(view, tenant, &from.number, number) {
            return Destination::failed(
                Party { number: number.to_owned(), name: String::new() },
                Cause::Forbidden,
            );
        }
        if let Some(extension) = view.extension(tenant, number) {
            return self.resolve_extension(from, extension, diversions);
        }
        match extension_behind(view, tenant, number) {
            Some((did, extension)) if did.starts_with('+') => {
                self.resolve_extension(from, extension, &diversion::entering(diversions, tenant, did))
            }
            Some((_, extension)) => self.resolve_extension(from, extension, diversions),
            None => self.resolve_other(from, number, diversions),
        }
    }

    fn caller(&self) -> &Party {
        self.request.original_caller.as_ref().unwrap_or(&self.request.from)
    }

    /// Whether a ring group would ring its own caller at this number. A PBX has other users, who can answer.
    fn is_calling_member(&self, number: &str) -> bool {
        self.request.calling_member.as_deref() == Some(number)
            && self.ctx.view.extension(self.tenant, number).is_none_or(|own| own.pbx.is_none())
    }

    fn resolve_extension(
        &self,
        from: &Party,
        extension: &Extension,
        diversions: &[Diversion],
    ) -> Destination {
        let request = self.request;
        let (own, source) = (Some(self.caller()), request.source);
        let caller = Caller { own, source, is_private: request.is_private, ..Caller::default() };
        let call = Approach {
            path: if request.is_handover { Path::Handover } else { Path::Step(request.forwarding) },
            caller: &self.caller().number,
            is_private: request.is_private,
            sender: &from.number,
            transferor: &request.transferor,
            diversions,
            rejected_by: &request.rejected_by,
            calling_extension: request.calling_extension.as_deref(),
            own_calls: &request.own_calls,
            fallback: Fallback::of(self.ctx, self.tenant, caller),
        };
        let Handling { phones, forward, rings_mobile } =
            handling::of(self.ctx.view, self.ctx.here, self.tenant, extension, call);
        let to = Party { number: extension.number.clone(), name: extension.name.clone() };
        let mut own = match phones {
            Ok(targets) => Destination::new(to, targets, None),
            Err(cause) => self.skipped(extension, to, cause),
        };
        // A user who originates a call chooses between the phones and the mobile.
        if rings_mobile && request.flow != ORIGINATE_FLOW {
            self.add_mobile(&mut own, &extension.mobile, diversions);
        }
        match forward {
            None => own,
            Some(Forward::Flow(flow)) => Destination::new(own.resolved.to, Vec::new(), Some(flow)),
            Some(Forward::AtOnce { to, reason, flow }) => {
                self.forward_at_once(own, &to, reason, flow, diversions).unwrap_or_else(|| {
                    let mut rest = extension.clone();
                    rest.forward
                        .iter_mut()
                        .chain(&mut rest.forward_internal)
                        .for_each(|rules| rules.always.clear());
                    self.resolve_extension(from, &rest, diversions)
                })
            }
            Some(Forward::NoAnswer { to, after }) => self.forward_later(own, to, after, diversions),
        }
    }

    /// Rings an extension's mobile beside its phones, on the terms of a forward. If that call is refused, the phones
    /// alone decide the outcome.
    fn add_mobile(&self, own: &mut Destination, number: &str, diversions: &[Diversion]) {
        let owner = &own.resolved.to;
        let mut mobile =
            self.forward(owner, (&owner.number, DiversionReason::Unconditional), number, diversions);
        if mobile.targets.is_empty() || mobile.resolved.to.number != number {
            return own
                .resolved
                .decisions
                .push(Decision::by(DecisionKind::Skipped, number).with_result("refused"));
        }
        (mobile.resolved.is_own_mobile, mobile.resolved.decisions) = (true, Vec::new());
        own.others.push(mobile);
    }

    /// The phones of an extension, with auto-answer, whatever its DND, call waiting and forwards say.
    fn resolve_emergency_page(&self, number: &str) -> Destination {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let Some(extension) = view.extension(tenant, number) else {
            return self.resolve_for(&self.request.from, number, &[]);
        };
        let call = Approach { path: Path::Handover, ..Approach::direct(&self.request.from.number) };
        let to = Party { number: extension.number.clone(), name: extension.name.clone() };
        match handling::of(view, self.ctx.here, tenant, extension, call).phones {
            Ok(phones) => Destination::new(
                to,
                phones.into_iter().map(|one| Target { is_intercom: true, ..one }).collect(),
                None,
            ),
            Err(cause) => Destination::failed(to, cause),
        }
    }

    /// An extension's mobile as the first party of a call that the extension places.
    fn resolve_mobile(&self, extension: &Extension) -> Destination {
        let owner = Party { number: extension.number.clone(), name: extension.name.clone() };
        let mut mobile = self.resolve_other(&owner, &extension.mobile, &[]);
        (mobile.resolved.is_own_mobile, mobile.resolved.forwarded_by) = (true, Some(owner));
        let decision = Decision::by(DecisionKind::Forward, &extension.number).with_target(&extension.mobile);
        mobile.resolved.decisions.push(decision.with_result(Decision::OWN_MOBILE));
        mobile
    }

    /// An extension whose phones do not ring.
    fn skipped(&self, extension: &Extension, to: Party, cause: Cause) -> Destination {
        let reason = match cause {
            Cause::Declined => "blocked",
            Cause::Busy
                if Approach::direct(&self.caller().number).finds_dnd(
                    self.ctx.view,
                    self.tenant,
                    extension,
                ) =>
            {
                "dnd"
            }
            Cause::Busy | Cause::LimitReached => "busy",
            _ => "unreachable",
        };
        let mut skipped = Destination::failed(to, cause);
        skipped
            .resolved
            .decisions
            .push(Decision::by(DecisionKind::Skipped, &extension.number).with_result(reason));
        skipped
    }

    /// Follows a forward that applies before any phone rings, while the dialling step stays in charge. `None` if it is
    /// an `always` that does not apply to this call, so that the extension's other forwards do.
    fn forward_at_once(
        &self,
        own: Destination,
        number: &str,
        reason: DiversionReason,
        flow: FlowPosition,
        diversions: &[Diversion],
    ) -> Option<Destination> {
        let to = own.resolved.to.clone();
        let onward = (number != VOICEMAIL)
            .then(|| self.forward(&to, (to.number.as_str(), reason), number, diversions))
            .map(|onward| self.follow_me(&onward, (&to, reason), diversions).unwrap_or(onward));
        Some(match onward {
            // The forward leads to the caller by another of its numbers, such as its DID.
            Some(onward)
                if onward.resolved.position.is_none()
                    && self.is_calling_member(&onward.resolved.to.number) =>
            {
                return (reason != DiversionReason::Unconditional).then_some(own);
            }
            Some(onward) if onward.resolved.position.is_none() => onward,
            _ if reason != DiversionReason::Unconditional => own,
            // The extension forwards to the call flow that is ringing it, as for follow-me, or an agent to a queue.
            Some(Destination { resolved: ResolvedTarget { position: Some(flow), .. }, .. })
                if flow.returns_to(&self.request.flow, self.request.ring_group.as_deref())
                    || (self.request.is_at_queue && flow.is_queue()) =>
            {
                return None;
            }
            _ if self.request.forwarding == Forwarding::Single => {
                Destination::new(to, Vec::new(), Some(flow))
            }
            // One member's voicemail must not take a group's call.
            _ => Destination::failed(to, Cause::Busy),
        })
    }

    /// The numbers of the `follow` step to which a member forwards. A group rings them itself, and so keeps the call.
    fn follow_me(
        &self,
        onward: &Destination,
        (by, reason): (&Party, DiversionReason),
        diversions: &[Diversion],
    ) -> Option<Destination> {
        let flow = onward.resolved.position.as_ref().filter(|flow| flow.name() != self.request.flow)?;
        let numbers = flow.follow_numbers().filter(|_| self.request.forwarding == Forwarding::Group)?;
        let all = numbers.iter().map(|number| self.forward(by, (&by.number, reason), number, diversions));
        let mut ringing =
            all.filter(|one| !one.targets.is_empty() && !self.is_calling_member(&one.resolved.to.number));
        let first = ringing.next()?;
        Some(Destination { others: first.others.into_iter().chain(ringing).collect(), ..first })
    }

    /// Lets a member's phones stop ringing after a while, if the forward leads to anything that can ring.
    fn forward_later(
        &self,
        mut own: Destination,
        number: String,
        Span(after_ms): Span,
        diversions: &[Diversion],
    ) -> Destination {
        let to = &own.resolved.to;
        let onward =
            || self.forward(to, (to.number.as_str(), DiversionReason::NoAnswer), &number, diversions);
        let rings = |onward: Destination| {
            !onward.targets.is_empty() && !self.is_calling_member(&onward.resolved.to.number)
        };
        if own.targets.is_empty() || number == VOICEMAIL || !rings(onward()) {
            return own;
        }
        for target in &mut own.targets {
            Arc::make_mut(target.forwards.get_or_insert_default()).no_answer =
                Some((number.clone(), after_ms));
        }
        own
    }

    /// The mailbox of an extension that redirects, forwards or transfers a caller to its own voicemail number.
    fn senders_mailbox(&self, from: &Party, number: &str, diversions: &[Diversion]) -> Option<Destination> {
        let (view, tenant) = (self.ctx.view, self.tenant);
        let has_diverted =
            diversions.last().is_some_and(|last| (last.tenant, &last.extension) == (tenant, &from.number));
        let has_transferred = self.request.is_dialled && *from == self.request.from;
        let is_sent = (has_diverted || has_transferred) && self.caller().number != from.number;
        if !is_sent || CodeTable::of(view, tenant).code(Feature::Voicemail) != Some(number) {
            return None;
        }
        let mut mailbox =
            super::named_targets::destination(view, tenant, &format!("{VOICEMAIL_TARGET}{}", from.number))?;
        mailbox.resolved.position = mailbox.resolved.position.take().map(|one| one.following(diversions));
        Some(mailbox)
    }

    /// Resolves a feature code, a call flow's number or an external number.
    fn resolve_other(&self, from: &Party, number: &str, diversions: &[Diversion]) -> Destination {
        let (view, tenant, request) = (self.ctx.view, self.tenant, self.request);
        let unknown = || Party { number: number.to_owned(), name: String::new() };
        if let Some(mailbox) = self.senders_mailbox(from, number, diversions) {
            return mailbox;
        }
        // These feature codes act on the caller's own extension, so another party must not send the caller to them.
        let is_setting = CodeTable::of(view, tenant).is_personal(number);
        if is_setting && request.original_caller.as_ref().is_none_or(|caller| caller.number != from.number) {
            return Destination::failed(unknown(), Cause::Forbidden);
        }
        // Transfers and forwards to external numbers count towards the extension's call limit.
        let is_requester = *from == request.from;
        let (placed, limit) = view.calls.calls_placed(&view.common, tenant, &from.number);
        let others = placed.saturating_sub((request.is_own_call && is_requester).into());
        let is_page = || {
            request.flow == ORIGINATE_FLOW
                && matches!(
                    feature_codes::parse(view, tenant, number),
                    Some(feature_codes::FeatureCode::Intercom(_))
                )
        };
        if others >= limit && !view.is_emergency(tenant, number) && !is_page() {
            return Destination::failed(unknown(), Cause::LimitReached);
        }
        let original = if is_requester { request.original_caller.as_ref() } else { Some(self.caller()) };
        let caller = Caller {
            own: Some(from),
            original: original.filter(|_| !request.is_private),
            is_pin_verified: request.is_pin_verified && is_requester,
            is_dialled: request.is_dialled && is_requester,
            // The call behind a PIN is the caller's own.
            is_private: request.is_private && request.is_pin_verified && is_requester,
            diversions,
            source: request.source,
            ..Caller::default()
        };
        let (_, called) = feature_codes::with_options(view, tenant, &from.number, number);
        match trunks::route_for_caller(self.ctx, tenant, caller, number) {
            Ok(route) => Destination::new(route.to, route.targets, route.position),
            Err(refused)
                if external_number(view, tenant, called).is_some() || refused.cause == Cause::Busy =>
            {
                Destination::failed(refused.to, refused.cause)
            }
            Err(refused) if refused.cause == Cause::UnknownNumber && self.is_dialled_in_house() => {
                Destination::failed(refused.to, refused.cause)
            }
            Err(refused) => Destination::failed(refused.to, Cause::NotRegistered),
        }
    }
}

#[cfg(test)]
mod tests;
