//! Verifies and reads the webhooks of Telnyx and Twilio: inbound messages and delivery reports.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use reqwest::Url;
use reqwest::header::HeaderMap;
use ring::{hmac, signature};
use serde_json::Value;
use tandem_state::config::{SmsGateway, SmsGatewayKind};
use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::{InboundSms, OPTED_OUT, Receipt, ReceiptResult, SmsAction};

use super::http::{TELNYX_OPTED_OUT, TWILIO_OPTED_OUT};
use super::text;

/// The largest difference between the time of Telnyx's signature and the node's.
const TOLERANCE_S: u64 = 300;
/// Stands for the files of an MMS.
const ATTACHMENT: &str = "[attachment]";

/// A request to a gateway's webhook URL.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    pub query: Option<&'a str>,
    pub headers: &'a HeaderMap,
    pub body: &'a [u8],
}

/// Parses the ID of an SMS, such as `17-3`.
pub fn parse_id(id: &str) -> Option<MessageId> {
    let (thread, number) = id.split_once('-')?;
    Some(MessageId { thread: thread.parse().ok()?, number: number.parse().ok()? })
}

impl Request<'_> {
    /// The command for an authentic request, if it concerns SMS. The error says why the request is not authentic.
    pub fn read(&self, gateway: &SmsGateway, now_s: i64) -> Result<Option<SmsAction>, &'static str> {
        match gateway.kind {
            SmsGatewayKind::Smpp => Err("an SMPP gateway has no webhook"),
            SmsGatewayKind::Telnyx => {
                self.verify_telnyx(gateway, now_s)?;
                Ok(self.read_telnyx(gateway, &serde_json::from_slice(self.body).unwrap_or_default()))
            }
            SmsGatewayKind::Twilio => {
                let form = pairs(&String::from_utf8_lossy(self.body));
                self.verify_twilio(gateway, &form)?;
                Ok(self.read_twilio(gateway, &form))
            }
        }
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    fn signature(&self, name: &str) -> Vec<u8> {
        BASE64_STANDARD.decode(self.header(name)).unwrap_or_default()
    }

    fn verify_telnyx(&self, gateway: &SmsGateway, now_s: i64) -> Result<(), &'static str> {
        let (time, key) = (self.header("telnyx-timestamp"), gateway.verifying_key().unwrap_or_default());
        let signed = [time.as_bytes(), b"|", self.body].concat();
        let key = signature::UnparsedPublicKey::new(&signature::ED25519, key);
        key.verify(&signed, &self.signature("telnyx-signature-ed25519"))
            .map_err(|_| "the signature does not match; check the gateway's public_key")?;
        if time.parse::<i64>().is_ok_and(|time| time.abs_diff(now_s) <= TOLERANCE_S) {
            return Ok(());
        }
        Err("the signature's time is more than 5 minutes from this node's; check its clock")
    }

    /// Twilio signs the public URL, and the form's fields in sorted order.
    fn verify_twilio(&self, gateway: &SmsGateway, form: &[(String, String)]) -> Result<(), &'static str> {
        let mut signed = gateway.webhook_url().unwrap_or_default();
        signed.extend(self.query.iter().flat_map(|query| ["?", query]));
        signed.extend(form.iter().flat_map(|(name, value)| [name.as_str(), value]));
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, gateway.secret.0.as_bytes());
        hmac::verify(&key, signed.as_bytes(), &self.signature("x-twilio-signature"))
            .map_err(|_| "the signature does not match; check the gateway's secret and public_url")
    }

    fn read_telnyx(&self, gateway: &SmsGateway, event: &Value) -> Option<SmsAction> {
        let payload = event.pointer("/data/payload")?;
        let (id, to) = (text(payload, "/id"), text(payload, "/to/0/phone_number"));
        match text(event, "/data/event_type") {
            "message.received" => {
                let (from, has_media) =
                    (text(payload, "/from/phone_number"), payload.pointer("/media/0").is_some());
                Some(inbound(gateway, id, (to, from), text(payload, "/text"), has_media))
            }
            "message.sent" | "message.finalized" => {
                let result = match text(payload, "/to/0/status") {
                    "delivered" => ReceiptResult::Delivered,
                    _ if text(payload, "/errors/0/code") == TELNYX_OPTED_OUT => {
                        ReceiptResult::Failed(OPTED_OUT.into())
                    }
                    "sending_failed" | "delivery_failed" | "expired" => {
                        failure(text(payload, "/errors/0/title"))
                    }
                    _ => ReceiptResult::Pending,
                };
                Some(self.receipt(gateway, id, to, result))
            }
            _ => None,
        }
    }

    fn read_twilio(&self, gateway: &SmsGateway, form: &[(String, String)]) -> Option<SmsAction> {
        let field =
            |name: &str| form.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.as_str());
        let (id, to) = (Some(field("MessageSid")).filter(|id| !id.is_empty())?, field("To"));
        let status =
            if field("MessageStatus").is_empty() { field("SmsStatus") } else { field("MessageStatus") };
        let result = match (status, field("ErrorCode")) {
            ("received" | "", _) => {
                let has_media = !matches!(field("NumMedia"), "" | "0");
                return Some(inbound(gateway, id, (to, field("From")), field("Body"), has_media));
            }
            ("delivered" | "read", _) => ReceiptResult::Delivered,
            ("failed" | "undelivered", code) if code.parse() == Ok(TWILIO_OPTED_OUT) => {
                ReceiptResult::Failed(OPTED_OUT.into())
            }
            ("failed" | "undelivered" | "canceled", "") => failure(""),
            ("failed" | "undelivered" | "canceled", code) => failure(&format!("error {code}")),
            _ => ReceiptResult::Pending,
        };
        Some(self.receipt(gateway, id, to, result))
    }

    fn receipt(&self, gateway: &SmsGateway, reference: &str, to: &str, result: ReceiptResult) -> SmsAction {
        let id = self.query.and_then(|query| parse_id(query.strip_prefix("sms=")?));
        let message = id.map(|id| (id, to.to_owned()));
        SmsAction::Receipt(Receipt {
            gateway: gateway.name.clone(),
            reference: reference.to_owned(),
            message,
            result,
        })
    }
}

/// The decoded fields of a form, sorted.
fn pairs(form: &str) -> Vec<(String, String)> {
    let Ok(mut url) = Url::parse("form:") else { return Vec::new() };
    url.set_query(Some(form));
    let mut pairs: Vec<(String, String)> = url.query_pairs().into_owned().collect();
    pairs.sort();
    pairs
}

fn failure(detail: &str) -> ReceiptResult {
    let detail = if detail.is_empty() { String::new() } else { format!(" ({detail})") };
    ReceiptResult::Failed(format!("the carrier could not deliver the message{detail}"))
}

fn inbound(
    gateway: &SmsGateway,
    id: &str,
    (did, remote): (&str, &str),
    text: &str,
    has_media: bool,
) -> SmsAction {
    let text =
        if has_media { format!("{text} {ATTACHMENT}").trim_start().to_owned() } else { text.to_owned() };
    SmsAction::Receive(InboundSms {
        gateway: gateway.name.clone(),
        did: did.to_owned(),
        remote: remote.to_owned(),
        text: text.encode_utf16().collect(),
        concatenation: None,
        fingerprint: id.to_owned(),
        session: 0,
    })
}

#[cfg(test)]
mod tests {
    use ring::signature::{Ed25519KeyPair, KeyPair};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_twilio_signature_covers_the_url_and_the_fields() {
        let gateway =
            json!({"name": "t", "kind": "twilio", "secret": "token", "public_url": "https://pbx.example/"});
        let gateway: SmsGateway = serde_json::from_value(gateway).unwrap();
        let headers = HeaderMap::from_iter([(
            "x-twilio-signature".parse().unwrap(),
            "XCwtsPWxKLYOkxYpY1McIJgwRkA=".parse().unwrap(),
        )]);
        let body = b"To=%2B447700900123&MessageStatus=undelivered&MessageSid=SM1&ErrorCode=30003";
        let request = Request { query: Some("sms=4-2"), headers: &headers, body };
        let Ok(Some(SmsAction::Receipt(receipt))) = request.read(&gateway, 0) else { panic!("no receipt") };
        assert_eq!(receipt.message, Some((MessageId { thread: 4, number: 2 }, "+447700900123".into())));
        assert_eq!(receipt.result, failure("error 30003"));
        assert!(Request { query: Some("sms=4-3"), ..request }.read(&gateway, 0).is_err());
        assert!(Request { body: &body[..body.len() - 1], ..request }.read(&gateway, 0).is_err());
    }

    #[test]
    fn a_telnyx_signature_covers_the_body_and_expires() {
        let key = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap();
        let public_key = BASE64_STANDARD.encode(key.public_key());
        let gateway = SmsGateway { kind: SmsGatewayKind::Telnyx, public_key, ..SmsGateway::default() };
        let payload = json!({"id": "m1", "from": {"phone_number": "+2"}, "to": [{"phone_number": "+1"}], "media": [{}]});
        let body = json!({"data": {"event_type": "message.received", "payload": payload}}).to_string();
        let signature = BASE64_STANDARD.encode(key.sign(format!("1000|{body}").as_bytes()));
        let headers = [("telnyx-timestamp", "1000"), ("telnyx-signature-ed25519", signature.as_str())];
        let headers = HeaderMap::from_iter(
            headers.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())),
        );
        let request = Request { query: None, headers: &headers, body: body.as_bytes() };
        assert_eq!(
            request.read(&gateway, 1_300),
            Ok(Some(inbound(&gateway, "m1", ("+1", "+2"), ATTACHMENT, false)))
        );
        assert!(request.read(&gateway, 1_301).is_err());
        assert!(Request { body: b"{}", ..request }.read(&gateway, 1_000).is_err());
    }
}
