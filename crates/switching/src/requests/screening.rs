//! Applies the provider's caller screening and a lookup server's verdict to a new call (decision 0200).

use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_state::calls::{Provenance, legacy};
use tandem_state::config::{ScreeningAction, ScreeningRule, Trunk};
use tandem_state::{CallDirection, Cause, Party, TenantId};

use super::response::Answer;
use super::{NewCall, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::{Request, relay};
use crate::metric::Count;
use crate::routing::screening::{Screened, note_rule};
use crate::routing::trunks::lookup::{Lookup, Verdict};
use crate::routing::trunks::{CallerNumbers, TrunkLine};
use crate::routing::{Route, caller_id, pbx};

/// The place of the network that has blocked a call (RFC 8606): the callee's, or the caller's.
const LOCATIONS: (&str, &str) = ("RLN", "LN");

/// The response to a blocked call. With a `Reason`, it is a 603+ (ATIS-1000099).
fn blocked(reason: Option<String>) -> Answer {
    let phrase = reason.as_ref().map(|_| "Network Blocked");
    Answer { reason: phrase, ..Answer::of(603) }.with_optional(Header::Reason, reason)
}

fn blocked_by(rule: &ScreeningRule, location: &str) -> Answer {
    let reason = |contact| format!("SIP;cause=603;text=\"v=analytics1;{contact}\";location={location}");
    blocked(rule.redress_attribute().map(reason))
}

/// The origin of the call that a trunk brings. `caller` is as the tenant sees it.
pub(super) fn inbound_provenance(
    ctx: &NodeContext<'_>,
    (trunk, line): (&Trunk, &TrunkLine),
    request: &Request,
    caller: &Party,
) -> Option<Box<Provenance>> {
    if legacy::predates_provenance(ctx.view) {
        return None;
    }
    let numbers = CallerNumbers::of(trunk, &request.message);
    let hidden = Some(numbers.presented(trunk)).filter(|number| *number != caller.number);
    Some(Box::new(Provenance {
        call_id: request.message.call_id().to_owned(),
        withheld_number: hidden.unwrap_or_default().to_owned(),
        network_number: numbers.asserted,
        presentation_number: numbers.from,
        source: Some(relay::source(ctx.view, request)),
        did: line.called.clone(),
        screened_by: String::new(),
    }))
}

/// The emergency service must get through, also from a short number and to another of the tenant's DIDs.
pub(super) fn may_be_emergency_service(ctx: &NodeContext<'_>, tenant: TenantId, caller: &str) -> bool {
    ctx.view.emergency.calls().of_tenant(tenant).next().is_some()
        || (!caller.is_empty() && ctx.view.is_emergency(tenant, caller))
}

/// The line of the carrier that an outbound call tries first.
pub(super) fn first_line(route: &Route) -> Option<&Arc<TrunkLine>> {
    route.targets.first()?.trunk_line.as_ref().filter(|_| route.direction == CallDirection::Outbound)
}

impl RequestHandler {
    fn count_match(&mut self, rule: &ScreeningRule, action: ScreeningAction) {
        let count = Count::of("tandem_calls_screened_total").by("rule", rule.name.clone());
        self.count(count.by("action", action.name()));
    }

    /// Screens a call from a carrier or from another tenant. Returns the response if a rule blocks it.
    pub(super) fn screen_inbound(
        &mut self,
        ctx: &NodeContext<'_>,
        (trunk, mut line): (Option<&Trunk>, Option<&mut Arc<TrunkLine>>),
        request: &Request,
        caller: &mut Party,
    ) -> Option<Answer> {
        if ctx.view.config().caller_screening.is_empty() {
            return None;
        }
        let on_net = Trunk::default();
        let dialect = trunk.unwrap_or(&on_net);
        let numbers = CallerNumbers::of(dialect, &request.message);
        let presented = numbers.presented(dialect).to_owned();
        let rule =
            Screened { trunk, presented: &presented, others: &[numbers.from, numbers.asserted] }.rule(ctx)?;
        self.count_match(rule, rule.action);
        note_rule(line.as_deref_mut(), &rule.name);
        if rule.action == ScreeningAction::Withhold {
            *caller = Party { number: "anonymous".to_owned(), name: String::new() };
            let provenance = line.and_then(|line| Arc::make_mut(line).provenance.as_mut());
            provenance.into_iter().for_each(|provenance| provenance.withheld_number.clone_from(&presented));
        }
        (rule.action == ScreeningAction::Block).then(|| blocked_by(rule, LOCATIONS.0))
    }

    /// Screens a customer's call to a carrier: the number that it would present, and the one that a PBX has asked for.
    pub(super) fn screen_outbound(&mut self, ctx: &NodeContext<'_>, new: &mut NewCall) -> Option<Answer> {
        let (view, NewCall { user, route, request, .. }) = (ctx.view, new);
        if view.config().caller_screening.is_empty() || view.is_emergency(user.tenant, &route.to.number) {
            return None;
        }
        let is_pbx = view.extension(user.tenant, &user.party.number).is_some_and(|own| own.pbx.is_some());
        let claimed = is_pbx.then(|| pbx::claimed_caller_id(view, user.tenant, &request.message)).flatten();
        // An on-net call is screened where it arrives.
        let line = first_line(route).filter(|line| !line.trunk.is_empty())?;
        let rule = Screened::outbound(line.provenance.as_deref()?, claimed.as_slice()).rule(ctx)?;
        let is_blocked = rule.action == ScreeningAction::Block;
        self.count_match(rule, if is_blocked { rule.action } else { ScreeningAction::Report });
        note_rule(route.targets.first_mut()?.trunk_line.as_mut(), &rule.name);
        is_blocked.then(|| blocked_by(rule, LOCATIONS.1))
    }

    /// Rejects a call that was routed already, and has its CDR written.
    pub(super) fn reject_screened(&mut self, ctx: &NodeContext<'_>, new: NewCall, answer: Answer) {
        let line = new.trunk_line.or_else(|| first_line(&new.route).cloned());
        let call = (new.route.direction, new.route.to, line);
        self.reject_with(ctx, new.request, &new.user, call, (Cause::Screened, Some(answer)));
    }

    /// Counts the result of the call's lookup. Returns the call with what the server knows, unless that has blocked it.
    pub(super) fn apply_lookup(&mut self, ctx: &NodeContext<'_>, mut new: NewCall) -> Option<NewCall> {
        let Some(lookup) = new.lookup.take() else { return Some(new) };
        let (trunk, result) = lookup.labels();
        self.count(Count::of("tandem_trunk_lookups_total").by("trunk", trunk).by("result", result));
        match (lookup.verdict(), lookup.dialled()) {
            (Verdict::Blocked(reason), _) => {
                self.reject_screened(ctx, new, blocked(reason.clone()));
                return None;
            }
            (Verdict::Known { routing_number, .. }, Some(dialled)) => {
                // The lookup has only improved the route, so a call keeps the first one if that fails.
                let routed =
                    self.route_dialled(ctx, &new.user, (dialled, Some(routing_number)), &new.request);
                if let Some(mut route) =
                    routed.ok().filter(|route| route.targets.len() == new.route.targets.len())
                {
                    let former = first_line(&new.route).and_then(|line| line.provenance.as_ref());
                    let rule = former.map_or("", |provenance| provenance.screened_by.as_str());
                    note_rule(route.targets.first_mut().and_then(|first| first.trunk_line.as_mut()), rule);
                    new.route = route;
                }
            }
            (Verdict::Known { name: Some(name), .. }, None) if takes_name(ctx, &new) => {
                new.user.party.name.clone_from(name);
            }
            _ => {}
        }
        Some(new)
    }
}

/// A withheld caller stays unnamed, and a name from the tenant's phone book or CRM comes before the network's.
fn takes_name(ctx: &NodeContext<'_>, new: &NewCall) -> bool {
    let trunk =
        new.trunk_line.as_ref().and_then(|line| ctx.view.find::<Trunk>(TenantId::PROVIDER, &line.trunk));
    let as_sent = trunk.map(|trunk| crate::routing::trunks::caller_of(trunk, &new.request.message));
    !caller_id::requests_privacy(&new.request.message) && as_sent.is_some_and(|party| party == new.user.party)
}

/// The question about an inbound call, if its trunk has a server.
pub(super) fn inbound_lookup(
    ctx: &NodeContext<'_>,
    (trunk, line): (&Trunk, &TrunkLine),
    request: &Request,
) -> Option<Box<Lookup>> {
    trunk.lookup.as_ref()?;
    let numbers = CallerNumbers::of(trunk, &request.message);
    Lookup::of(ctx.view, line, (numbers.presented(trunk), &line.called), None)
}

/// The question about a dialled call, if its first trunk has a server.
pub(super) fn outbound_lookup(ctx: &NodeContext<'_>, new: &NewCall, dialled: &str) -> Option<Box<Lookup>> {
    let line = first_line(&new.route).filter(|line| line.emergency.is_none())?;
    let caller = line.provenance.as_ref()?.network_number.as_str();
    Lookup::of(ctx.view, line, (caller, &new.route.to.number), Some(dialled))
}
