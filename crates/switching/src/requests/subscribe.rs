//! Handles SUBSCRIBE (RFC 6665) for BLF, presence, MWI and feature keys. Subscriptions are stored in the replicated
//! state; [`crate::presence::blf`] builds their NOTIFYs.

use std::collections::VecDeque;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::config::conditional::ConditionalChanges;
use tandem_state::config::{ConfigChange, EventPackage, Subscription, SubscriptionFields};
use tandem_state::registrations::{SubscriptionPath, legacy};
use tandem_state::{Command, Refusal, TenantId};

use super::{Output as HandlerOutput, RequestHandler};
use crate::coarse_expiry;
use crate::context::NodeContext;
use crate::endpoint::{Request, nat};
use crate::features::settings;
use crate::presence::blf;
use crate::presence::feature_keys::{self, KeyPress};
use crate::presence::numbering::{self, Trigger};
use crate::requests::authentication::{User, is_login_of};
use crate::requests::response::Answer;
use crate::requests::task::{Input, Output, RequestTask};
use crate::routing;

/// The default duration in seconds, for a request without `Expires`.
const EXPIRES: u32 = 3_600;
const EXPIRES_MIN: u32 = 60;
const EXPIRES_MAX: u32 = 86_400;

/// How often a key press is proposed again because its extension has changed meanwhile.
const CONFLICTS_MAX: u8 = 5;

/// The supported event packages.
const PACKAGES: [(&str, EventPackage); 4] = [
    ("dialog", EventPackage::Dialog),
    ("message-summary", EventPackage::Messages),
    ("presence", EventPackage::Presence),
    (feature_keys::EVENT, EventPackage::Features),
];

/// The subscription that a SUBSCRIBE creates, refreshes or ends.
#[derive(Debug)]
struct PlannedSubscription {
    subscription: SubscriptionFields,
    expires_s: u32,
    trigger: Trigger,
    /// The replicated subscription stays as it is.
    is_unchanged: bool,
}

impl PlannedSubscription {
    /// Keeps the stored subscription if the refresh changes only its expiry, which this node alone can keep track of.
    fn keep_if_unchanged(&mut self, known: &NodeContext<'_>, tenant: TenantId) {
        let is_same = |stored: &&Subscription| {
            stored.granted_s > 0
                && stored.to_fields()
                    == SubscriptionFields { until: stored.until, ..self.subscription.clone() }
                && coarse_expiry::covers(stored.until, known.now.cluster, stored.granted_s)
                && known.local.is_sole_notifier(stored, known.epoch())
        };
        if let Some(stored) = known.view.find::<Subscription>(tenant, &self.subscription.id).filter(is_same) {
            (self.subscription.until, self.is_unchanged) = (stored.until, true);
        }
    }
}

impl RequestHandler {
    pub(super) fn on_subscribe(&mut self, known: &NodeContext<'_>, request: Request) {
        let Some((user, request)) = self.admit(known, request) else { return };
        let mut planned = match plan(known, &user, &request.message) {
            Ok(planned) => planned,
            Err(answer) => return self.answer(request, answer),
        };
        if !legacy::omits_subscriber_address(known.view) {
            planned.subscription.source = request.flow.remote.ip().to_string();
        }
        if !legacy::omits_proxies(known.view) {
            keep_path(known, &user, &request, &mut planned.subscription);
        }
        planned.keep_if_unchanged(known, user.tenant);
        match self.ask_pacer(|intake| intake.acquire(known.now.steady_ms, known.local.random())) {
            Ok(()) => {
                self.emit(HandlerOutput::QueueTask(Box::new(SubscribeTask::new(&user, request, planned))))
            }
            Err(retry_after_s) => self.answer(request, Answer::retry_later(retry_after_s)),
        }
    }
}

/// A refresh changes the flow, but not the route set (RFC 3261 section 12.2.2).
fn keep_path(known: &NodeContext<'_>, user: &User, request: &Request, subscription: &mut SubscriptionFields) {
    let message = &request.message;
    let flow = nat::request_flow(&request.flow, message, &subscription.contact);
    let routes = match subscription.path.take() {
        Some(path) => path.routes,
        None => message.values(Header::RecordRoute).map(str::to_owned).collect(),
    };
    let mut bindings = known.view.registrations.bindings_of(user.tenant, &user.party.number);
    let is_registered =
        bindings.any(|binding| binding.spec.behind.is_none() && binding.spec.flow.remote == flow.remote);
    subscription.path = Some(Box::new(SubscriptionPath { flow, routes, is_registered }));
    if message.to().tag().is_none() {
        let accepts =
            |kind: &str| message.values(Header::Accept).any(|one| one.to_ascii_lowercase().starts_with(kind));
        subscription.takes_xpidf = accepts(blf::bodies::XPIDF) && !accepts(blf::bodies::PIDF);
    }
}

fn plan(known: &NodeContext<'_>, user: &User, request: &Message) -> Result<PlannedSubscription, Answer> {
    let event = request.header(Header::Event).and_then(|event| event.split(';').next()).unwrap_or_default();
    let has_features = !legacy::predates_feature_sync(known.view);
    let offered =
        PACKAGES.into_iter().filter(|(_, package)| has_features || *package != EventPackage::Features);
    let Some((_, package)) = offered.clone().find(|(name, _)| *name == event.trim()) else {
        let known = offered.map(|(name, _)| name).collect::<Vec<_>>().join(", ");
        return Err(Answer::of(489).with(Header::AllowEvents, known).stateless());
    };
    let expires_s = match request.expires().unwrap_or(EXPIRES) {
        0 => 0,
        short if short < EXPIRES_MIN => {
            return Err(Answer::of(423).with(Header::MinExpires, EXPIRES_MIN.to_string()).stateless());
        }
        long => long.min(EXPIRES_MAX),
    };
    let contact = request.contact().map(|contact| contact.uri.to_owned()).ok_or_else(|| Answer::of(400))?;
    let now = known.now.cluster;
    let (until, granted_s) = match legacy::treats_subscriptions_as_config(known.view) {
        true => (now.plus_ms(u64::from(expires_s) * 1_000), 0),
        false => (coarse_expiry::after(now, expires_s, request.call_id()), expires_s),
    };
    if let Some(id) = request.to().tag() {
        let known = known.view.find::<Subscription>(user.tenant, id);
        let known = known.filter(|subscription| {
            subscription.call_id() == request.call_id() && subscription.by() == user.party.number
        });
        let known = known.filter(|subscription| expires_s == 0 || !numbering::is_used_up(subscription, now));
        let subscription = known.map(Subscription::to_fields).ok_or_else(|| Answer::of(481).stateless())?;
        return Ok(PlannedSubscription {
            trigger: Trigger::Refreshed(subscription.until),
            subscription: SubscriptionFields { contact, until, granted_s, ..subscription },
            expires_s,
            is_unchanged: false,
        });
    }
    let uri = Uri::parse(request.request_uri()).ok();
    let meant = uri.filter(|uri| routing::is_tenant_host(known.view, user.tenant, uri.host));
    let meant = meant.and_then(|uri| match is_login_of(known.view, user, &uri) {
        true => Some(user.party.number.clone()),
        false => Some(uri.number()?.into_owned()),
    });
    let has_blf =
        |code: &String| settings::blf_state(known.view, user.tenant, &user.party.number, code).is_some();
    let code =
        meant.clone().filter(|code| package == EventPackage::Dialog && has_blf(code)).unwrap_or_default();
    // An extension can subscribe only to its own feature keys and feature codes.
    let of = if package == EventPackage::Messages {
        Some(mailbox_of(known, user, meant)?)
    } else if package == EventPackage::Features || !code.is_empty() {
        Some(user.party.number.clone())
    } else {
        meant
    };
    let of = of
        .filter(|of| package == EventPackage::Messages || known.view.extension(user.tenant, of).is_some())
        .ok_or_else(|| Answer::of(404))?;
    let subscription = SubscriptionFields {
        // The prefix distinguishes this tag from a leg's.
        id: format!("w{}", known.generate_leg_id()),
        by: user.party.number.clone(),
        of,
        package,
        contact,
        call_id: request.call_id().to_owned(),
        remote: request.header(Header::From).unwrap_or_default().to_owned(),
        local: format!("<{}>", request.to().uri),
        since: now,
        until,
        code,
        event_id: event_id(request).filter(|_| !legacy::omits_event_id(known.view)).unwrap_or_default(),
        source: String::new(),
        granted_s,
        path: None,
        takes_xpidf: false,
    };
    Ok(PlannedSubscription { subscription, expires_s, trigger: Trigger::Subscribed, is_unchanged: false })
}

/// The mailbox of an MWI subscription. Many phones subscribe to their voicemail number or to a fixed name, which stands
/// for their own mailbox.
fn mailbox_of(known: &NodeContext<'_>, user: &User, meant: Option<String>) -> Result<String, Answer> {
    match meant.filter(|number| known.view.mailbox(user.tenant, number).is_some()) {
        None => Ok(user.party.number.clone()),
        Some(number) if known.view.reads_mailbox(user.tenant, &user.party.number, &number) => Ok(number),
        Some(_) => Err(Answer::of(403)),
    }
}

/// The `id` parameter of the `Event` header (RFC 6665 section 8.2.1).
fn event_id(request: &Message) -> Option<String> {
    let mut parameters = request.header(Header::Event)?.split(';').map(str::trim);
    parameters.find_map(|parameter| parameter.strip_prefix("id=")).map(str::to_owned)
}

/// The task that commits a subscription.
#[derive(Debug)]
struct SubscribeTask {
    tenant: TenantId,
    request: Option<Request>,
    planned: PlannedSubscription,
    /// The change that the phone's DND or forward key asks for.
    key_press: Option<KeyPress>,
    conflicts: u8,
    outputs: VecDeque<Output>,
}

impl SubscribeTask {
    fn new(user: &User, request: Request, planned: PlannedSubscription) -> SubscribeTask {
        let has_keys = planned.subscription.package == EventPackage::Features && planned.expires_s > 0;
        let key_press = KeyPress::of(&request.message).filter(|_| has_keys);
        let (tenant, outputs) = (user.tenant, VecDeque::new());
        SubscribeTask { tenant, request: Some(request), planned, key_press, conflicts: 0, outputs }
    }

    fn propose(&mut self, known: &NodeContext<'_>) {
        let Some(tenant) = known.view.tenant(self.tenant) else { return self.answer(Answer::of(404)) };
        let PlannedSubscription { subscription, expires_s, .. } = &self.planned;
        let change = match expires_s {
            0 => ConfigChange::remove::<Subscription>(tenant.name.clone(), &subscription.id),
            _ => ConfigChange::put(tenant.name.clone(), Subscription::from(subscription.clone())),
        };
        let mut changes = vec![change];
        // A phone sets its three forwards in quick succession, and none may undo another.
        let pressed = self.key_press.as_ref();
        let command = match pressed.and_then(|key| key.applied(known.view, self.tenant, &subscription.by)) {
            Some(extension) => {
                changes.push(ConfigChange::put(tenant.name.clone(), extension));
                ConditionalChanges::on_all_puts(known.view, changes)
            }
            None => Command::Configure { changes },
        };
        self.outputs.push_back(Output::Propose(Box::new(command)));
    }

    fn accept(&mut self, known: &NodeContext<'_>) {
        let PlannedSubscription { subscription, expires_s, trigger, .. } = &self.planned;
        let Some(flow) = self.request.as_ref().map(|request| request.flow.clone()) else { return };
        let subscription = Subscription::from(subscription.clone());
        let contact = blf::contact(known.view, &subscription, &flow);
        let answer = Answer::of(200).with(Header::Expires, expires_s.to_string());
        let answer = answer.with(Header::Contact, contact).tagged(subscription.id().to_owned());
        let notify = Output::Notify(self.tenant, Box::new(subscription), flow, *trigger);
        self.answer(answer);
        self.outputs.push_back(notify);
    }

    fn answer(&mut self, answer: Answer) {
        if let Some(request) = self.request.take() {
            self.outputs.push_back(Output::Answer(Box::new(request), answer));
        }
    }
}

impl RequestTask for SubscribeTask {
    fn handle_input(&mut self, known: &NodeContext<'_>, input: Input) {
        match input {
            Input::Start if self.planned.is_unchanged && self.key_press.is_none() => self.accept(known),
            Input::Start => self.propose(known),
            // An unsubscribe also succeeds if the subscription is already gone or never existed.
            Input::Proposed(Some(outcome)) if outcome.is_ok() || self.planned.expires_s == 0 => {
                self.accept(known)
            }
            Input::Proposed(Some(Err(Refusal::ResourceChanged))) if self.conflicts < CONFLICTS_MAX => {
                self.conflicts += 1;
                self.propose(known);
            }
            Input::Proposed(_) => self.answer(Answer::retry_later(5)),
            Input::CaughtUp(_) | Input::Phones(_) => {}
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_finished(&self) -> bool {
        self.request.is_none() && self.outputs.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::Party;

    fn planned(line: &str, headers: &str) -> Result<PlannedSubscription, u16> {
        let text = format!(
            "SUBSCRIBE {line} SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK1\r\n\
             From: <sip:101@acme.example>;tag=p\r\n\
             To: <{line}>\r\nCall-ID: s1\r\nCSeq: 1 SUBSCRIBE\r\nContact: <sip:101@192.0.2.1>\r\n{headers}\r\n"
        );
        let (state, node) = (fixture::state(), fixture::Node::default());
        let party = Party { number: "101".into(), name: "Ann".into() };
        let user = User { tenant: TenantId(1), domain: "acme.example".into(), party };
        let message = Message::parse(text.into()).unwrap();
        plan(&node.context(&state, 2_000), &user, &message).map_err(|answer| answer.status)
    }

    #[test]
    fn any_extension_of_the_tenant_can_be_subscribed_to() {
        let PlannedSubscription { subscription, expires_s, .. } =
            planned("sip:102@acme.example", "Event: dialog;id=4\r\nExpires: 600\r\n").unwrap();
        assert_eq!(
            (subscription.of.as_str(), subscription.by.as_str(), subscription.package, expires_s),
            ("102", "101", EventPackage::Dialog, 600)
        );
        assert_eq!(crate::endpoint::dialog::DialogId::of_tag(&subscription.id), None);
        let own = planned("sip:*97@acme.example", "Event: message-summary\r\n").unwrap();
        assert_eq!(
            (own.subscription.of.as_str(), own.expires_s),
            ("101", 3_600),
            "a number that is no mailbox stands for the phone's own"
        );
        for (line, headers, status) in [
            ("sip:102@acme.example", "Event: message-summary\r\n", 403),
            ("sip:102@acme.example", "Event: refer\r\n", 489),
            ("sip:102@acme.example", "", 489),
            ("sip:101@acme.example", "Event: as-feature-event\r\n", 489),
            ("sip:102@acme.example", "Event: dialog\r\nExpires: 5\r\n", 423),
            ("sip:999@acme.example", "Event: dialog\r\n", 404),
            ("sip:102@globex.example", "Event: dialog\r\n", 404),
        ] {
            assert_eq!(planned(line, headers).unwrap_err(), status, "{line} {headers}");
        }
    }
}
