//! An extension's forwarding flow, and the diversion history that a position carries.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_callflow::{Dial, Forwarding, Span, Step, Voicemail};
use tandem_state::TenantId;
use tandem_state::calls::{Diversion, DiversionReason};
use tandem_state::config::{Callflow, Extension, VOICEMAIL};

use super::{FORWARDED, FlowPosition, PARKED};

/// How long an extension rings before it forwards on no answer, unless it has set a time.
const NO_ANSWER_TIME: Span = Span::seconds(20);

/// Where a rule forwards the extension's calls. A PBX's `when_down` stands in for a missing `unreachable`.
fn target(extension: &Extension, rule: DiversionReason) -> Option<&str> {
    let own = extension.forward.as_deref().and_then(|forward| match rule {
        DiversionReason::Unconditional => Some(&forward.always),
        DiversionReason::Busy => Some(&forward.busy),
        DiversionReason::NoAnswer => Some(&forward.no_answer),
        DiversionReason::Unreachable => Some(&forward.unreachable),
        DiversionReason::Redirect => None,
    });
    let when_down =
        extension.pbx.as_deref().filter(|_| rule == DiversionReason::Unreachable).map(|pbx| &pbx.when_down);
    own.into_iter().chain(when_down).map(String::as_str).find(|to| !to.is_empty())
}

impl FlowPosition {
    /// The call forwarding flow of an extension. `None` if it has neither forwarding nor a mobile that rings, or is
    /// busy and has no forwarding for that case.
    pub(crate) fn forwarding(extension: &Extension, is_busy: bool) -> Option<FlowPosition> {
        let number = &extension.number;
        let named = |what: &str| format!("{what}/{number}");
        let leads = |to: &str| match to {
            VOICEMAIL => Step::from(Voicemail { of: number.clone(), ..Voicemail::default() }),
            to => Step::from(Dial { to: vec![to.to_owned()], ..Dial::default() }),
        };
        let rules =
            DiversionReason::ALL.into_iter().filter_map(|rule| Some((rule.rule(), target(extension, rule)?)));
        let mut steps: BTreeMap<String, Step> = rules.map(|(what, to)| (named(what), leads(to))).collect();
        let start = match is_busy {
            _ if steps.is_empty() && !extension.rings_mobile() => return None,
            _ if steps.contains_key(&named("always")) => named("always"),
            true if steps.contains_key(&named("busy")) => named("busy"),
            true => return None,
            false => named("rings"),
        };
        let ring =
            target(extension, DiversionReason::NoAnswer).map(|_| FlowPosition::no_answer_time(extension));
        let mut rings =
            Step::from(Dial { to: vec![number.clone()], ring, ignore_forwarding: true, ..Dial::default() });
        // A declined call is treated as busy.
        let outcomes = [
            ("busy", "busy"),
            ("declined", "busy"),
            ("no_answer", "no_answer"),
            ("unreachable", "unreachable"),
        ];
        let outcomes = outcomes.into_iter().filter(|(_, what)| steps.contains_key(&named(what)));
        rings.then = outcomes.map(|(outcome, what)| (outcome.to_owned(), named(what))).collect();
        steps.insert(named("rings"), rings);
        FlowPosition::first(
            Arc::new(Callflow { name: FORWARDED.to_owned(), display_name: None, start, steps }),
            "UTC",
        )
    }

    pub(crate) fn no_answer_time(extension: &Extension) -> Span {
        extension.forward.as_deref().and_then(|forward| forward.after).unwrap_or(NO_ANSWER_TIME)
    }

    /// The number to which an extension forwards this call before any of its phones rings.
    pub(crate) fn forwards_to<'a>(&self, extension: &'a Extension, is_reachable: bool) -> Option<&'a str> {
        self.forwarder()?;
        let has_step = self.flow.steps.keys().any(|step| step.starts_with("unreachable/"));
        let unreachable = (has_step && !is_reachable).then_some(DiversionReason::Unreachable);
        target(extension, self.diverter().map(|(_, reason)| reason).or(unreachable)?)
    }

    /// The extension that forwards the call in the current step, and by which rule.
    pub(crate) fn diverter(&self) -> Option<(&str, DiversionReason)> {
        if let Some((pbx, _)) = self.pbx() {
            return (self.progress.step() != self.flow.start).then_some((pbx, DiversionReason::Unreachable));
        }
        let (rule, _) = self.progress.step().split_once('/')?;
        Some((self.forwarder()?, DiversionReason::ALL.into_iter().find(|reason| reason.rule() == rule)?))
    }

    /// How far the current step follows a phone's 3xx. An extension's own flow ignores only the forwards that it runs.
    pub(in crate::call) fn redirect_forwarding(&self) -> Forwarding {
        if self.is_paid_by_callee() { Forwarding::Full } else { self.step_forwarding() }
    }

    /// Whether somebody else can take the call later, if the `dialled` targets of the current step do not.
    pub(in crate::call) fn has_later_takers(&self, dialled: usize) -> bool {
        let has_later_members = self.dial_state().is_some_and(|state| state.has_later_members());
        if has_later_members || self.is_at_queue() || self.flow.name == PARKED {
            return true;
        }
        let Some(step) = self.flow.steps.get(self.progress.step()).filter(|_| !self.is_built_in()) else {
            return false;
        };
        let next = step.then.get("no_answer").and_then(|next| self.flow.steps.get(next));
        (step.kind() == "dial" && step.references().len() > dialled)
            || next.is_some_and(|next| ["dial", "follow", "queue"].contains(&next.kind()))
    }

    /// The numbers of the current step, if it is a `follow`.
    pub(crate) fn follow_numbers(&self) -> Option<&[String]> {
        self.flow.steps.get(self.progress.step()).filter(|step| step.kind() == "follow").map(Step::numbers)
    }

    /// This position for a call with that diversion history.
    pub(crate) fn following(self, diversions: &[Diversion]) -> FlowPosition {
        FlowPosition { diversions: diversions.to_vec(), ..self }
    }

    /// Forgets the DIDs of other tenants. A caller who presses a key is in no loop, and may choose to go back to one.
    pub(in crate::call) fn allow_return(&mut self, tenant: TenantId) {
        self.diversions
            .retain(|one| [tenant, TenantId::PROVIDER].contains(&one.tenant) || !one.extension.is_empty());
    }
}
