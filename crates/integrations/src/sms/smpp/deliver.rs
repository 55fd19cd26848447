//! Reads a `deliver_sm`: an inbound message, a part of one, or a delivery receipt.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use ring::digest::{SHA256, digest};
use tandem_state::config::SmsGateway;
use tandem_state::sms::segments::decode_gsm;
use tandem_state::sms::{Concatenation, InboundSms, Receipt, ReceiptIds, ReceiptResult, SmsAction};

use super::pdu::{CODING_UCS2, Fields, HAS_UDH};

/// The bits of `esm_class` that mark receipts and other notifications.
const MESSAGE_TYPE: u8 = 0x3c;
const TON_NATIONAL: u8 = 2;
const TON_ALPHANUMERIC: u8 = 5;
/// Fewer digits make a short code.
const NUMBER_DIGITS_MIN: usize = 7;

const RECEIPTED_MESSAGE_ID: u16 = 0x001e;
const SAR_MSG_REF_NUM: u16 = 0x020c;
const SAR_TOTAL_SEGMENTS: u16 = 0x020e;
const SAR_SEGMENT_SEQNUM: u16 = 0x020f;
const MESSAGE_PAYLOAD: u16 = 0x0424;
const MESSAGE_STATE: u16 = 0x0427;

struct DeliverSm<'a> {
    source: String,
    destination: String,
    esm_class: u8,
    data_coding: u8,
    short_message: &'a [u8],
    tlvs: Vec<(u16, &'a [u8])>,
}

/// The command for a PDU's body. `None` if it is malformed, or not text.
pub(super) fn read(body: &[u8], gateway: &SmsGateway, session: u64) -> Option<SmsAction> {
    let pdu = DeliverSm::parse(&mut Fields(body))?;
    if pdu.esm_class & MESSAGE_TYPE != 0 {
        return pdu.receipt(gateway).map(SmsAction::Receipt);
    }
    let (header, text) = pdu.split_header()?;
    Some(SmsAction::Receive(InboundSms {
        gateway: gateway.name.clone(),
        text: decode(pdu.data_coding, text)?,
        concatenation: concatenation_in(header).or_else(|| pdu.sar()),
        did: pdu.destination,
        remote: pdu.source,
        fingerprint: BASE64_STANDARD.encode(digest(&SHA256, body)),
        session,
    }))
}

/// SMSCs vary the case and the padding of an ID between a response and a receipt.
pub(super) fn canonical_id(id: &str) -> String {
    id.trim().trim_start_matches('0').to_ascii_lowercase()
}

impl<'a> DeliverSm<'a> {
    fn parse(fields: &mut Fields<'a>) -> Option<DeliverSm<'a>> {
        let _service_type = fields.text()?;
        let (source, destination, esm_class) = (address(fields)?, address(fields)?, fields.byte()?);
        let _protocol_priority_and_times = (fields.bytes(2)?, fields.text()?, fields.text()?);
        let &[_, _, data_coding, _, length] = fields.bytes(5)? else { return None };
        let short_message = fields.bytes(length.into())?;
        let tlv = || {
            let (tag, length) = (fields.word()?, fields.word()?);
            Some((tag, fields.bytes(length.into())?))
        };
        let tlvs = std::iter::from_fn(tlv).collect();
        Some(DeliverSm { source, destination, esm_class, data_coding, short_message, tlvs })
    }

    fn tlv(&self, tag: u16) -> Option<Fields<'a>> {
        self.tlvs.iter().find(|(known, _)| *known == tag).map(|(_, value)| Fields(value))
    }

    fn message(&self) -> &'a [u8] {
        self.tlv(MESSAGE_PAYLOAD).map_or(self.short_message, |payload| payload.0)
    }

    /// The user data header, which may be empty, and the text.
    fn split_header(&self) -> Option<(&'a [u8], &'a [u8])> {
        let mut message = Fields(self.message());
        let length = if self.esm_class & HAS_UDH == 0 { 0 } else { message.byte()? };
        Some((message.bytes(length.into())?, message.0))
    }

    fn sar(&self) -> Option<Concatenation> {
        let (total, number) = (self.tlv(SAR_TOTAL_SEGMENTS)?.byte()?, self.tlv(SAR_SEGMENT_SEQNUM)?.byte()?);
        Some(Concatenation { reference: self.tlv(SAR_MSG_REF_NUM)?.word()?, total, number })
    }

    /// The TLVs take precedence over the text, which has the form `id:… stat:DELIVRD err:000 text:…`.
    fn receipt(&self, gateway: &SmsGateway) -> Option<Receipt> {
        let text = String::from_utf8_lossy(self.message()).replace('\0', "").to_ascii_lowercase();
        let fields = text.split("text:").next().unwrap_or_default();
        let field = |name: &str| fields.split_whitespace().find_map(|word| word.strip_prefix(name));
        let id = self.tlv(RECEIPTED_MESSAGE_ID).and_then(|mut id| id.text()).filter(|id| !id.is_empty());
        let id = id.or_else(|| Some(as_submitted(field("id:")?, gateway.receipt_ids)))?;
        let code = field("err:").filter(|code| !code.trim_matches('0').is_empty());
        let failed = |why: &str| {
            ReceiptResult::Failed(code.map_or_else(|| why.to_owned(), |code| format!("{why} (error {code})")))
        };
        let result = match (self.tlv(MESSAGE_STATE).and_then(|mut state| state.byte()), field("stat:")) {
            (Some(2), _) | (None, Some("delivrd" | "delivered")) => ReceiptResult::Delivered,
            (Some(3), _) | (None, Some("expired")) => {
                failed("the message expired before the phone was reachable")
            }
            (Some(8), _) | (None, Some("rejectd" | "rejected")) => failed("the carrier rejected the message"),
            (Some(4 | 5), _) | (None, Some("deleted" | "undeliv" | "failed")) => {
                failed("the carrier could not deliver the message")
            }
            _ => ReceiptResult::Pending,
        };
        Some(Receipt { gateway: gateway.name.clone(), reference: canonical_id(&id), message: None, result })
    }
}

/// Converts a receipt's ID to the base that `submit_sm_resp` used.
fn as_submitted(id: &str, form: ReceiptIds) -> String {
    let converted = match form {
        ReceiptIds::Same => None,
        ReceiptIds::Decimal => id.parse::<u128>().ok().map(|id| format!("{id:x}")),
        ReceiptIds::Hex => u128::from_str_radix(id, 16).ok().map(|id| id.to_string()),
    };
    converted.unwrap_or_else(|| id.to_owned())
}

/// An address in E.164 form. A name, a short code or a national number stays as it is.
fn address(fields: &mut Fields<'_>) -> Option<String> {
    let (ton, _plan, written) = (fields.byte()?, fields.byte()?, fields.text()?);
    let digits = written.strip_prefix('+').or_else(|| written.strip_prefix("00")).unwrap_or(&written);
    let is_international = !matches!(ton, TON_NATIONAL | TON_ALPHANUMERIC)
        && digits.len() >= NUMBER_DIGITS_MIN
        && !digits.starts_with('0')
        && digits.bytes().all(|byte| byte.is_ascii_digit());
    Some(if is_international { format!("+{digits}") } else { written })
}

/// Finds the element for concatenation, with an 8-bit or a 16-bit reference (3GPP TS 23.040, 9.2.3.24).
fn concatenation_in(header: &[u8]) -> Option<Concatenation> {
    let mut elements = Fields(header);
    loop {
        let (kind, length) = (elements.byte()?, elements.byte()?);
        match (kind, elements.bytes(length.into())?) {
            (0, &[low, total, number]) => {
                return Some(Concatenation { reference: low.into(), total, number });
            }
            (8, &[high, low, total, number]) => {
                return Some(Concatenation { reference: u16::from_be_bytes([high, low]), total, number });
            }
            _ => {}
        }
    }
}

/// Converts a text to UTF-16 code units. The ranges are the codings with a message class.
fn decode(data_coding: u8, text: &[u8]) -> Option<Vec<u16>> {
    match data_coding {
        0 | 0x10..=0x13 | 0xf0..=0xf3 => Some(decode_gsm(text).encode_utf16().collect()),
        // ASCII and Latin-1.
        1 | 3 => Some(text.iter().copied().map(u16::from).collect()),
        CODING_UCS2 | 0x18..=0x1b => {
            let mut units = Fields(text);
            Some(std::iter::from_fn(|| units.word()).collect())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn body(esm_class: u8, data_coding: u8, message: &[u8], tlvs: &[u8]) -> Vec<u8> {
        let fixed = [esm_class, 0, 0, 0, 0, 0, 0, data_coding, 0, u8::try_from(message.len()).unwrap()];
        [b"\0\x05\0Bank\0\x01\x01442079460100\0".as_slice(), &fixed, message, tlvs].concat()
    }

    fn inbound(body: &[u8]) -> (String, Option<(u16, u8, u8)>) {
        let Some(SmsAction::Receive(sms)) = read(body, &SmsGateway::default(), 1) else {
            panic!("no message")
        };
        assert_eq!((sms.remote.as_str(), sms.did.as_str()), ("Bank", "+442079460100"));
        let place = sms.concatenation.map(|part| (part.reference, part.total, part.number));
        (String::from_utf16(&sms.text).unwrap(), place)
    }

    fn receipt(receipt_ids: ReceiptIds, text: &str, tlvs: &[u8]) -> (String, ReceiptResult) {
        let gateway = SmsGateway { receipt_ids, ..SmsGateway::default() };
        let Some(SmsAction::Receipt(receipt)) = read(&body(4, 0, text.as_bytes(), tlvs), &gateway, 1) else {
            panic!("no receipt");
        };
        (receipt.reference, receipt.result)
    }

    #[test]
    fn parts_are_marked_by_a_header_or_by_tlvs() {
        assert_eq!(inbound(&body(0x40, 0, b"\x05\0\x03\x07\x02\x01\0", b"")), ("@".into(), Some((7, 2, 1))));
        let wide = b"\x09\x24\x01\0\x08\x04\x01\0\x03\x02\x04\x4f";
        assert_eq!(inbound(&body(0x40, 8, wide, b"")), ("я".into(), Some((256, 3, 2))));
        let sar = b"\x02\x0c\0\x02\0\x09\x02\x0e\0\x01\x02\x02\x0f\0\x01\x02";
        assert_eq!(inbound(&body(0, 3, b"\xe9", sar)), ("é".into(), Some((9, 2, 2))));
        assert_eq!(inbound(&body(0, 0, b"", b"\x04\x24\0\x02hi")), ("hi".into(), None));
    }

    #[test]
    fn receipts_are_read_from_text_or_tlvs_in_either_base() {
        let text = "id:0000000255 sub:001 done date:2612270030 stat:DELIVRD err:000 Text:stat:UNDELIV";
        assert_eq!(receipt(ReceiptIds::Decimal, text, b""), ("ff".into(), ReceiptResult::Delivered));
        assert_eq!(
            receipt(ReceiptIds::Hex, "id:FF stat:ENROUTE", b""),
            ("255".into(), ReceiptResult::Pending)
        );
        let failed = ReceiptResult::Failed("the carrier could not deliver the message (error 034)".into());
        let tlvs = b"\0\x1e\0\x040FF\0\x04\x27\0\x01\x05";
        assert_eq!(receipt(ReceiptIds::Decimal, "id:9 err:034", tlvs), ("ff".into(), failed));
    }

    #[test]
    fn truncated_and_binary_messages_are_refused() {
        let whole = body(0x40, 0, b"\x05\0\x03\x07\x02\x01a", b"");
        for length in 0..whole.len() {
            assert_eq!(read(&whole[..length], &SmsGateway::default(), 1), None, "{length}");
        }
        assert_eq!(read(&body(0, 4, b"\x01", b""), &SmsGateway::default(), 1), None);
    }
}
