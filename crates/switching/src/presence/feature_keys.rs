//! Keeps a phone's DND and forward keys in step with its extension: the event package `as-feature-event`, which
//! BroadWorks has defined with the XML of ECMA-323.
//!
//! A key press is a SUBSCRIBE with a body. Each NOTIFY has the full state, so it also resets a key whose change was
//! refused, and replaces a NOTIFY that was lost with its node.

use imbl::ordmap::DiffItem;
use tandem_callflow::{ForwardCondition, Span};
use tandem_sip::message::Message;
use tandem_state::config::{CodeTable, EventPackage, Extension, Feature, Forward, Resource as _, VOICEMAIL};
use tandem_state::{State, TenantId};

use crate::features::settings;
use crate::presence::blf::subscriptions_to;

pub(crate) const EVENT: &str = "as-feature-event";

const MEDIA_TYPE: &str = "application/x-as-feature-event+xml";
const NAMESPACE: &str = "http://www.ecma-international.org/standards/ecma-323/csta/ed3";
/// Phones give the no-answer timeout as a number of rings.
const RING_S: u64 = 6;
/// The timeout of a forward without `after`, in rings.
const DEFAULT_RINGS: u64 = 3;

const CONDITIONS: [(&str, ForwardCondition); 3] = [
    ("forwardImmediate", ForwardCondition::Always),
    ("forwardBusy", ForwardCondition::Busy),
    ("forwardNoAns", ForwardCondition::NoAnswer),
];

/// A setting that a user has changed at the phone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum KeyPress {
    Dnd(bool),
    /// An empty `to` cancels the forward, and none switches the last target on again.
    Forward {
        when: ForwardCondition,
        to: Option<String>,
        rings: Option<u64>,
    },
}

impl KeyPress {
    /// The change that a SUBSCRIBE asks for, if any.
    pub(crate) fn of(request: &Message) -> Option<KeyPress> {
        KeyPress::parse(request.body_text().filter(|_| request.has_body_of(MEDIA_TYPE))?)
    }

    fn parse(body: &str) -> Option<KeyPress> {
        let is_on = |name: &str| element(body, name).map(|text| matches!(text, "true" | "1"));
        if element(body, "SetDoNotDisturb").is_some() {
            return is_on("doNotDisturbOn").map(KeyPress::Dnd);
        }
        element(body, "SetForwarding")?;
        let kind = element(body, "forwardingType")?;
        let (_, when) = CONDITIONS.into_iter().find(|(name, _)| *name == kind)?;
        let to = match is_on("activateForward")? {
            true => element(body, "forwardDN").map(user_part).filter(|to| !to.is_empty()),
            false => Some(""),
        };
        let rings = element(body, "ringCount").and_then(|count| count.parse().ok());
        Some(KeyPress::Forward { when, to: to.map(str::to_owned), rings })
    }

    /// The extension after this change. `None` if nothing changes, or if a feature code would be refused as well.
    pub(crate) fn applied(&self, state: &State, tenant: TenantId, number: &str) -> Option<Extension> {
        let known = state.extension(tenant, number)?;
        let now = match self {
            KeyPress::Dnd(is_on) => Extension { do_not_disturb: *is_on, ..known.clone() },
            KeyPress::Forward { when, to, rings } => {
                let to = to.clone().or_else(|| settings::last_target(known, *when))?;
                let is_mailbox = CodeTable::of(state, tenant).code(Feature::Voicemail) == Some(to.as_str());
                let to = if is_mailbox { VOICEMAIL } else { to.as_str() };
                let mut now = settings::forwarded(state, tenant, number, *when, to)?;
                // A phone repeats the count that it was told, which must not round the stored timeout.
                if let Some(forward) = now.forward.as_deref_mut()
                    && let Some(rings) = rings.filter(|rings| *rings > 0 && *rings != ring_count(forward))
                    && *when == ForwardCondition::NoAnswer
                {
                    forward.after = Some(Span::seconds(rings.min(20) * RING_S));
                }
                now
            }
        };
        (now != *known && now.check().is_ok()).then_some(now)
    }
}

/// The text after the first start tag of this name, with any namespace prefix.
fn element<'a>(body: &'a str, name: &str) -> Option<&'a str> {
    let mut tags = body.split('<').filter_map(|piece| piece.split_once('>'));
    let is_wanted = |tag: &str| {
        let local = tag.split_whitespace().next().and_then(|qualified| qualified.rsplit(':').next());
        !tag.starts_with('/') && local == Some(name)
    };
    tags.find(|(tag, _)| is_wanted(tag)).map(|(_, text)| text.trim())
}

/// The number of a target that a phone has written as a URI.
fn user_part(target: &str) -> &str {
    let rest = target.split_once(':').map_or(target, |(_, rest)| rest);
    rest.split(['@', ';']).next().unwrap_or_default()
}

fn ring_count(forward: &Forward) -> u64 {
    forward.after.map_or(DEFAULT_RINGS, |after| (after.0 / 1_000 + RING_S / 2) / RING_S)
}

/// The subscriptions of the extensions whose DND or forwarding has changed.
pub(super) fn changed(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let mut affected = Vec::new();
    for item in before.config().extensions.diff(&now.config().extensions) {
        if let DiffItem::Update { old: (_, old), new: (row, new) } = item
            && (old.do_not_disturb, &old.forward) != (new.do_not_disturb, &new.forward)
        {
            let own = subscriptions_to(now, row).filter(|one| one.package == EventPackage::Features);
            affected.extend(own.map(|one| (row.0, one.id().to_owned())));
        }
    }
    affected
}

/// The event, the media type and the body of a NOTIFY. Numbers and codes have no characters that XML must escape.
pub(super) fn notification(
    state: &State,
    tenant: TenantId,
    number: &str,
) -> Option<(&'static str, &'static str, String)> {
    let own = state.extension(tenant, number)?;
    let forward = own.forward.as_deref().cloned().unwrap_or_default();
    let part = |event: &str, content: &str| {
        let xml = format!(
            "<?xml version=\"1.0\"?><{event} xmlns=\"{NAMESPACE}\"><device>{number}</device>{content}</{event}>"
        );
        format!("--keys\r\nContent-Type: {MEDIA_TYPE}\r\nContent-Length: {}\r\n\r\n{xml}\r\n", xml.len())
    };
    let mut body =
        part("DoNotDisturbEvent", &format!("<doNotDisturbOn>{}</doNotDisturbOn>", own.do_not_disturb));
    let mailbox = CodeTable::of(state, tenant).code(Feature::Voicemail).unwrap_or(VOICEMAIL).to_owned();
    for ((kind, when), to) in CONDITIONS.into_iter().zip([&forward.always, &forward.busy, &forward.no_answer])
    {
        let target = match to.as_str() {
            "" => String::new(),
            VOICEMAIL => format!("<forwardTo>{mailbox}</forwardTo>"),
            to => format!("<forwardTo>{to}</forwardTo>"),
        };
        let rings = match when {
            ForwardCondition::NoAnswer => format!("<ringCount>{}</ringCount>", ring_count(&forward)),
            _ => String::new(),
        };
        let status = format!("<forwardStatus>{}</forwardStatus>", !to.is_empty());
        body += &part(
            "ForwardingEvent",
            &format!("<forwardingType>{kind}</forwardingType>{status}{target}{rings}"),
        );
    }
    Some((EVENT, "multipart/mixed;boundary=keys", body + "--keys--\r\n"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use crate::presence::blf::BusyExtensions;
    use std::collections::BTreeSet;
    use std::sync::Arc;
    use tandem_state::config::SubscriptionFields;
    use tandem_state::config::{ConfigChange, Subscription};
    use tandem_state::{CallEpoch, CallId, ClusterTime, Command, LegId, NodeId};

    const ACME: TenantId = TenantId(1);
    const DND: &str = "<?xml version=\"1.0\"?>\n<csta:SetDoNotDisturb xmlns:csta=\"urn:x\">\
        <csta:device>102</csta:device><csta:doNotDisturbOn> true </csta:doNotDisturbOn></csta:SetDoNotDisturb>";

    fn forwarding(kind: &str, is_on: bool, to: &str, rings: u8) -> String {
        format!(
            "<SetForwarding xmlns=\"{NAMESPACE}\"><device><notKnown/></device>\
             <activateForward>{is_on}</activateForward><forwardingType>{kind}</forwardingType>\
             <forwardDN>{to}</forwardDN><ringCount>{rings}</ringCount></SetForwarding>"
        )
    }

    fn acme() -> State {
        let mut state = fixture::state();
        state.common.apply_version = 5;
        state
    }

    /// Presses a key at 101. Returns whether that changed the extension.
    fn press(state: &mut State, body: &str) -> bool {
        let Some(now) = KeyPress::parse(body).and_then(|key| key.applied(state, ACME, "101")) else {
            return false;
        };
        fixture::apply(state, 1_000, Command::Configure { changes: vec![ConfigChange::put("acme", now)] });
        true
    }

    fn forward(state: &State) -> Forward {
        state.extension(ACME, "101").unwrap().forward.as_deref().cloned().unwrap_or_default()
    }

    #[test]
    fn a_forward_that_is_switched_off_gives_way_to_voicemail_again_and_keeps_its_number() {
        const MOBILE: &str = "+447700900103";
        let mut state = fixture::state().at_version(7);
        let mut no_answer = |is_on, to| {
            press(&mut state, &forwarding("forwardNoAns", is_on, to, 3));
            forward(&state).no_answer
        };
        let keys = [(true, "*97"), (true, "102"), (true, MOBILE), (false, MOBILE), (true, ""), (false, "")];
        let targets = [VOICEMAIL, "102", MOBILE, VOICEMAIL, MOBILE, VOICEMAIL];
        assert_eq!(keys.map(|(is_on, to)| no_answer(is_on, to)), targets);
        let keys = [(false, ""), (true, "102"), (false, ""), (true, "")];
        assert_eq!(keys.map(|(is_on, to)| no_answer(is_on, to)), ["", "102", "", "102"]);
    }

    #[test]
    fn the_keys_set_the_own_extension_and_the_notify_has_the_full_state() {
        let mut state = acme();
        assert!(press(&mut state, DND) && !press(&mut state, DND), "DND is set, not toggled");
        assert!(
            !state.extension(ACME, "102").unwrap().do_not_disturb,
            "the body cannot name another extension"
        );
        assert!(press(&mut state, &forwarding("forwardBusy", true, "sip:102@acme.example", 9)));
        assert!(press(&mut state, &forwarding("forwardNoAns", true, "*97", 3)));
        let set = Forward { busy: "102".into(), no_answer: VOICEMAIL.into(), ..Forward::default() };
        assert_eq!(forward(&state), set);
        assert!(press(&mut state, &forwarding("forwardNoAns", true, "*97", 5)));
        assert_eq!(forward(&state).after, Some(Span::seconds(30)));
        let (_, _, body) = notification(&state, ACME, "101").unwrap();
        for text in [
            "<doNotDisturbOn>true<",
            "forwardImmediate</forwardingType><forwardStatus>false</forwardStatus></",
            "forwardBusy</forwardingType><forwardStatus>true</forwardStatus><forwardTo>102<",
            "<forwardTo>*97</forwardTo><ringCount>5<",
        ] {
            assert!(body.contains(text), "{text} in {body}");
        }
        assert!(press(&mut state, &forwarding("forwardBusy", false, "102", 0)));
        assert_eq!(forward(&state).busy, "");
    }

    #[test]
    fn a_forward_that_leads_nowhere_or_in_a_circle_changes_nothing() {
        let mut state = acme();
        assert!(press(&mut state, &forwarding("forwardImmediate", true, "102", 0)));
        for to in ["999", "101", "", "<b>"] {
            assert!(!press(&mut state, &forwarding("forwardImmediate", true, to, 0)), "{to}");
        }
        assert!(!press(&mut state, &forwarding("forwardDND", true, "102", 0)) && !press(&mut state, "<Set"));
    }

    #[test]
    fn a_subscription_is_notified_of_a_setting_and_not_of_a_call() {
        let (mut state, mut busy) = (acme(), BusyExtensions::default());
        let subscription = Subscription::from(SubscriptionFields {
            id: "w1".into(),
            by: "101".into(),
            of: "101".into(),
            package: EventPackage::Features,
            until: ClusterTime(61_000),
            ..Default::default()
        });
        fixture::apply(
            &mut state,
            1_000,
            Command::Configure { changes: vec![ConfigChange::put("acme", subscription)] },
        );
        busy.follow(&Arc::new(state.clone()));
        assert!(press(&mut state, &forwarding("forwardBusy", true, "102", 0)));
        assert_eq!(busy.follow(&Arc::new(state.clone())), BTreeSet::from([(ACME, "w1".to_owned())]));
        fixture::add_call(&mut state, CallId(1), LegId(7), NodeId(1), CallEpoch(1));
        assert!(busy.follow(&Arc::new(state)).is_empty());
    }
}
