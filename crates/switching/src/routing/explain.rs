//! `tandem explain`: a dry run of routing and rating. It makes the real decision without placing the call, and lists
//! the facts that the decision is based on.

mod outbound;
mod walk;

use tandem_sip::uri::Uri;
use tandem_state::commerce::Standing;
use tandem_state::config::{CallOptions, CodeTable, Number, NumberTarget, blocking_entry};
use tandem_state::emergency::{CallingPhone, LocatedBy, Whereabouts};
use tandem_state::numbers::dial_plan::is_short;
use tandem_state::numbers::service::{self, ServiceCost};
use tandem_state::trunks::is_pbx_full;
use tandem_state::{CallDirection, Cause, Party, TenantId};

use super::dial_plan;
use crate::context::NodeContext;
use crate::refusal;
use crate::routing::caller_id::Caller;
use crate::routing::fallback::Fallback;
use crate::routing::feature_codes::FeatureCode;
use crate::routing::handling::Approach;
use crate::routing::rating::RatedCall;
use crate::routing::{self, Route, feature_codes, trunks};

use outbound::{explain_outbound, explain_trunks, rated_call};
use walk::Walk;
pub use walk::{Member, Ring};

/// The caller of an inbound call that withholds its number.
const ANONYMOUS: &str = "anonymous";

/// The name and finding of each step. The names are part of the API.
type Steps = Vec<(&'static str, String)>;

/// The predicted outcome of a call, with its reasons.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    pub steps: Steps,
    pub outcome: Outcome,
    /// The parties that the call rings or passes over, until one of them can answer.
    pub members: Vec<Member>,
}

impl Explanation {
    fn refused(steps: Steps, cause: Cause, status: u16) -> Explanation {
        Explanation { steps, outcome: Outcome::Refused(cause, status), members: Vec::new() }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The first trunk to be tried.
    Trunk(String),
    /// The extension whose phones ring.
    Extension(String),
    /// The call flow that answers.
    Flow(String),
    /// The ID of the call that is picked up.
    Call(String),
    /// The cause, and the SIP status that the caller gets.
    Refused(Cause, u16),
}

/// Routes a call as `trunks::route_for_caller` would at this moment.
pub fn explain(ctx: &NodeContext<'_>, tenant: TenantId, from: &str, dialled: &str) -> Explanation {
    let mut steps = Vec::new();
    // Normalise the number as in an INVITE, without visual separators.
    let uri = format!("sip:{}@invalid", dialled.replace(' ', ""));
    let plain = Uri::parse(&uri).ok().and_then(|uri| Some(uri.number()?.into_owned()));
    let dialled = routing::without_hash(plain.as_deref().unwrap_or(dialled));
    if let Some((caller, did)) = as_inbound(ctx, tenant, from, dialled) {
        return explain_inbound(ctx, tenant, &caller, &did);
    }
    // A hot-desk guest's emergency call is that of the phone.
    let (phone, guest) = (from, ctx.view.effective_extension(tenant, from));
    let (options, called) = feature_codes::with_options(ctx.view, tenant, guest, dialled);
    let from = if ctx.view.is_emergency(tenant, called) { phone } else { guest };
    if phone != from {
        steps.push(("guest", format!("{from} is hot desking at {phone}, so {from} is the caller")));
    }
    let night_mode = tandem_state::config::NightMode::with_code(ctx.view, tenant, dialled);
    steps.extend(
        night_mode.map(|mode| ("feature", format!("{dialled} toggles the night mode {}", mode.name))),
    );
    let code = CodeTable::of(ctx.view, tenant).find(dialled).filter(|_| night_mode.is_none());
    steps.extend(
        code.map(|(feature, _)| ("feature", format!("{dialled} has the code of `{}`", feature.name()))),
    );
    let (with_options, dialled) = (dialled, called);
    let extension = ctx.view.extension(tenant, from);
    let name = extension.map_or_else(String::new, |extension| extension.name.clone());
    let party = Party { number: from.to_owned(), name };
    if let Some(entry) = blocking_entry(ctx.view, tenant, from).filter(|_| extension.is_none()) {
        steps.push(("blocklist", format!("the entry {entry} blocks calls from {from}")));
        let status = refusal::response_for(Cause::CallerBlocked).status;
        return Explanation::refused(steps, Cause::CallerBlocked, status);
    }
    if extension.is_none() {
        steps.push((
            "caller",
            format!("{from} is not an extension of this tenant, and {dialled} is none of its DIDs"),
        ));
        return Explanation::refused(steps, Cause::Forbidden, 403);
    }
    let (made, limit) = ctx.view.calls.calls_placed(&ctx.view.common, tenant, from);
    steps.push(("caller", format!("{from} is using {made} of {limit} concurrent call(s)")));
    let is_emergency = ctx.view.is_emergency(tenant, dialled);
    if !ctx.lease.is_valid && !is_emergency {
        steps.push((
            "node",
            "this node has no lease (for example, no quorum) and accepts only emergency calls".to_owned(),
        ));
        return Explanation::refused(steps, Cause::NodeLost, 503);
    }
    if ctx.view.lone().is_some() && !is_emergency {
        let limits =
            "in survival mode: this node calls only national numbers, and its allowance is the credit";
        steps.push(("node", limits.to_owned()));
    }
    if let Some(outcome) = explain_pickup(ctx, &mut steps, tenant, from, dialled) {
        return Explanation { steps, outcome, members: Vec::new() };
    }
    let is_full = is_at_limit(ctx, &mut steps, tenant)
        || extension.is_some_and(|own| is_pbx_full(&ctx.view.common, &ctx.view.calls, tenant, own, None));
    if ctx.view.is_off_net(tenant) {
        steps.push(("staged", "the tenant is staged: no outbound calls but emergency calls".to_owned()));
    }
    match ctx.view.commerce.standing(&ctx.view.common, tenant) {
        Standing::Active => {}
        Standing::Restricted => steps.push((
            "account",
            "restricted: no outbound calls but emergency calls and free service numbers".to_owned(),
        )),
        Standing::Suspended | Standing::Terminated => {
            steps.push(("account", "suspended: only emergency calls and free service numbers".to_owned()))
        }
    }
    let external = dial_plan::external(ctx.view, tenant, dialled)
        .or_else(|| service::dialled(ctx.view, tenant, dialled));
    let is_external = external.is_some();
    let is_free =
        external.as_ref().is_some_and(|one| one.service_cost(ctx.view, tenant) == Some(ServiceCost::Free));
    match external {
        Some(external) if is_emergency => {
            steps.push(("number", format!("{dialled} is an emergency number: no limits or charges apply")));
            explain_location(ctx, &mut steps, tenant, phone);
            let place =
                Whereabouts::of(ctx.view, tenant, CallingPhone::of_extension(ctx.view, tenant, phone));
            explain_trunks(
                ctx,
                &mut steps,
                (tenant, from),
                RatedCall {
                    from: place.callback.unwrap_or_default(),
                    ..rated_call(ctx, tenant, from, dialled)
                },
                &external,
            );
        }
        Some(external) if is_free => {
            let number = &external.number;
            steps.push((
                "number",
                format!("{dialled} is the free service number {number}: it needs no rate or credit"),
            ));
            explain_trunks(ctx, &mut steps, (tenant, from), rated_call(ctx, tenant, from, number), &external);
        }
        Some(external) => {
            steps.push(("number", format!("{dialled} is the external number {}", external.number)));
            explain_options(ctx, &mut steps, tenant, from, options);
            let chosen = options.caller_id.and_then(|key| trunks::chosen_caller_id(ctx.view, tenant, key));
            explain_outbound(ctx, &mut steps, (tenant, from), chosen.unwrap_or(from), &external);
        }
        None => {
            steps.push(("number", own(ctx, tenant, dialled)));
            if trunks::is_barred_in_house(ctx.view, tenant, from, dialled) {
                steps.push(("extension", format!("the `call_barring` of {from} denies this number")));
            }
        }
    }
    let asks_pin = is_external && !is_emergency && !is_free && extension.is_some_and(|own| own.asks_pin);
    let is_locked = asks_pin && ctx.view.is_pin_locked(tenant, from, from);
    if is_locked {
        steps.push((
            "pin",
            format!("the PIN of {from} is locked for up to 30 minutes after too many wrong entries"),
        ));
    } else if asks_pin {
        steps.push(("pin", format!("{from} requires its PIN before an outbound call")));
    }
    let caller = Caller { own: Some(&party), is_pin_verified: true, is_dialled: true, ..Caller::default() };
    let has_capacity = is_emergency || (made < limit && !is_locked && !is_full);
    let routed =
        if has_capacity { decide(ctx, tenant, caller, with_options) } else { Err(Cause::LimitReached) };
    let direction = if is_external { CallDirection::Outbound } else { CallDirection::Internal };
    conclude(Walk::new(ctx, tenant, &party, direction), steps, routed)
}

/// The caller and the DID in E.164, if an outside or withheld number calls one of the tenant's DIDs.
fn as_inbound(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    from: &str,
    dialled: &str,
) -> Option<(String, String)> {
    let public = |number: &str| routing::e164(ctx.view.tenant(tenant)?.dial_rules.as_ref(), number);
    let did = public(dialled).filter(|did| ctx.view.find::<Number>(tenant, did).is_some())?;
    let caller = if from == ANONYMOUS { from.to_owned() } else { public(&from.replace(' ', ""))? };
    ctx.view.extension(tenant, from).is_none().then_some((caller, did))
}

/// Routes a carrier's call from the external number `from` to one of the tenant's numbers.
pub fn explain_inbound(ctx: &NodeContext<'_>, tenant: TenantId, from: &str, to: &str) -> Explanation {
    let (mut steps, party) = (Vec::new(), Party { number: from.to_owned(), name: String::new() });
    let walk = Walk::new(ctx, tenant, &party, CallDirection::Inbound);
    let callback = routing::emergency::callback(ctx.view, tenant, to);
    let routed = if callback.is_some() {
        steps.push((
            "caller",
            format!("{to} has made an emergency call, so this call counts as its callback"),
        ));
        Ok(Route::to_flow(Party { number: to.to_owned(), name: String::new() }, callback))
    } else if let Some(entry) = blocking_entry(ctx.view, tenant, from) {
        steps.push(("blocklist", format!("the entry {entry} blocks calls from {from}")));
        Err(Cause::CallerBlocked)
    } else if is_at_limit(ctx, &mut steps, tenant) {
        Err(Cause::LimitReached)
    } else {
        let is_private = from == ANONYMOUS;
        let fallback =
            Fallback::of(ctx, tenant, Caller { own: Some(&party), is_private, ..Caller::default() });
        let call = Approach { fallback, is_private, ..Approach::direct(from) };
        routing::route_inbound(ctx.view, ctx.here, tenant, call, to).map_err(|refused| refused.cause)
    };
    conclude(walk, steps, routed)
}

fn conclude(mut walk: Walk<'_>, mut steps: Steps, routed: Result<Route, Cause>) -> Explanation {
    let outcome = match routed {
        Ok(route) => outcome_of_route(&mut walk, &mut steps, None, &route),
        Err(cause) => Outcome::Refused(cause, refusal::response_for_direction(walk.direction, cause).status),
    };
    Explanation { steps, outcome, members: walk.into_members() }
}

fn is_at_limit(ctx: &NodeContext<'_>, steps: &mut Steps, tenant: TenantId) -> bool {
    let limit = ctx.view.tenant(tenant).and_then(|config| config.limits.calls);
    let reached = limit.filter(|limit| ctx.view.calls.slots_of(&ctx.view.common, tenant) >= *limit);
    steps.extend(
        reached.map(|limit| ("limit", format!("the tenant is using all of its {limit} concurrent call(s)"))),
    );
    reached.is_some()
}

/// The outcome of a code that takes an existing call. `None` for any other number.
fn explain_pickup(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    tenant: TenantId,
    by: &str,
    dialled: &str,
) -> Option<Outcome> {
    let code = feature_codes::parse(ctx.view, tenant, dialled)?;
    let nothing = match code {
        FeatureCode::Park(_) => format!("no call is parked in {dialled}"),
        FeatureCode::PickUp(_) => "no call rings that could be picked up".to_owned(),
        FeatureCode::CallPull => format!("{by} has no call to pull"),
        _ => return None,
    };
    let is_talking = || crate::features::linked_calls::bridged_legs(ctx.view, tenant, by).next().is_some();
    let parks = matches!(code, FeatureCode::Park(_)) && is_talking();
    let (found, outcome) = match feature_codes::find_pickup(ctx.view, tenant, by, code) {
        Some(taken) => (format!("{by} takes over a call"), Outcome::Call(taken.call.id.to_string())),
        None if parks => {
            (format!("{nothing}, so {by} can park its call"), Outcome::Flow("Parking".to_owned()))
        }
        None => (nothing, Outcome::Refused(Cause::UnknownNumber, 404)),
    };
    steps.push(("pickup", found));
    Some(outcome)
}

/// The caller ID and the account code of an outbound call.
fn explain_options(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    tenant: TenantId,
    from: &str,
    options: CallOptions<'_>,
) {
    let presented = match options.caller_id {
        Some(key) => trunks::chosen_caller_id(ctx.view, tenant, key).unwrap_or("none: no DID has that key"),
        None => tandem_state::numbers::caller_id::presented(ctx.view, tenant, from)
            .unwrap_or("none: the tenant has no DID"),
    };
    let withheld = if options.is_withheld { ", withheld from the callee" } else { "" };
    steps.push(("caller_id", format!("{presented}{withheld}")));
    steps.extend(options.account_code.map(|code| ("account_code", code.to_owned())));
}

/// The number and address of an emergency call from the extension's phone that has registered last.
fn explain_location(ctx: &NodeContext<'_>, steps: &mut Steps, tenant: TenantId, from: &str) {
    let place = Whereabouts::of(ctx.view, tenant, CallingPhone::of_extension(ctx.view, tenant, from));
    let location = place.location.map_or_else(String::new, |(location, by)| {
        let by = match by {
            LocatedBy::Pbx => "by the PBX's number",
            LocatedBy::Device => "by the phone's device",
            LocatedBy::Network => "by the phone's network",
            LocatedBy::Extension => "the extension's location",
            LocatedBy::Default => "the default location",
        };
        format!("{} ({by}): ", location.name)
    });
    let address =
        place.address.map_or_else(|| "no address is known".to_owned(), |address| address.lines().join(", "));
    steps.push(("caller_id", place.callback.unwrap_or("none: the tenant has no DID").to_owned()));
    steps.push(("location", location + &address));
}

/// Routes the call, and then makes the checks that `apply` would make.
fn decide(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    dialled: &str,
) -> Result<Route, Cause> {
    let route = trunks::route_for_caller(ctx, tenant, caller, dialled).map_err(|refused| refused.cause)?;
    let payer = caller.own.map_or("", |own| &own.number);
    reservation_refusal(ctx, tenant, payer, &route).map_or(Ok(route), Err)
}

/// The cause, if `apply` would refuse to reserve credit for the first interval.
fn reservation_refusal(ctx: &NodeContext<'_>, tenant: TenantId, from: &str, route: &Route) -> Option<Cause> {
    let charge = route.targets.iter().find_map(|target| target.trunk_line.as_ref()?.charge.as_ref())?;
    let refused = ctx.view.billing.credit_refusal(
        &ctx.view.common,
        &ctx.view.commerce,
        tenant,
        from,
        charge,
        ctx.now.cluster,
    )?;
    Some(refusal::cause_of_refusal(&refused))
}

/// Describes a number that is not external.
fn own(ctx: &NodeContext<'_>, tenant: TenantId, dialled: &str) -> String {
    let has_rules = ctx.view.tenant(tenant).is_some_and(|config| config.dial_rules.is_some());
    let is_known = ctx.view.extension(tenant, dialled).is_some()
        || routing::route(ctx.view, ctx.here, tenant, "", dialled)
            .map_or_else(|refused| refused.cause, |_| Cause::NormalClearing)
            != Cause::UnknownNumber;
    match (is_known, has_rules) {
        (true, _) => format!("{dialled} is one of the tenant's own numbers"),
        (false, _) if is_short(dialled) && ctx.view.fallback_trunk(tenant).is_some() => {
            format!("{dialled} is not one of the tenant's numbers here")
        }
        (false, true) => {
            format!(
                "{dialled} is not one of the tenant's numbers, and dial_rules do not make it an external number"
            )
        }
        (false, false) => {
            format!(
                "{dialled} is not one of the tenant's numbers; without dial_rules, external numbers need a +"
            )
        }
    }
}

/// `forwarder` is the extension whose forward has led to the route.
fn outcome_of_route(
    walk: &mut Walk<'_>,
    steps: &mut Steps,
    forwarder: Option<&Party>,
    route: &Route,
) -> Outcome {
    let (ctx, tenant) = (walk.ctx, walk.tenant);
    let Some(position) = &route.position else {
        let line = route.targets.iter().find_map(|target| target.trunk_line.as_ref());
        let trunk = line.map(|line| line.trunk.clone()).filter(|trunk| !trunk.is_empty());
        if let Some(trunk) = trunk.as_ref().filter(|_| route.direction != CallDirection::Outbound) {
            let number = &route.to.number;
            steps.push((
                "fallback",
                format!("{number} has no phone here, so {trunk} takes the call to the old system"),
            ));
        }
        walk.note_unused_rules(&route.to.number, steps);
        walk.note(&route.to.number, Ring::Rings, forwarder);
        return trunk.map_or_else(|| Outcome::Extension(route.to.number.clone()), Outcome::Trunk);
    };
    let is_paid_by_callee = position.is_paid_by_callee() || walk.direction == CallDirection::Inbound;
    let payer = if is_paid_by_callee { &route.to } else { forwarder.unwrap_or(walk.caller) };
    let caller = Caller { own: Some(payer), ..Caller::default() };
    let is_reachable = |number: &str| match ctx.view.extension(tenant, number) {
        Some(extension) => routing::is_reachable(ctx, tenant, extension),
        None => decide(ctx, tenant, caller, number).is_ok(),
    };
    let callee = ctx.view.extension(tenant, &route.to.number);
    let onward = callee.and_then(|own| walk.forwards_to(position, own));
    let mut instead = onward.as_deref();
    if let Some((pbx, other)) = position.pbx() {
        if is_reachable(pbx) {
            steps.push(("pbx", format!("PBX {pbx} is reachable; if it is not, calls fail over to {other}")));
            walk.note(pbx, Ring::Rings, None);
            return Outcome::Extension(pbx.to_owned());
        }
        steps.push(("pbx", format!("PBX {pbx} is unreachable, so calls fail over to {other}")));
        instead = Some(other);
    }
    if let Some((written, external)) =
        instead.and_then(|to| Some((to, dial_plan::external(ctx.view, tenant, to)?)))
    {
        steps.push((
            "forward",
            format!("{} forwards the call to {} and pays for it", payer.number, external.number),
        ));
        explain_outbound(ctx, steps, (tenant, payer.number.as_str()), &payer.number, &external);
        return match decide(ctx, tenant, caller, written) {
            Ok(route) => outcome_of_route(walk, steps, Some(payer), &route),
            Err(cause) => {
                Outcome::Refused(cause, refusal::response_for_direction(walk.direction, cause).status)
            }
        };
    }
    walk.follow(position, payer, steps);
    Outcome::Flow(key_of(ctx, tenant, &route.to).to_owned())
}

/// The `name` of the resource to which a number leads. The callee has its display name.
fn key_of<'a>(ctx: &NodeContext<'a>, tenant: TenantId, to: &'a Party) -> &'a str {
    match ctx.view.find::<Number>(tenant, &to.number).map(|number| &number.to) {
        Some(NumberTarget::Flow(name) | NumberTarget::Queue(name) | NumberTarget::Room(name)) => name,
        _ => &to.name,
    }
}
