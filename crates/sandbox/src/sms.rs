//! The SMS of the fake suppliers, and the signed webhooks that a test makes them send.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use ring::hmac;
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde::Serialize;
use serde_json::{Value, json};

use crate::supplier::Supplier;
use crate::twilio::{ACCOUNT_SID, AUTH_TOKEN};

/// Both suppliers refuse messages to this number.
pub const UNSUBSCRIBED: &str = "+447700900999";

/// An SMS that a supplier has accepted.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SentSms {
    pub id: String,
    pub from: String,
    pub to: String,
    pub text: String,
    /// The URL for its delivery reports. For an inbound SMS, the URL that receives it.
    pub webhook_url: String,
}

/// A signed request, which the caller posts to [`SentSms::webhook_url`].
#[derive(Debug, Clone)]
pub struct Webhook {
    pub headers: Vec<(&'static str, String)>,
    pub body: String,
}

fn telnyx_key() -> Option<Ed25519KeyPair> {
    Ed25519KeyPair::from_seed_unchecked(&[1; 32]).ok()
}

/// The key that verifies the fake Telnyx's webhooks.
pub fn telnyx_public_key() -> String {
    telnyx_key().map(|key| BASE64_STANDARD.encode(key.public_key())).unwrap_or_default()
}

impl SentSms {
    /// The webhook that delivers this SMS to the provider.
    pub fn inbound(&self, supplier: Supplier) -> Webhook {
        match supplier {
            Supplier::Telnyx => self.telnyx("message.received", "webhook_delivered", json!([])),
            Supplier::Twilio => {
                self.twilio(&[("SmsStatus", "received"), ("Body", &self.text), ("NumMedia", "0")])
            }
        }
    }

    /// The final delivery report.
    pub fn report(&self, supplier: Supplier, is_delivered: bool) -> Webhook {
        let errors = json!([{"code": "40001", "title": "Not routable"}]);
        match (supplier, is_delivered) {
            (Supplier::Telnyx, true) => self.telnyx("message.finalized", "delivered", json!([])),
            (Supplier::Telnyx, false) => self.telnyx("message.finalized", "delivery_failed", errors),
            (Supplier::Twilio, true) => self.twilio(&[("MessageStatus", "delivered")]),
            (Supplier::Twilio, false) => {
                self.twilio(&[("MessageStatus", "undelivered"), ("ErrorCode", "30003")])
            }
        }
    }

    fn telnyx(&self, event_type: &str, status: &str, errors: Value) -> Webhook {
        let payload = json!({"id": self.id, "record_type": "message", "text": self.text, "errors": errors, "media": [],
            "from": {"phone_number": self.from}, "to": [{"phone_number": self.to, "status": status}]});
        let body = json!({"data": {"record_type": "event", "event_type": event_type, "payload": payload}})
            .to_string();
        let time = jiff::Timestamp::now().as_second().to_string();
        let signature =
            telnyx_key().map(|key| BASE64_STANDARD.encode(key.sign(format!("{time}|{body}").as_bytes())));
        let headers = vec![
            ("Content-Type", "application/json".to_owned()),
            ("telnyx-timestamp", time),
            ("telnyx-signature-ed25519", signature.unwrap_or_default()),
        ];
        Webhook { headers, body }
    }

    fn twilio(&self, more: &[(&str, &str)]) -> Webhook {
        let common = [
            ("To", self.to.as_str()),
            ("From", &self.from),
            ("MessageSid", &self.id),
            ("AccountSid", ACCOUNT_SID),
        ];
        let mut fields = [common.as_slice(), more].concat();
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(&fields).finish();
        fields.sort_unstable();
        let signed =
            fields.iter().fold(self.webhook_url.clone(), |signed, (name, value)| signed + name + value);
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, AUTH_TOKEN.as_bytes());
        let headers = vec![
            ("Content-Type", "application/x-www-form-urlencoded".to_owned()),
            ("X-Twilio-Signature", BASE64_STANDARD.encode(hmac::sign(&key, signed.as_bytes()))),
        ];
        Webhook { headers, body }
    }
}
