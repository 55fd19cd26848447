//! The initial INVITE: identifies the caller (extension, PBX or trunk), routes the call and creates it.
//! Also handles call pickup, unparking and INVITE with Replaces.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::config::{CodeTable, Trunk, blocking_entry};
use tandem_state::numbers::service;
use tandem_state::{Call as CallRecord, CallDirection, CallId, Cause, LegId, Party, State, TenantId};

use super::dialled::{Dialled, dialled};
use super::inbound::{fallback_count, is_from_trunk, route_inbound};
use super::overload::Verdict;
use super::{Output, RequestHandler, screening};
use crate::call::{self, Call, EndId, FlowPosition, Pickup, Setup, SetupTarget, dialled_did};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::{Request, not_ready_response, relay};
use crate::features::linked_calls;
use crate::features::scheduled_call::Originate;

use crate::metric::Count;
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::routing::caller_id::{self, Caller};
use crate::routing::feature_codes::{self, FeatureCode};
use crate::routing::trunks::lookup::Lookup;
use crate::routing::trunks::{self, InboundCall, TrunkLine};
use crate::routing::{self, Route, diversion, fallback, pbx, rating};
use crate::survival;

/// An admitted call that still needs a media session.
#[derive(Debug, Clone)]
pub struct NewCall {
    pub id: CallId,
    /// The caller.
    pub user: User,
    pub route: Route,
    pub request: Request,
    /// The trunk of an inbound call.
    pub trunk_line: Option<Arc<TrunkLine>>,
    /// Set when Tandem originates the call.
    pub originate: Option<Originate>,
    /// Set if a trunk's redirect server is asked before the call begins.
    pub lookup: Option<Box<Lookup>>,
}

impl NewCall {
    fn of(ctx: &NodeContext<'_>, user: User, route: Route, request: Request) -> NewCall {
        let id = ctx.generate_call_id();
        NewCall { id, user, route, request, trunk_line: None, originate: None, lookup: None }
    }

    /// The number of media ends that the call's session needs.
    pub fn ends(&self) -> usize {
        (self.route.targets.len() + 1) * (1 + call::count_extra_streams(&self.request.message))
    }
}

/// A request to join an existing call: pickup, unpark, call pull or Replaces.
#[derive(Debug, Clone)]
pub struct JoinRequest {
    pub call: CallId,
    pub user: User,
    pub request: Request,
    /// The leg that the user replaces.
    pub replaces_leg: Option<LegId>,
}

/// An emergency call connects even if the node cannot exchange audio with the caller, and raises an alert.
fn unsupported_media_cause(ctx: &NodeContext<'_>, invite: &Message, is_emergency: bool) -> Option<Cause> {
    let is_unreachable = !is_emergency && call::offers_other_family(invite, ctx.here);
    (is_unreachable || !call::is_relayable(invite)).then_some(Cause::MediaNotAcceptable)
}

/// Hot desking: a call from a phone belongs to the user who is logged in at it.
fn hot_desk_user(view: &State, user: User) -> User {
    let guest = view.effective_extension(user.tenant, &user.party.number);
    if guest == user.party.number {
        return user;
    }
    match view.extension(user.tenant, guest) {
        Some(guest) => {
            User { party: Party { number: guest.number.clone(), name: guest.name.clone() }, ..user }
        }
        None => user,
    }
}

impl RequestHandler {
    pub(super) fn on_invite(&mut self, ctx: &NodeContext<'_>, request: Request) {
        let verdict = self.overload.decide(ctx, &request);
        if verdict == Verdict::Refuse {
            self.count(Count::of("tandem_calls_shed_total"));
        }
        if verdict != Verdict::Admit {
            return self.answer(request, Answer::of(503).stateless());
        }
        if request.message.max_forwards() == Some(0) {
            return self.answer(request, Answer::of(483).stateless());
        }
        if linked_calls::is_loopback_flow(&request.flow)
            && let Some((call, leg)) = linked_calls::replaced_leg(ctx.view, &request.message)
            && linked_calls::is_requested_by_call(ctx.view, call, &request.message)
            && let Some(user) = linked_calls::user(ctx.view, call, &request.message)
        {
            return self.join_call(ctx, call, Some(leg.id), user, request);
        }
        let unknown = call::unsupported_option_tags(&request.message);
        if !unknown.is_empty() {
            let list = unknown.join(", ");
            return self.answer(request, Answer::of(420).with(Header::Unsupported, list).stateless());
        }
        if call::has_unreadable_body(&request.message) {
            let answer = Answer::of(415).with("Accept".into(), "application/sdp, multipart/mixed");
            return self.answer(request, answer.stateless());
        }
        if call::is_session_interval_too_small(&request.message) {
            let answer = Answer::of(422).with(Header::MinSe, call::MIN_SE_S.to_string());
            return self.answer(request, answer.stateless());
        }
        if linked_calls::is_loopback_flow(&request.flow) {
            if request.message.header(Header::Replaces).is_some() {
                // The consultation call has ended.
                return self.answer(request, Answer::of(481));
            }
            let call =
                trunks::inbound_parties(ctx.view, &tandem_state::config::Trunk::default(), &request.message);
            return self.on_inbound_call(ctx, request, call, None);
        }
        let teams = routing::teams::addressed(ctx.view, &request.flow, &request.message);
        if let Some((_, teams)) = teams {
            return match routing::teams::caller(ctx.view, teams, &request.message) {
                Some(user) => self.on_extension_call(ctx, user, request),
                None => self.answer(request, Answer::of(403).stateless()),
            };
        }
        if let Some(InboundCall { trunk_line, call }) =
            trunks::identify_inbound(ctx.view, relay::source(ctx.view, &request).ip(), &request.message)
                .filter(|call| is_from_trunk(ctx, &request, call))
        {
            // A carrier cannot replace a dialog.
            if request.message.values(Header::Require).any(|option| option.eq_ignore_ascii_case("replaces")) {
                return self
                    .answer(request, Answer::of(420).with(Header::Unsupported, "replaces").stateless());
            }
            if request.message.header(Header::Replaces).is_some()
                && linked_calls::replaced_leg(ctx.view, &request.message).is_none()
                && !linked_calls::is_loopback_flow(&request.flow)
            {
                return self.answer(request, Answer::of(481).stateless());
            }
            return self.on_inbound_call(ctx, request, call, Some(trunk_line));
        }
        let admitted = match pbx::caller(ctx.view, &request.flow, &request.message) {
            Some(user) => Some((user, request)),
            None => self.admit(ctx, request),
        };
        let admitted = admitted.and_then(|(user, request)| self.screen_call(ctx, user, request));
        admitted.into_iter().for_each(|(user, request)| self.on_extension_call(ctx, user, request));
    }

    /// Handles the INVITE of an authenticated phone, PBX or Teams user.
    fn on_extension_call(&mut self, ctx: &NodeContext<'_>, user: User, request: Request) {
        if request.message.header(Header::Replaces).is_some() {
            return self.on_replaces(ctx, user, request);
        }
        let Some(mut dialled) = dialled(&request.message) else {
            return self.answer(request, Answer::of(484));
        };
        let domain;
        if routing::teams::line_of_request(ctx.view, user.tenant, &request).is_some() {
            let number = routing::teams::dialled(ctx.view, user.tenant, &dialled.number).to_owned();
            domain = user.domain.clone();
            dialled = Dialled { number: number.into(), host: &domain };
        }
        // The hot-desking code acts on the phone's own extension, not on its guest.
        let is_hot_desk_code = matches!(
            feature_codes::parse(ctx.view, user.tenant, &dialled.number),
            Some(FeatureCode::HotDesk(_))
        );
        let by = ctx.view.effective_extension(user.tenant, &user.party.number);
        let number = feature_codes::expand(ctx.view, user.tenant, by, &dialled.number);
        if number != dialled.number {
            dialled.number = number.to_owned().into();
        }
        // An emergency call comes from where the phone is, whoever is logged in.
        let is_phones_own = is_hot_desk_code || ctx.view.is_emergency(user.tenant, &dialled.number);
        let user = if is_phones_own { user } else { hot_desk_user(ctx.view, user) };
        if let Some(code @ (FeatureCode::PickUp(_) | FeatureCode::Park(_) | FeatureCode::CallPull)) =
            feature_codes::parse(ctx.view, user.tenant, &dialled.number)
        {
            return self.on_pickup_code(ctx, code, user, request.clone());
        }
        let routed = self.route_extension_call(ctx, &user, &dialled, &request);
        match survival::announce_refusal(ctx, (user.tenant, &user.party.number), routed) {
            Ok(route) => {
                let mut new = NewCall::of(ctx, user, route, request.clone());
                new.lookup = screening::outbound_lookup(ctx, &new, &dialled.number);
                match self.screen_outbound(ctx, &mut new) {
                    Some(answer) => self.reject_screened(ctx, new, answer),
                    None => self.accept_call(ctx, new),
                }
            }
            Err((to, cause)) => {
                let direction = routing::direction_of(ctx.view, user.tenant, &to.number);
                self.reject_invite(ctx, request, &user, (direction, to, None), cause);
            }
        }
    }

    /// Handles a code for pickup, call pull or a parking slot.
    fn on_pickup_code(&mut self, ctx: &NodeContext<'_>, code: FeatureCode<'_>, user: User, request: Request) {
        let by = &user.party.number;
        match (feature_codes::find_pickup(ctx.view, user.tenant, by, code.clone()), code) {
            (Some(taken), _) if taken.call.owner == ctx.node() => {
                self.join_call(ctx, taken.call, taken.replaces_leg, user, request)
            }
            // The user has another call, and is about to park it by an attended transfer.
            (None, FeatureCode::Park(slot))
                if linked_calls::bridged_legs(ctx.view, user.tenant, by).next().is_some() =>
            {
                let number = CodeTable::of(ctx.view, user.tenant).slot_code(slot).unwrap_or_default();
                let to = Party { number, name: "Parking".to_owned() };
                self.accept_call(
                    ctx,
                    NewCall::of(ctx, user, Route::to_flow(to, FlowPosition::free_slot()), request),
                );
            }
            _ => self.answer(request, Answer::of(404)),
        }
    }

    /// Handles an extension's INVITE with `Replaces` (RFC 3891). It picks up a call that rings at any of the tenant's
    /// phones (RFC 5359 section 2.16), or continues one of the user's own calls.
    fn on_replaces(&mut self, ctx: &NodeContext<'_>, user: User, request: Request) {
        let replaced = linked_calls::replaced_leg(ctx.view, &request.message);
        let is_early_only =
            request.message.header(Header::Replaces).is_some_and(|value| value.contains("early-only"));
        match replaced.filter(|(call, _)| call.tenant == user.tenant) {
            Some((call, leg)) if feature_codes::is_ringing(leg) => {
                self.join_call(ctx, call, None, hot_desk_user(ctx.view, user), request)
            }
            Some((_, leg)) if is_early_only && leg.answered.is_some() => {
                self.answer(request, Answer::of(486))
            }
            Some((call, leg)) if linked_calls::is_own_leg(&user, call, leg) => {
                self.join_call(ctx, call, Some(leg.id), user, request)
            }
            _ => self.answer(request, Answer::of(481)),
        }
    }

    /// Adds this INVITE to an existing call, as a pickup or in place of one of its legs.
    fn join_call(
        &mut self,
        ctx: &NodeContext<'_>,
        call: &CallRecord,
        replaces_leg: Option<LegId>,
        user: User,
        request: Request,
    ) {
        if call::offers_other_family(&request.message, ctx.here) {
            return self.answer(request, Answer::of(488));
        }
        let join_request = JoinRequest { call: call.id, user, request, replaces_leg };
        match call.owner == ctx.node() {
            true => self.emit(Output::Join(Box::new(join_request))),
            false => self.answer(join_request.request, Answer::of(480)),
        }
    }

    fn accept_call(&mut self, ctx: &NodeContext<'_>, new: NewCall) {
        self.overload.on_admitted(ctx.now.steady_ms, new.request.flow.remote.ip());
        self.emit(Output::Begin(Box::new(new)));
    }

    /// Handles an inbound call to a DID, from a carrier or another tenant. The source address authenticates it, so
    /// there is no challenge.
    fn on_inbound_call(
        &mut self,
        ctx: &NodeContext<'_>,
        request: Request,
        call: Option<(User, String)>,
        mut trunk_line: Option<Arc<TrunkLine>>,
    ) {
        let Some((mut user, called)) = call else {
            return self.answer(request, Answer::of(404).stateless());
        };
        let trunk = trunk_line
            .as_ref()
            .and_then(|trunk_line| ctx.view.find::<Trunk>(TenantId::PROVIDER, &trunk_line.trunk));
        if let Some((trunk, line)) = trunk.zip(trunk_line.as_mut()) {
            let provenance = screening::inbound_provenance(ctx, (trunk, line), &request, &user.party);
            Arc::make_mut(line).provenance = provenance;
        }
        // The emergency service must get through, whatever the tenant's limits and credit are.
        let callback = routing::emergency::callback(ctx.view, user.tenant, &called);
        let is_screened =
            callback.is_none() && !screening::may_be_emergency_service(ctx, user.tenant, &user.party.number);
        if is_screened
            && let Some(answer) =
                self.screen_inbound(ctx, (trunk, trunk_line.as_mut()), &request, &mut user.party)
        {
            let call = (CallDirection::Inbound, Party { number: called, name: String::new() }, trunk_line);
            return self.reject_with(ctx, request, &user, call, (Cause::Screened, Some(answer)));
        }
        if let Some(contact) =
            ctx.view.crms.contact_with_number(&ctx.view.common, user.tenant, &user.party.number)
        {
            contact.display_name().clone_into(&mut user.party.name);
        }
        let source = trunk.map(|_| relay::source(ctx.view, &request).ip());
        fallback_count(ctx.view, user.tenant, source, &called)
            .into_iter()
            .for_each(|count| self.count(count));
        let did = dialled_did(trunk_line.as_deref(), &request.message);
        let reported = diversion::reported(&request.message, trunk);
        let history = diversion::on_arrival(ctx.view, user.tenant, &did, &user.party.number, reported);
        let is_full = trunk.is_some_and(|trunk| trunks::is_full(ctx.view, trunk));
        let is_blocked = blocking_entry(ctx.view, user.tenant, &user.party.number).is_some();
        let refused = is_blocked.then_some(Cause::CallerBlocked).or(is_full.then_some(Cause::LimitReached));
        if trunk.is_some() && survival::is_better_served_elsewhere(ctx, user.tenant, &called) {
            return self.answer(request, not_ready_response(ctx));
        }
        let is_excused = |cause: &Cause| callback.is_some() && *cause != Cause::NodeShutdown;
        let refused = refused.or_else(|| {
            // An on-net call goes on with one that this node has already, and can try no other node.
            let is_refused = ctx.local.is_draining() && trunk_line.is_some();
            let cause = is_refused
                .then_some(Cause::NodeShutdown)
                .or_else(|| self.limit_cause(ctx, user.tenant, None));
            cause.filter(|cause| !is_excused(cause))
        });
        let refused = refused.or_else(|| {
            let trunk_line = Arc::make_mut(trunk_line.as_mut()?);
            let call = rating::RatedCall { from: &user.party.number, to: &trunk_line.called };
            trunk_line.carrier_rate = trunk
                .and_then(|trunk| rating::inbound_carrier_rate(ctx, user.tenant, trunk, call))
                .map(Box::new);
            if ctx.view.is_own_trunk(&trunk_line.trunk)
                || fallback::is_unmoved(ctx.view, user.tenant, &called)
            {
                return None;
            }
            rating::inbound(ctx, user.tenant, call)
                .map(|charge| trunk_line.charge = charge)
                .err()
                .filter(|cause| !is_excused(cause))
        });
        let routed = match refused.or_else(|| unsupported_media_cause(ctx, &request.message, false)) {
            Some(cause) => Err((Party { number: called, name: String::new() }, cause)),
            None if callback.is_some() => {
                Ok(Route::to_flow(Party { number: called, name: String::new() }, callback))
            }
            None => route_inbound(ctx, (&user, source), &request.message, history, called),
        };
        match routed {
            Ok(route) => {
                let route = Route { direction: CallDirection::Inbound, ..route };
                let asking = trunk.zip(trunk_line.as_deref()).filter(|_| is_screened);
                let lookup = asking.and_then(|asking| screening::inbound_lookup(ctx, asking, &request));
                self.accept_call(
                    ctx,
                    NewCall { trunk_line, lookup, ..NewCall::of(ctx, user, route, request) },
                );
            }
            Err((to, cause)) => {
                self.reject_invite(ctx, request, &user, (CallDirection::Inbound, to, trunk_line), cause)
            }
        }
    }

    /// Checks the limits and routes a call from an extension. An error carries the callee and cause for the CDR.
    fn route_extension_call(
        &mut self,
        ctx: &NodeContext<'_>,
        user: &User,
        dialled: &Dialled<'_>,
        request: &Request,
    ) -> Result<Route, (Party, Cause)> {
        let invite = &request.message;
        // The CDR spells a number the same way whether or not the call is refused.
        let (_, called) =
            feature_codes::with_options(ctx.view, user.tenant, &user.party.number, &dialled.number);
        let outside = || routing::external_number(ctx.view, user.tenant, called);
        let to = |cause| {
            let number = outside().unwrap_or_else(|| called.to_owned());
            (Party { number, name: String::new() }, cause)
        };
        let own = ctx.view.extension(user.tenant, &user.party.number);
        let is_emergency = ctx.view.is_emergency(user.tenant, &dialled.number);
        let refused = match is_emergency {
            true => None,
            false if ctx.local.is_draining() => Some(Cause::NodeShutdown),
            false => self.limit_cause(ctx, user.tenant, Some((user.party.number.as_str(), own))),
        };
        if let Some(cause) = refused.or_else(|| unsupported_media_cause(ctx, invite, is_emergency)) {
            return Err(to(cause));
        }
        if !is_emergency && !routing::is_tenant_host(ctx.view, user.tenant, dialled.host) {
            return Err(to(Cause::UnknownNumber));
        }
        self.route_dialled(ctx, user, (&dialled.number, None), request)
    }

    /// Routes what an extension has dialled, by the routing number of a lookup if there is one.
    pub(super) fn route_dialled(
        &self,
        ctx: &NodeContext<'_>,
        user: &User,
        (dialled, routing_number): (&str, Option<&str>),
        Request { message: invite, flow, .. }: &Request,
    ) -> Result<Route, (Party, Cause)> {
        let (options, called) =
            feature_codes::with_options(ctx.view, user.tenant, &user.party.number, dialled);
        let own = ctx.view.extension(user.tenant, &user.party.number);
        let is_emergency = ctx.view.is_emergency(user.tenant, dialled);
        let is_private = caller_id::requests_privacy(invite);
        let asserted_number = own
            .filter(|own| own.pbx.is_some())
            .and_then(|own| pbx::screened_caller_id(ctx.view, user.tenant, &own.number, invite));
        let forwarder = own.filter(|own| own.pbx.is_some() && asserted_number.is_none() && !is_emergency);
        let forwarded = forwarder
            .map(|own| pbx::forwarded_call(ctx.view, user.tenant, &own.number, invite))
            .unwrap_or_default();
        let caller = Caller {
            own: Some(&user.party),
            original: forwarded.original,
            diversions: &forwarded.diversions,
            is_private,
            asserted_number: asserted_number.as_deref().or(forwarded.did.as_deref()),
            is_pin_verified: true,
            is_dialled: forwarded.diversions.is_empty() && !pbx::reports_forward(own, invite),
            options,
            invite: Some((invite, flow)),
            source: None,
            own_did: None,
            own_calls: &[],
            routing_number,
        };
        let routed = trunks::route_for_caller(ctx, user.tenant, caller, dialled);
        let route = routed.map_err(|refused| (refused.to, refused.cause))?;
        let is_free = route.direction != CallDirection::Outbound
            || is_emergency
            || service::is_free(ctx.view, user.tenant, &route.to.number);
        let Some(own) = own.filter(|own| own.asks_pin && !is_free) else { return Ok(route) };
        // Tandem answers and collects the PIN before it dials out.
        let to = Party { number: called.to_owned(), name: "PIN".to_owned() };
        Ok(Route::to_flow(to, FlowPosition::pin_protected(&own.number, own.pin(), dialled)))
    }

    /// Builds the leg that joins a call. Without a media end, responds with 480 instead.
    pub fn join(
        &mut self,
        ctx: &NodeContext<'_>,
        join_request: JoinRequest,
        media: Option<(EndId, SocketAddr)>,
    ) -> Option<Pickup> {
        let JoinRequest { user, request, replaces_leg, .. } = join_request;
        let Some(media) = media else {
            self.answer(request, Answer::of(480));
            return None;
        };
        Some(Pickup {
            takes_tones: routing::takes_tones(ctx.view, user.tenant, &user.party.number, &request.flow),
            wants_srtp: routing::wants_srtp(ctx.view, user.tenant, &user.party.number, &request.flow),
            teams: routing::teams::line_of_request(ctx.view, user.tenant, &request),
            leg: ctx.generate_leg_id(),
            party: user.party,
            sent_by: routing::sent_by(ctx.view, &request.flow),
            invite: request.message,
            key: request.key,
            flow: request.flow,
            media,
            replaces_leg,
        })
    }

    /// Creates the call. `media` has our RTP address for the caller, followed by those for the targets. Without a media
    /// session, or if the INVITE cannot form a dialog, rejects the INVITE and returns `None`.
    pub fn begin(&mut self, ctx: &NodeContext<'_>, new: NewCall, media: &[SocketAddr]) -> Option<Call> {
        let new = self.apply_stir_policy(ctx, new)?;
        let NewCall { id, user, route, request, trunk_line, originate, .. } = self.apply_lookup(ctx, new)?;
        let interaction = originate.as_ref().and_then(|originate| originate.interaction);
        let [towards_caller, towards_targets @ ..] = media else {
            self.reject_invite(ctx, request, &user, (route.direction, route.to, trunk_line), Cause::Internal);
            return None;
        };
        let (mut targets, spare_ends) = SetupTarget::allocate(ctx, route.targets, towards_targets);
        let mut leg = ctx.generate_leg_id();
        let is_emergency = ctx.view.is_emergency(user.tenant, &route.to.number);
        if is_emergency {
            // A node without a lease passes on every message only for an unreplicated call.
            let has_quorum = ctx.lease.is_valid
                && ctx.local.has_recent_quorum_contact()
                && ctx.view.nodes.is_flow_up(&request.flow);
            let mark = if has_quorum { DialogId::emergency } else { DialogId::unreplicated };
            let legs = targets.iter_mut().map(|target| &mut target.leg).chain([&mut leg]);
            legs.for_each(|leg| *leg = mark(DialogId::from(*leg)).into());
        }
        let pbx = ctx.view.extension(user.tenant, &user.party.number).and_then(|own| own.pbx.as_deref());
        let has_channel_limit = originate.is_none() && pbx.is_some_and(|pbx| pbx.channels.is_some());
        let label = originate.is_none().then(|| {
            routing::label::of_call(ctx.view, user.tenant, &route.to, trunk_line.as_deref(), &request.message)
        });
        let setup = Setup {
            takes_tones: routing::takes_tones(ctx.view, user.tenant, &user.party.number, &request.flow),
            wants_srtp: trunk_line.is_none()
                && routing::wants_srtp(ctx.view, user.tenant, &user.party.number, &request.flow),
            id,
            interaction: interaction.unwrap_or_else(|| ctx.generate_interaction_id()),
            tenant: user.tenant,
            domain: user.domain,
            node: ctx.node(),
            node_epoch: ctx.epoch(),
            direction: route.direction,
            from: user.party,
            to: route.to,
            sent_by: routing::sent_by(ctx.view, &request.flow),
            invite: request.message.clone(),
            key: request.key.clone(),
            flow: request.flow.clone(),
            teams: routing::teams::line_of_request(ctx.view, user.tenant, &request),
            trunk_line,
            leg,
            media: *towards_caller,
            targets,
            spare_ends,
            position: route.position,
            label: label.flatten(),
            settings: self.config.settings.clone(),
            is_emergency,
            replicates_invite: true,
            originate_to: originate.map(|originate| originate.flow_position),
        };
        let mut call = Call::new(ctx.now, setup).ok();
        call.iter_mut().filter(|_| has_channel_limit).for_each(Call::note_callers_channel_limit);
        if call.is_none() {
            self.answer(request, Answer::of(400));
        }
        call
    }
}
