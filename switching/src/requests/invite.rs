//! The initial INVITE: identifies the caller (extension, PBX or trunk), checks limits, routes the call and creates it.
//! Also handles call pickup, unparking and INVITE with Replaces.

use std::borrow::Cow;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::bounds::EXTENSION_CALLS;
use tandem_state::config::Trunk;
use tandem_state::{
    Call as CallRecord, CallDirection, CallId, Cause, LegId, Party, RefusedCall, State, TenantId,
};

use super::{Output, Reception};
use crate::call::{self, Call, EndId, Joiner, Place, Setup, SetupTarget};
use crate::context::Known;
use crate::endpoint::Request;
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls;
use crate::features::scheduled_call::Summons;
use crate::metric::Count;
use crate::refusal;
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::routing::caller_id::{self, Caller};
use crate::routing::feature_codes::{self, Code};
use crate::routing::trunks::{self, Brought, Line};
use crate::routing::{self, Route, pbx, rating};

/// An admitted call that still needs a media session.
#[derive(Debug, Clone)]
pub struct NewCall {
    pub id: CallId,
    /// The caller.
    pub user: User,
    pub route: Route,
    pub request: Request,
    /// The trunk of an inbound call.
    pub line: Option<Arc<Line>>,
    /// Set when Tandem originates the call.
    pub summons: Option<Summons>,
}

impl NewCall {
    /// The number of media ends that the call's session needs.
    pub fn ends(&self) -> usize {
        (self.route.targets.len() + 1) * (1 + call::lines_beside(&self.request.message))
    }
}

/// A request to join an existing call: pickup, unpark, call pull or Replaces.
#[derive(Debug, Clone)]
pub struct Joins {
    pub call: CallId,
    pub user: User,
    pub request: Request,
    /// The leg that the user replaces.
    pub instead_of: Option<LegId>,
}

fn has_no_sound(invite: &Message) -> Option<Cause> {
    (!call::is_relayable(invite)).then_some(Cause::MediaNotAcceptable)
}

/// Hot desking: a call from a phone belongs to the user who is logged in at it.
fn seated(view: &State, user: User) -> User {
    let guest = view.user_at(user.tenant, &user.party.number);
    match view.extension(user.tenant, guest).filter(|guest| guest.number != user.party.number) {
        Some(guest) => {
            User { party: Party { number: guest.number.clone(), name: guest.name.clone() }, ..user }
        }
        None => user,
    }
}

/// The number and host of the Request-URI.
struct Dialled<'a> {
    number: Cow<'a, str>,
    host: &'a str,
}

fn dialled(message: &Message) -> Option<Dialled<'_>> {
    let uri = Uri::parse(message.request_uri()).ok()?;
    let number = match uri.number()? {
        // Many phones include the `#` with which the user ended dialling.
        Cow::Borrowed(number) => Cow::Borrowed(routing::without_hash(number)),
        Cow::Owned(number) => Cow::Owned(routing::without_hash(&number).to_owned()),
    };
    Some(Dialled { number, host: uri.host })
}

impl Reception {
    pub(super) fn invite(&mut self, known: &Known<'_>, request: Request) {
        if request.message.max_forwards() == Some(0) {
            return self.answer(request, Answer::of(483).forgotten());
        }
        if linked_calls::is_to_itself(&request.flow)
            && let Some((call, leg)) = linked_calls::replaced(known.view, &request.message)
            && linked_calls::is_by_call(known.view, call, &request.message)
            && let Some(user) = linked_calls::user(known.view, call, &request.message)
        {
            return self.takes_place(known, call, leg.id, user, request);
        }
        let unknown = call::unknown_to_calls(&request.message);
        if !unknown.is_empty() {
            let list = unknown.join(", ");
            return self.answer(request, Answer::of(420).with(Header::Unsupported, list).forgotten());
        }
        if call::is_too_short(&request.message) {
            let answer = Answer::of(422).with(Header::MinSe, call::SESSION_MIN.to_string());
            return self.answer(request, answer.forgotten());
        }
        if linked_calls::is_to_itself(&request.flow) {
            let call = trunks::wanted(known.view, "", &request.message);
            return self.brought(known, request, call, None);
        }
        if let Some(Brought { line, call }) =
            trunks::brought(known.view, request.flow.remote.ip(), &request.message)
        {
            return self.brought(known, request, call, Some(line));
        }
        let admitted = match pbx::caller(known.view, &request.flow) {
            Some(user) => Some((user, request)),
            None => self.admit(known, request),
        };
        let Some((user, request)) = admitted else { return };
        if request.message.header(Header::Replaces).is_some() {
            let own = linked_calls::replaced(known.view, &request.message);
            return match own.filter(|(call, leg)| linked_calls::is_own(&user, call, leg)) {
                Some((call, leg)) => self.takes_place(known, call, leg.id, user, request),
                None => self.answer(request, Answer::of(481)),
            };
        }
        let Some(mut dialled) = dialled(&request.message) else {
            return self.answer(request, Answer::of(484));
        };
        let user = match feature_codes::read(&dialled.number) {
            // The hot-desking code acts on the phone's own extension, not on its guest.
            Some(Code::Sit(_)) => user,
            _ => seated(known.view, user),
        };
        let by = &user.party.number;
        if let Some(number) = feature_codes::speed_dial(known.view, user.tenant, by, &dialled.number) {
            dialled.number = number.into();
        }
        if let Some(code @ (Code::PickUp(_) | Code::Park(_) | Code::Move)) =
            feature_codes::read(&dialled.number)
        {
            let taken = feature_codes::wanted(known.view, user.tenant, by, code);
            let taken = taken.filter(|taken| taken.call.owner == known.node());
            return match taken.map(|taken| (taken.call.id, taken.instead_of)) {
                Some((call, instead_of)) => {
                    self.put(Output::Join(Box::new(Joins { call, user, request, instead_of })))
                }
                None => self.answer(request, Answer::of(404)),
            };
        }
        match self.place(known, &user, &dialled, &request.message) {
            Ok(route) => self.begins(known, user, route, request, None),
            Err((to, cause)) => {
                let is_outside = routing::outside(known.view, user.tenant, &to.number).is_some();
                let direction = if is_outside { CallDirection::Outbound } else { CallDirection::Internal };
                self.refuse(known, request, &user, (direction, to), cause);
            }
        }
    }

    /// Replaces a leg of an existing call with this INVITE.
    fn takes_place(
        &mut self,
        known: &Known<'_>,
        call: &CallRecord,
        leg: LegId,
        user: User,
        request: Request,
    ) {
        let joins = Joins { call: call.id, user, request, instead_of: Some(leg) };
        match call.owner == known.node() {
            true => self.put(Output::Join(Box::new(joins))),
            false => self.answer(joins.request, Answer::of(480)),
        }
    }

    fn begins(
        &mut self,
        known: &Known<'_>,
        user: User,
        route: Route,
        request: Request,
        line: Option<Arc<Line>>,
    ) {
        let id = known.draw_call();
        self.put(Output::Begin(Box::new(NewCall { id, user, route, request, line, summons: None })));
    }

    /// Handles an inbound call to a DID, from a carrier or another tenant. The source address authenticates it, so
    /// there is no challenge.
    fn brought(
        &mut self,
        known: &Known<'_>,
        request: Request,
        call: Option<(User, String)>,
        mut line: Option<Arc<Line>>,
    ) {
        let Some((user, called)) = call else {
            return self.answer(request, Answer::of(404).forgotten());
        };
        let trunk = line.as_ref().and_then(|line| known.view.find::<Trunk>(TenantId::PROVIDER, &line.trunk));
        let is_full = trunk.is_some_and(|trunk| known.view.free_channels(trunk) == Some(0));
        let refused = is_full.then_some(Cause::LimitReached);
        let refused = refused.or_else(|| self.has_no_room(known, user.tenant, None));
        let refused = refused.or_else(|| {
            let line = Arc::make_mut(line.as_mut()?);
            rating::inbound(known, user.tenant, &line.called).map(|charge| line.charge = charge).err()
        });
        let routed = match refused.or_else(|| has_no_sound(&request.message)) {
            Some(cause) => Err((Party { number: called, name: String::new() }, cause)),
            None => routing::route_caller(
                known.view,
                known.here,
                user.tenant,
                (&user.party.number, crate::routing::caller_id::wants_no_name(&request.message)),
                &called,
            )
            .map_err(|refused| (refused.to, refused.cause)),
        };
        match routed {
            Ok(route) => {
                let route = Route { direction: CallDirection::Inbound, ..route };
                self.begins(known, user, route, request, line);
            }
            Err((to, cause)) => self.refuse(known, request, &user, (CallDirection::Inbound, to), cause),
        }
    }

    /// Checks the limits and routes a call from an extension. An error carries the callee and cause for the CDR.
    fn place(
        &mut self,
        known: &Known<'_>,
        user: &User,
        dialled: &Dialled<'_>,
        invite: &Message,
    ) -> Result<Route, (Party, Cause)> {
        // The CDR spells a number the same way whether or not the call is refused.
        let outside = || routing::outside(known.view, user.tenant, &dialled.number);
        let to = |cause| {
            let number = outside().unwrap_or_else(|| dialled.number.to_string());
            (Party { number, name: String::new() }, cause)
        };
        let refused = match known.view.is_emergency(user.tenant, &dialled.number) {
            true => None,
            false => self.has_no_room(known, user.tenant, Some(&user.party.number)),
        };
        if let Some(cause) = refused.or_else(|| has_no_sound(invite)) {
            return Err(to(cause));
        }
        if !routing::is_for(known.view, user.tenant, dialled.host) {
            return Err(to(Cause::UnknownNumber));
        }
        let is_private = caller_id::wants_no_name(invite);
        let says = pbx::says(known.view, user.tenant, &user.party.number, invite);
        let caller = Caller {
            own: Some(&user.party),
            is_private,
            says: says.as_deref(),
            is_proved: true,
            ..Caller::default()
        };
        let routed = trunks::lead_on(known, user.tenant, caller, &dialled.number);
        let route = routed.map_err(|refused| (refused.to, refused.cause))?;
        let is_free = route.direction != CallDirection::Outbound
            || known.view.is_emergency(user.tenant, &dialled.number);
        let asks =
            known.view.extension(user.tenant, &user.party.number).filter(|own| own.asks_pin && !is_free);
        let Some(own) = asks else { return Ok(route) };
        // Tandem answers and collects the PIN before it dials out.
        let to = Party { number: dialled.number.to_string(), name: "PIN".to_owned() };
        Ok(Route::served(to, Place::guarded(&own.number, own.pin(), &dialled.number)))
    }

    /// The cause, if a limit of the node, tenant or extension prevents a new call.
    fn has_no_room(&mut self, known: &Known<'_>, tenant: TenantId, caller: Option<&str>) -> Option<Cause> {
        if known.around.is_draining() {
            return Some(Cause::NodeShutdown);
        }
        if known.around.calls() >= self.terms.calls_max {
            return Some(Cause::Internal);
        }
        let pbx = caller.and_then(|caller| known.view.extension(tenant, caller));
        if pbx.is_some_and(|pbx| known.view.is_full(tenant, pbx, None)) {
            return Some(Cause::LimitReached);
        }
        let is_calm = caller.is_none_or(|caller| {
            let (made, limit) = known.view.calls_made(tenant, caller);
            // An extension's calls per second equal its concurrent call limit, but are at least an ordinary phone's.
            let rate = limit.max(EXTENSION_CALLS);
            made < limit && self.rates.take(known.now.steady_ms, (tenant, Some(caller)), Some(rate))
        });
        (!is_calm || !self.is_within_limits(known, tenant)).then_some(Cause::LimitReached)
    }

    /// Checks the tenant's limits. Calls per second are checked only here; `apply` checks concurrent calls again, and
    /// has the final say.
    fn is_within_limits(&mut self, known: &Known<'_>, tenant: TenantId) -> bool {
        let Some(config) = known.view.tenant(tenant) else { return false };
        let up = known.view.tenants.usage.get(&tenant).map_or(0, |usage| usage.calls);
        if config.limits.calls.is_some_and(|max| up >= max) {
            return false;
        }
        self.rates.take(known.now.steady_ms, (tenant, None), config.limits.calls_per_second)
    }

    /// Rejects the INVITE and has one CDR written with the cause.
    fn refuse(
        &mut self,
        known: &Known<'_>,
        request: Request,
        user: &User,
        (direction, to): (CallDirection, Party),
        cause: Cause,
    ) {
        let answer = refusal::answer_in(direction, cause);
        self.count(Count::of("tandem_calls_total").by("result", answer.metric));
        let retry = answer.retry_after_s.map(|seconds| seconds.to_string());
        self.answer(request, Answer::of(answer.status).maybe(Header::RetryAfter, retry));
        let refused = RefusedCall {
            id: known.draw_call(),
            tenant: user.tenant,
            direction,
            from: user.party.clone(),
            to,
            start: known.now.cluster,
            cause,
            answer: None,
            end: None,
        };
        self.put(Output::Refused(Box::new(refused)));
    }

    /// Builds the leg that joins a call. Without a media end, responds with 480 instead.
    pub fn join(
        &mut self,
        known: &Known<'_>,
        joins: Joins,
        media: Option<(EndId, SocketAddr)>,
    ) -> Option<Joiner> {
        let Joins { user, request, instead_of, .. } = joins;
        let Some(media) = media else {
            self.answer(request, Answer::of(480));
            return None;
        };
        Some(Joiner {
            leg: known.draw_leg(),
            party: user.party,
            sent_by: routing::sent_by(known.view, &request.flow),
            invite: request.message,
            key: request.key,
            flow: request.flow,
            media,
            instead_of,
        })
    }

    /// Creates the call. `media` has our RTP address for the caller, followed by those for the targets. Without a media
    /// session, or if the INVITE cannot form a dialog, rejects the INVITE and returns `None`.
    pub fn begin(&mut self, known: &Known<'_>, new: NewCall, media: &[SocketAddr]) -> Option<Call> {
        let NewCall { id, user, route, request, line, summons } = new;
        let interaction = summons.as_ref().and_then(|summons| summons.interaction);
        let [towards_caller, towards_targets @ ..] = media else {
            self.refuse(known, request, &user, (route.direction, route.to), Cause::Internal);
            return None;
        };
        let (mut targets, spare) = SetupTarget::drawn(known, route.targets, towards_targets);
        let mut leg = known.draw_leg();
        let is_help = known.view.is_emergency(user.tenant, &route.to.number);
        if is_help && !(known.lease.holds && known.around.hears_quorum()) {
            let legs = targets.iter_mut().map(|target| &mut target.leg).chain([&mut leg]);
            legs.for_each(|leg| *leg = DialogId::from(*leg).alone().into());
        }
        let setup = Setup {
            id,
            interaction: interaction.unwrap_or_else(|| known.draw_interaction()),
            tenant: user.tenant,
            domain: user.domain,
            node: known.node(),
            node_epoch: known.epoch(),
            direction: route.direction,
            from: user.party,
            to: route.to,
            sent_by: routing::sent_by(known.view, &request.flow),
            invite: request.message.clone(),
            key: request.key.clone(),
            flow: request.flow.clone(),
            line,
            leg,
            media: *towards_caller,
            targets,
            spare,
            place: route.place,
            settings: self.terms.settings.clone(),
            is_help,
            keeps_invite: true,
            summons: summons.map(|summons| summons.place),
        };
        let call = Call::new(known.now, setup).ok();
        if call.is_none() {
            self.answer(request, Answer::of(400));
        }
        call
    }
}
