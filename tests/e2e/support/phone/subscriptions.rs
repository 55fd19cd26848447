//! The test phone's SUBSCRIBE/NOTIFY for BLF and MWI (RFC 6665), and SIP MESSAGE (RFC 3428).

use tandem_test_phones::digest::{Algorithm, Challenge};
use tandem_test_phones::leg::Leg;
use tandem_test_phones::message::Message;

use super::{Phone, SOON};

/// A subscription as this phone sees it.
pub struct PhoneSubscription {
    pub leg: Leg,
    event: &'static str,
}

impl Phone {
    /// Subscribes to an event package of an extension.
    #[track_caller]
    pub fn subscribe(&mut self, number: &str, event: &'static str) -> PhoneSubscription {
        let mut subscription = PhoneSubscription { leg: self.leg_to(number), event };
        let accepted = self.send_subscribe(&mut subscription, 600);
        assert_eq!(accepted.status(), Some(200), "{}", Phone::history());
        subscription.leg.establish(&accepted);
        subscription
    }

    /// Like `subscribe`, and returns the final response, whatever its status.
    #[track_caller]
    pub fn try_subscribe(&mut self, number: &str, event: &'static str) -> Message {
        let mut subscription = PhoneSubscription { leg: self.leg_to(number), event };
        self.send_subscribe(&mut subscription, 600)
    }

    /// Sends SUBSCRIBE with this Expires, and returns the final response.
    #[track_caller]
    pub fn send_subscribe(&mut self, subscription: &mut PhoneSubscription, expires: u32) -> Message {
        let (contact, expires) = (self.contact(), expires.to_string());
        let headers = [("Contact", contact.as_str()), ("Event", subscription.event), ("Expires", &expires)];
        self.send_with_auth(&mut subscription.leg, "SUBSCRIBE", &headers, "")
    }

    /// Sends the SUBSCRIBE of a DND or forward key in its `as-feature-event` dialog, and returns the final response.
    #[track_caller]
    pub fn press_feature_key(&mut self, subscription: &mut PhoneSubscription, xml: &str) -> Message {
        let (contact, kind) = (self.contact(), "application/x-as-feature-event+xml");
        let headers = [("Contact", contact.as_str()), ("Event", subscription.event), ("Content-Type", kind)];
        self.send_with_auth(&mut subscription.leg, "SUBSCRIBE", &headers, xml)
    }

    /// Sends a MESSAGE to an extension, and returns the final response.
    #[track_caller]
    pub fn send_message(&mut self, number: &str, text: &str) -> Message {
        self.send_message_as(number, "text/plain", text)
    }

    /// Like `send_message`, with this content type.
    #[track_caller]
    pub fn send_message_as(&mut self, user: &str, content_type: &str, body: &str) -> Message {
        let mut leg = self.leg_to(user);
        self.send_with_auth(&mut leg, "MESSAGE", &[("Content-Type", content_type)], body)
    }

    fn leg_to(&self, number: &str) -> Leg {
        self.new_leg(&self.account.number, &format!("sip:{number}@{}", self.account.domain))
    }

    /// Sends a request, and authenticates if challenged.
    #[track_caller]
    fn send_with_auth(
        &mut self,
        leg: &mut Leg,
        method: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Message {
        for _ in 0..2 {
            let mut request = self.authorized(leg, method);
            headers.iter().for_each(|(name, value)| request.add(name, value));
            request.body = body.to_owned();
            let response = self.exchange(&request);
            if response.status() != Some(401) {
                return response;
            }
            leg.challenge = Challenge::of(&response, Algorithm::First);
        }
        panic!("{}: two challenges", self.account.number);
    }

    /// Waits for a NOTIFY whose body contains `part`.
    #[track_caller]
    pub fn await_notify(&mut self, part: &str) -> Message {
        let deadline = std::time::Instant::now() + SOON;
        while std::time::Instant::now() < deadline {
            let Some(notify) = self.next(SOON, |m| m.method() == Some("NOTIFY")) else { break };
            self.reply(&notify, 200, "OK");
            if notify.body.contains(part) {
                return notify;
            }
        }
        panic!("{}: no NOTIFY with {part}\n{}", self.account.number, Phone::history());
    }
}
