//! Call handling: how an extension takes a call now. Every path to an extension asks [`of`], so its blocklist, DND,
//! call waiting, forwards and PBX failover hold on all of them (decision 0089).

use std::borrow::Cow;

use tandem_callflow::{Forwarding, Span};
use tandem_state::calls::{Diversion, DiversionReason};
use tandem_state::config::{Extension, is_placeholder};
use tandem_state::{CallId, Cause, State, TenantId};

use super::fallback::Fallback;
use super::phones::targets_of;
use super::{Target, ThisNode, diversion, e164, pbx};
use crate::call::FlowPosition;

/// The path by which a call comes to an extension.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Path {
    /// A new call dials the extension or its DID.
    Direct,
    /// The same with auto-answer. It is meant for the place of the phone, so it follows no forward and rings no mobile.
    Intercom,
    /// A call in progress rings it: for a call flow, a queue, a transfer, a forward or a phone's 302.
    Step(Forwarding),
    /// The extension moves its own call, so none of its settings applies.
    Handover,
}

/// A call on its way to an extension.
#[derive(Clone, Copy)]
pub(crate) struct Approach<'a> {
    pub(crate) path: Path,
    /// The number of the party that will talk with the extension.
    pub(crate) caller: &'a str,
    pub(crate) is_private: bool,
    /// The party that sends the call here, such as a transferor or a call flow's DID.
    pub(crate) sender: &'a str,
    /// The extension that has made the call's last transfer, or empty. A forward since then has replaced `sender`.
    pub(crate) transferor: &'a str,
    pub(crate) diversions: &'a [Diversion],
    /// The extensions that have rejected this call, and must not ring again.
    pub(crate) rejected_by: &'a [String],
    /// See [`ResolveRequest::own_calls`](crate::call::ResolveRequest::own_calls).
    pub(crate) own_calls: &'a [CallId],
    /// See [`ResolveRequest::calling_extension`](crate::call::ResolveRequest::calling_extension).
    pub(crate) calling_extension: Option<&'a str>,
    /// The way to the old system, where the phones of an unregistered extension may still be.
    pub(crate) fallback: Option<Fallback<'a>>,
}

/// An extension's handling of a call.
#[derive(Debug)]
pub(super) struct Handling {
    /// The extension's own phones, or why none rings.
    pub(super) phones: Result<Vec<Target>, Cause>,
    pub(super) forward: Option<Forward>,
    /// The mobile rings with the phones.
    pub(super) rings_mobile: bool,
}

#[derive(Debug)]
pub(super) enum Forward {
    /// This flow takes the call. It rings the phones and follows each of the forwards.
    Flow(FlowPosition),
    /// `to` rings in place of the phones, while the dialling step stays in charge. Only `flow` could lead to voicemail
    /// or to another call flow.
    AtOnce { to: String, reason: DiversionReason, flow: FlowPosition },
    /// `to` rings in place of the phones once they have rung for this long.
    NoAnswer { to: String, after: Span },
}

/// Decides what `extension` does with the call.
pub(super) fn of(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    extension: &Extension,
    call: Approach<'_>,
) -> Handling {
    let rejection = call.rejection(state, tenant, extension);
    let phones = rejection.map_or_else(|| call.phones(state, here, tenant, extension), Err);
    let may_forward = rejection != Some(Cause::Declined) && call.may_be_forwarded(state, tenant, extension);
    let is_free = matches!(phones, Ok(_) | Err(Cause::NotRegistered));
    let rings_mobile = is_free && call.reaches_mobile(state, tenant, extension);
    let mut handling = Handling { phones, forward: None, rings_mobile };
    if may_forward {
        handling.forward =
            call.forward(state, tenant, &call.with_its_forwards(state, tenant, extension), &handling);
    }
    handling
}

impl<'a> Approach<'a> {
    pub(crate) fn direct(caller: &'a str) -> Approach<'a> {
        Approach {
            path: Path::Direct,
            caller,
            is_private: false,
            sender: caller,
            transferor: "",
            diversions: &[],
            rejected_by: &[],
            own_calls: &[],
            calling_extension: None,
            fallback: None,
        }
    }

    /// The cause, if the extension rejects this caller: blocked caller, DND, or busy with call waiting off.
    pub(super) fn rejection(&self, state: &State, tenant: TenantId, extension: &Extension) -> Option<Cause> {
        if self.path == Path::Handover {
            return None;
        }
        // Users enter blocked numbers as they would dial them.
        let is_written = |blocked: &String| is_spelling(state, tenant, blocked, self.caller);
        let is_anonymous = (self.is_private || is_placeholder(self.caller)) && extension.refuses("");
        if is_anonymous || extension.refuses(self.caller) || extension.refuses.iter().any(is_written) {
            return Some(Cause::Declined);
        }
        // A call that Tandem originates for the extension itself was requested, so it overrides DND.
        let is_dnd = self.caller != extension.number && self.finds_dnd(state, tenant, extension);
        let has_rejected = self.rejected_by.contains(&extension.number);
        let is_in_call = || {
            self.calling_extension == Some(&extension.number)
                || self.finds_busy(state, tenant, &extension.number)
        };
        (is_dnd || has_rejected || (extension.one_call && is_in_call())).then_some(Cause::Busy)
    }

    /// Quiet hours let pages and intercom calls pass, so that a bell is heard in a lesson.
    pub(super) fn finds_dnd(&self, state: &State, tenant: TenantId, extension: &Extension) -> bool {
        let quiet = extension.quiet_hours.as_deref().filter(|_| self.path != Path::Intercom);
        extension.is_dnd(state.time, self.caller)
            || quiet.is_some_and(|quiet| quiet.apply_to(state, tenant, self.caller, self.transferor))
    }

    /// Whether the extension is in another call. A phone that still rings for this one, or for the consultation call of
    /// its transfer, is not.
    fn finds_busy(&self, state: &State, tenant: TenantId, number: &str) -> bool {
        let is_busy = |own: &[CallId]| state.calls.has_other_leg(&state.common, (tenant, number), own);
        let with_related = |own: &tandem_state::Call| {
            let related = state.calls.of_tenant(tenant).filter(|one| one.interaction == own.interaction);
            is_busy(&Vec::from_iter(related.map(|one| one.id).chain(self.own_calls.iter().copied())))
        };
        is_busy(self.own_calls)
            && self.own_calls.first().and_then(|own| state.calls.active().get(own)).is_none_or(with_related)
    }

    fn phones(
        &self,
        state: &State,
        here: &ThisNode,
        tenant: TenantId,
        extension: &Extension,
    ) -> Result<Vec<Target>, Cause> {
        // A PBX needs the DID that was dialled.
        let mut dids = self
            .diversions
            .iter()
            .rev()
            .filter(|one| extension.pbx.is_some() && diversion::is_did_of(one, tenant));
        let did = dids.find(|did| pbx::routes_to(state, tenant, &did.number, &extension.number));
        let called = did.map_or(self.sender, |did| did.number.as_str());
        let mut targets = targets_of(state, here, (tenant, extension), called);
        if targets.is_empty() {
            let is_full =
                tandem_state::trunks::is_pbx_full(&state.common, &state.calls, tenant, extension, None);
            if is_full {
                return Err(Cause::LimitReached);
            }
            let dialled = did.map_or(&extension.number, |did| &did.number);
            let fallback = self.fallback.filter(|_| self.path != Path::Handover);
            let there = fallback.and_then(|fallback| fallback.target(&extension.number, dialled));
            targets.push(there.ok_or(Cause::NotRegistered)?);
        }
        let forwards = diversion::Forwards::towards(state, tenant, extension, self.diversions);
        targets.iter_mut().for_each(|target| target.forwards.clone_from(&forwards));
        Ok(targets)
    }

    /// An extension forwards a call only once, which ends a loop. It forwards none if a target is an emergency number.
    fn may_be_forwarded(&self, state: &State, tenant: TenantId, extension: &Extension) -> bool {
        let mut targets =
            extension.forward.iter().chain(&extension.forward_internal).flat_map(|forward| forward.targets());
        !diversion::has_forwarded(self.diversions, tenant, &extension.number)
            && targets.all(|to| !state.is_emergency(tenant, to))
    }

    /// A mobile does not ring for a call of its own user, or for one that it has sent back.
    pub(super) fn reaches_mobile(&self, state: &State, tenant: TenantId, extension: &Extension) -> bool {
        extension.rings_mobile()
            && matches!(self.path, Path::Direct | Path::Step(_))
            && ![extension.mobile.as_str(), &extension.number].contains(&self.caller)
            && self.diversions.iter().all(|one| one.number != extension.mobile)
            && !diversion::has_forwarded(self.diversions, tenant, &extension.number)
            && !state.is_emergency(tenant, &extension.mobile)
            && state.tenant(tenant).is_some_and(|own| extension.rings_mobile_at(state.time, &own.timezone))
    }

    /// The extension with the forwards for this call's caller, except those whose own target has placed, transferred or
    /// diverted it.
    pub(crate) fn with_its_forwards<'e>(
        &self,
        state: &State,
        tenant: TenantId,
        extension: &'e Extension,
    ) -> Cow<'e, Extension> {
        // A recall that the transferor's own forward has sent on may come back to the transferor.
        let is_transferor = |own: &str| {
            ([self.sender, self.transferor].contains(&own)
                || diversion::echoes_transfer(state, tenant, self.diversions, own))
                && state.extension(tenant, own).is_some()
                && !diversion::has_forwarded(self.diversions, tenant, own)
        };
        let is_source = |to: &str| {
            let mut reported = self.diversions.iter().filter(|one| one.tenant == TenantId::PROVIDER);
            let behind = super::dial_plan::extension_behind(state, tenant, to);
            let own = behind.map_or(to, |(_, extension)| extension.number.as_str());
            is_spelling(state, tenant, to, self.caller)
                || own == self.caller
                || is_transferor(own)
                || reported.any(|one| is_spelling(state, tenant, to, &one.number))
        };
        let mut own = Cow::Borrowed(extension);
        let is_internal = state.extension(tenant, self.caller).is_some();
        if let Some(rules) = extension.forward_for(is_internal, is_source) {
            own.to_mut().forward = Some(Box::new(rules));
        }
        if own.forward.iter().flat_map(|forward| forward.targets()).any(|to| is_source(to))
            && let Some(rules) = own.to_mut().forward.as_deref_mut()
        {
            let targets = [&mut rules.always, &mut rules.busy, &mut rules.no_answer, &mut rules.unreachable];
            targets.into_iter().filter(|to| is_source(to)).for_each(String::clear);
        }
        own
    }

    fn forward(
        &self,
        state: &State,
        tenant: TenantId,
        extension: &Extension,
        Handling { phones, rings_mobile, .. }: &Handling,
    ) -> Option<Forward> {
        let is_busy = matches!(phones, Err(Cause::Busy));
        let rules = extension.forward.as_deref().filter(|rules| !rules.is_none());
        let flow = || {
            let flow = FlowPosition::forwarding(extension, is_busy)?.within_plans(state, tenant)?;
            Some(flow.following(self.diversions))
        };
        let failover = || FlowPosition::of_pbx(&extension.number, extension.pbx.as_deref()?);
        let step = match self.path {
            Path::Handover | Path::Intercom | Path::Step(Forwarding::Ignored) => return None,
            Path::Direct => {
                let flow = (rules.is_some() || *rings_mobile).then(flow).flatten();
                return flow.or_else(failover).map(Forward::Flow);
            }
            Path::Step(Forwarding::Full) => return flow().map(Forward::Flow),
            Path::Step(step) => step,
        };
        let flow = flow()?;
        if let Some(to) = flow.forwards_to(extension, phones.is_ok() || *rings_mobile) {
            let reason = flow.diverter().map_or(DiversionReason::Unreachable, |(_, reason)| reason);
            return Some(Forward::AtOnce { to: to.to_owned(), reason, flow });
        }
        // A step that rings one extension has its own exit for no answer.
        let rules = rules.filter(|rules| step == Forwarding::Group && !rules.no_answer.is_empty())?;
        Some(Forward::NoAnswer {
            to: rules.no_answer.clone(),
            after: FlowPosition::no_answer_time(extension),
        })
    }
}

/// Whether `written`, as a user of the tenant would dial it, is `number`.
fn is_spelling(state: &State, tenant: TenantId, written: &str, number: &str) -> bool {
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    let is_number = |public: String| public == number;
    written == number
        || e164(rules, written).is_some_and(is_number)
        || super::dial_plan::public_number(state, tenant, written).is_some_and(is_number)
}
