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
use tandem_state::{CallDirection, Cause, Message, Party, TenantId, message};

use super::dial_plan;
use crate::context::NodeContext;
use crate::refusal;
use crate::routing::caller_id::Caller;
use crate::routing::fallback::Fallback;
use crate::routing::feature_codes::FeatureCode;
use crate::routing::handling::Approach;
use crate::routing::rating::RatedCall;
use crate::routing::screening::Screened;
use crate::routing::{self, NoRoute, Route, feature_codes, trunks};

use outbound::{explain_outbound, explain_trunks, rated_call};
use walk::Walk;
pub use walk::{CallDestination, Member, Ring};

/// The caller of an inbound call that withholds its number.
pub(super) const ANONYMOUS: &str = "anonymous";

/// The name and finding of each step. The names are part of the API.
type Steps = Vec<(&'static str, Message)>;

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
        steps.push((
            "guest",
            message!(
                hot_desking(guest = from, phone),
                "{from} is hot desking at {phone}, so {from} is the caller"
            ),
        ));
    }
    let night_mode = tandem_state::config::NightMode::with_code(ctx.view, tenant, dialled);
    steps.extend(night_mode.map(|mode| {
        (
            "feature",
            message!(
                toggles_night_mode(dialled, name = mode.name),
                "{dialled} toggles the night mode {name}"
            ),
        )
    }));
    let code = CodeTable::of(ctx.view, tenant).find(dialled).filter(|_| night_mode.is_none());
    steps.extend(code.map(|(feature, _)| {
        ("feature", message!(has_feature_code(dialled), "{dialled} has the code of `{}`", feature.name()))
    }));
    let (with_options, dialled) = (dialled, called);
    let extension = ctx.view.extension(tenant, from);
    let name = extension.map_or_else(String::new, |extension| extension.name.clone());
    let party = Party { number: from.to_owned(), name };
    if let Some(entry) = blocking_entry(ctx.view, tenant, from).filter(|_| extension.is_none()) {
        steps.push((
            "blocklist",
            message!(caller_blocked(entry, from), "the entry {entry} blocks calls from {from}"),
        ));
        let status = refusal::response_for(Cause::CallerBlocked).status;
        return Explanation::refused(steps, Cause::CallerBlocked, status);
    }
    if extension.is_none() {
        steps.push((
            "caller",
            message!(
                foreign_number(dialled),
                "{from} is not an extension of this tenant, and {dialled} is none of its DIDs"
            ),
        ));
        return Explanation::refused(steps, Cause::Forbidden, 403);
    }
    let (made, limit) = ctx.view.calls.calls_placed(&ctx.view.common, tenant, from);
    steps.push((
        "caller",
        message!(calls_in_use(from, made, limit), "{from} is using {made} of {limit} concurrent call(s)"),
    ));
    let is_emergency = ctx.view.is_emergency(tenant, dialled);
    if !ctx.lease.is_valid && !is_emergency {
        steps.push((
            "node",
            message!(
                no_lease,
                "this node has no lease (for example, no quorum) and accepts only emergency calls"
            ),
        ));
        return Explanation::refused(steps, Cause::NodeLost, 503);
    }
    if ctx.view.lone().is_some() && !is_emergency {
        let limits = message!(
            survival_mode,
            "in survival mode: this node calls only national numbers, and its allowance is the credit"
        );
        steps.push(("node", limits));
    }
    if let Some(outcome) = explain_pickup(ctx, &mut steps, tenant, from, dialled) {
        return Explanation { steps, outcome, members: Vec::new() };
    }
    let is_full = is_at_limit(ctx, &mut steps, tenant)
        || extension.is_some_and(|own| is_pbx_full(&ctx.view.common, &ctx.view.calls, tenant, own, None));
    if ctx.view.is_off_net(tenant) {
        steps.push((
            "staged",
            message!(staged, "the tenant is staged: no outbound calls but emergency calls"),
        ));
    }
    match ctx.view.commerce.standing(&ctx.view.common, tenant) {
        Standing::Active => {}
        Standing::Restricted => steps.push((
            "account",
            message!(
                restricted,
                "restricted: no outbound calls but emergency calls and free service numbers"
            ),
        )),
        Standing::Suspended | Standing::Terminated => steps.push((
            "account",
            message!(suspended, "suspended: only emergency calls and free service numbers"),
        )),
    }
    let external = dial_plan::external(ctx.view, tenant, dialled)
        .or_else(|| service::dialled(ctx.view, tenant, dialled));
    let is_external = external.is_some();
    let is_free =
        external.as_ref().is_some_and(|one| one.service_cost(ctx.view, tenant) == Some(ServiceCost::Free));
    match external {
        Some(external) if is_emergency => {
            steps.push((
                "number",
                message!(
                    dials_emergency(dialled),
                    "{dialled} is an emergency number: no limits or charges apply"
                ),
            ));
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
                message!(
                    dials_free_number(dialled),
                    "{dialled} is the free service number {number}: it needs no rate or credit"
                ),
            ));
            explain_trunks(ctx, &mut steps, (tenant, from), rated_call(ctx, tenant, from, number), &external);
        }
        Some(external) => {
            steps.push((
                "number",
                message!(
                    dials_external(dialled, number = external.number),
                    "{dialled} is the external number {number}"
                ),
            ));
            explain_options(ctx, &mut steps, tenant, from, options);
            let chosen = options.caller_id.and_then(|key| trunks::chosen_caller_id(ctx.view, tenant, key));
            explain_outbound(ctx, &mut steps, (tenant, from), chosen.unwrap_or(from), &external);
        }
        None => {
            steps.push(("number", own(ctx, tenant, dialled)));
            if trunks::is_barred_in_house(ctx.view, tenant, from, dialled) {
                steps.push((
                    "extension",
                    message!(barred(from), "the `call_barring` of {from} denies this number"),
                ));
            }
        }
    }
    let asks_pin = is_external && !is_emergency && !is_free && extension.is_some_and(|own| own.asks_pin);
    let is_locked = asks_pin && ctx.view.is_pin_locked(tenant, from, from);
    if is_locked {
        steps.push((
            "pin",
            message!(
                pin_locked(from, minutes = 30),
                "the PIN of {from} is locked for up to {minutes} minutes after too many wrong entries"
            ),
        ));
    } else if asks_pin {
        steps.push(("pin", message!(asks_pin(from), "{from} requires its PIN before an outbound call")));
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
    let routed = route_inbound(ctx, &mut steps, tenant, &party, to);
    conclude(walk, steps, routed.map_err(|refused| refused.cause))
}

/// The decision on a carrier's call to one of the tenant's numbers.
pub(super) fn route_inbound(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    tenant: TenantId,
    caller: &Party,
    to: &str,
) -> Result<Route, NoRoute> {
    let (from, callee) = (caller.number.as_str(), Party { number: to.to_owned(), name: String::new() });
    let callback = routing::emergency::callback(ctx.view, tenant, to);
    let cause = if callback.is_some() {
        steps.push((
            "caller",
            message!(
                emergency_callback(to),
                "{to} has made an emergency call, so this call counts as its callback"
            ),
        ));
        return Ok(Route::to_flow(callee, callback));
    } else if (Screened { trunk: None, presented: from, others: &[] }).is_blocked(ctx) {
        steps.push(("caller", message!(caller_screened(from), "the provider blocks calls from {from}")));
        Cause::Screened
    } else if let Some(entry) = blocking_entry(ctx.view, tenant, from) {
        steps.push((
            "blocklist",
            message!(caller_blocked(entry, from), "the entry {entry} blocks calls from {from}"),
        ));
        Cause::CallerBlocked
    } else if is_at_limit(ctx, steps, tenant) {
        Cause::LimitReached
    } else {
        let is_private = from == ANONYMOUS;
        let fallback =
            Fallback::of(ctx, tenant, Caller { own: Some(caller), is_private, ..Caller::default() });
        let call = Approach { fallback, is_private, ..Approach::direct(from) };
        return routing::route_inbound(ctx.view, ctx.here, tenant, call, to);
    };
    Err(NoRoute { to: callee, cause })
}

/// Follows a route as `explain` does, for a caller who sends `keys` as DTMF, and whose first rings are not answered.
pub(super) fn destination_of(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    (caller, keys, rings_out): (&Party, &str, usize),
    (direction, route): (CallDirection, &Route),
) -> Result<CallDestination, Cause> {
    let mut walk = Walk::new(ctx, tenant, caller, direction).repeating(keys, rings_out);
    match outcome_of_route(&mut walk, &mut Steps::new(), None, route) {
        Outcome::Refused(cause, _) => Err(cause),
        _ => Ok(walk.into_destination()),
    }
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
    steps.extend(reached.map(|limit| {
        (
            "limit",
            message!(all_calls_in_use(limit), "the tenant is using all of its {limit} concurrent call(s)"),
        )
    }));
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
        FeatureCode::Park(_) => message!(slot_empty(slot = dialled), "no call is parked in {dialled}"),
        FeatureCode::PickUp(_) => message!(nothing_to_pick_up, "no call rings that could be picked up"),
        FeatureCode::CallPull => message!(nothing_to_pull(by), "{by} has no call to pull"),
        _ => return None,
    };
    let is_talking = || crate::features::linked_calls::bridged_legs(ctx.view, tenant, by).next().is_some();
    let parks = matches!(code, FeatureCode::Park(_)) && is_talking();
    let (found, outcome) = match feature_codes::find_pickup(ctx.view, tenant, by, code) {
        Some(taken) => {
            (message!(takes_call(by), "{by} takes over a call"), Outcome::Call(taken.call.id.to_string()))
        }
        None if parks => (
            message!(can_park(slot = dialled, by), "{nothing}, so {by} can park its call"),
            Outcome::Flow("Parking".to_owned()),
        ),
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
        Some(key) => trunks::chosen_caller_id(ctx.view, tenant, key)
            .ok_or_else(|| message!(no_did_for_key, "none: no DID has that key")),
        None => tandem_state::numbers::caller_id::presented(ctx.view, tenant, from).ok_or_else(no_did),
    };
    let withheld = if options.is_withheld { ", withheld from the callee" } else { "" };
    let presented = presented.map_or_else(|none| none, |number| presents(number, options.is_withheld));
    steps.push(("caller_id", presented.between("", withheld)));
    steps.extend(options.account_code.map(|code| ("account_code", code.into())));
}

fn presents(number: &str, is_withheld: bool) -> Message {
    message!(presents(number, is_withheld), "{number}")
}

fn no_did() -> Message {
    message!(no_did, "none: the tenant has no DID")
}

/// The number and address of an emergency call from the extension's phone that has registered last.
fn explain_location(ctx: &NodeContext<'_>, steps: &mut Steps, tenant: TenantId, from: &str) {
    let place = Whereabouts::of(ctx.view, tenant, CallingPhone::of_extension(ctx.view, tenant, from));
    let address = match place.address.map(|address| address.lines().join(", ")) {
        Some(address) => message!(emergency_address(address), "{address}"),
        None => message!(no_emergency_address, "no address is known"),
    };
    let located = match place.location {
        Some((location, by)) => {
            let (by, words) = match by {
                LocatedBy::Pbx => ("pbx", "by the PBX's number"),
                LocatedBy::Device => ("device", "by the phone's device"),
                LocatedBy::Network => ("network", "by the phone's network"),
                LocatedBy::Extension => ("extension", "the extension's location"),
                LocatedBy::Default => ("default", "the default location"),
            };
            let name = &location.name;
            address.with("location", name).with("located_by", &by).between(&format!("{name} ({words}): "), "")
        }
        None => address,
    };
    steps.push(("caller_id", place.callback.map_or_else(no_did, |number| presents(number, false))));
    steps.push(("location", located));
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
fn own(ctx: &NodeContext<'_>, tenant: TenantId, dialled: &str) -> Message {
    let has_rules = ctx.view.tenant(tenant).is_some_and(|config| config.dial_rules.is_some());
    let is_known = ctx.view.extension(tenant, dialled).is_some()
        || routing::route(ctx.view, ctx.here, tenant, "", dialled)
            .map_or_else(|refused| refused.cause, |_| Cause::NormalClearing)
            != Cause::UnknownNumber;
    match (is_known, has_rules) {
        (true, _) => message!(own_number(dialled), "{dialled} is one of the tenant's own numbers"),
        (false, _) if is_short(dialled) && ctx.view.fallback_trunk(tenant).is_some() => {
            message!(foreign_number(dialled), "{dialled} is not one of the tenant's numbers here")
        }
        (false, true) => {
            message!(
                not_external(dialled),
                "{dialled} is not one of the tenant's numbers, and dial_rules do not make it an external number"
            )
        }
        (false, false) => {
            message!(
                lacks_plus(dialled),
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
                message!(
                    falls_back(number, trunk),
                    "{number} has no phone here, so {trunk} takes the call to the old system"
                ),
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
            steps.push((
                "pbx",
                message!(
                    pbx_up(pbx, other),
                    "PBX {pbx} is reachable; if it is not, calls fail over to {other}"
                ),
            ));
            walk.note(pbx, Ring::Rings, None);
            return Outcome::Extension(pbx.to_owned());
        }
        steps.push((
            "pbx",
            message!(pbx_down(pbx, other), "PBX {pbx} is unreachable, so calls fail over to {other}"),
        ));
        instead = Some(other);
    }
    if let Some((written, external)) =
        instead.and_then(|to| Some((to, dial_plan::external(ctx.view, tenant, to)?)))
    {
        steps.push((
            "forward",
            message!(
                forwards(from = payer.number, to = external.number),
                "{from} forwards the call to {to} and pays for it"
            ),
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
