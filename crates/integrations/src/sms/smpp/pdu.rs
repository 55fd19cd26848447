//! The wire format of the SMPP 3.4 PDUs that a transceiver needs.

use tandem_state::config::SmsGateway;
use tandem_state::sms::segments::{Alphabet, Segments};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::RemoteError;

const HEADER_BYTES: u32 = 16;
/// Enough for the largest `message_payload`.
const PDU_BYTES_MAX: u32 = 70_000;
/// The bit of `esm_class` that announces a user data header.
pub(super) const HAS_UDH: u8 = 0x40;
pub(super) const CODING_UCS2: u8 = 8;

/// The values of `command_id`.
pub(super) mod command {
    /// The bit that marks a response.
    pub(crate) const RESPONSE: u32 = 0x8000_0000;
    pub(crate) const GENERIC_NACK: u32 = RESPONSE;
    pub(crate) const SUBMIT_SM: u32 = 0x04;
    pub(crate) const DELIVER_SM: u32 = 0x05;
    pub(crate) const UNBIND: u32 = 0x06;
    pub(crate) const BIND_TRANSCEIVER: u32 = 0x09;
    pub(crate) const ENQUIRE_LINK: u32 = 0x15;
    pub(crate) const ALERT_NOTIFICATION: u32 = 0x102;
}

/// The values of `command_status`.
pub(super) mod status {
    pub(crate) const OK: u32 = 0;
    pub(crate) const INVALID_COMMAND: u32 = 0x03;
    pub(crate) const NOT_BOUND: u32 = 0x04;
    pub(crate) const INVALID_DESTINATION: u32 = 0x0b;
    pub(crate) const QUEUE_FULL: u32 = 0x14;
    pub(crate) const THROTTLED: u32 = 0x58;
    pub(crate) const TEMPORARY_ERROR: u32 = 0x64;
    pub(crate) const PERMANENT_ERROR: u32 = 0x65;

    pub(crate) fn describe(status: u32) -> String {
        let meaning = match status {
            0x01 => "invalid message length",
            0x05 => "already bound",
            0x08 => "system error",
            0x0a => "invalid sender",
            INVALID_DESTINATION => "invalid destination",
            0x0d => "bind failed",
            0x0e => "wrong password",
            0x0f => "unknown system ID",
            0x45 => "submission failed",
            0x53 => "invalid system type",
            _ => return format!("status 0x{status:08X}"),
        };
        format!("{meaning} (status 0x{status:08X})")
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pdu {
    pub(super) command: u32,
    pub(super) status: u32,
    pub(super) sequence: u32,
    pub(super) body: Vec<u8>,
}

impl Pdu {
    pub(super) fn encode(&self) -> Vec<u8> {
        let length = u32::try_from(self.body.len()).unwrap_or(0).saturating_add(HEADER_BYTES);
        let header = [length, self.command, self.status, self.sequence].map(u32::to_be_bytes);
        [header.as_flattened(), &self.body].concat()
    }

    /// Reads the next PDU. After an error, the stream has no boundary to continue from.
    pub(super) async fn read(from: &mut (impl AsyncRead + Unpin)) -> Result<Pdu, RemoteError> {
        let lost = |_| "the connection to the SMSC was lost".to_owned();
        let length = from.read_u32().await.map_err(lost)?;
        if !(HEADER_BYTES..=PDU_BYTES_MAX).contains(&length) {
            return Err("the server does not speak SMPP; check the port, and whether it needs TLS".into());
        }
        let command = from.read_u32().await.map_err(lost)?;
        let status = from.read_u32().await.map_err(lost)?;
        let sequence = from.read_u32().await.map_err(lost)?;
        let mut body = vec![0; (length - HEADER_BYTES) as usize];
        from.read_exact(&mut body).await.map_err(lost)?;
        Ok(Pdu { command, status, sequence, body })
    }
}

/// The unread fields of a body.
pub(super) struct Fields<'a>(pub(super) &'a [u8]);

impl<'a> Fields<'a> {
    pub(super) fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    pub(super) fn byte(&mut self) -> Option<u8> {
        self.bytes(1)?.first().copied()
    }

    pub(super) fn word(&mut self) -> Option<u16> {
        Some(u16::from_be_bytes([self.byte()?, self.byte()?]))
    }

    /// A string up to its NUL. Some SMSCs omit the NUL at the end of a body or TLV.
    pub(super) fn text(&mut self) -> Option<String> {
        let text = self.bytes(self.0.iter().position(|byte| *byte == 0).unwrap_or(self.0.len()))?;
        let is_present = self.byte().is_some() || !text.is_empty();
        is_present.then(|| text.iter().copied().map(char::from).collect())
    }
}

fn push_text(body: &mut Vec<u8>, text: &str) {
    body.extend(text.bytes().chain([0]));
}

pub(super) fn bind_transceiver(gateway: &SmsGateway) -> Vec<u8> {
    let mut body = Vec::new();
    for text in [&gateway.account, &gateway.secret.0, &gateway.system_type] {
        push_text(&mut body, text);
    }
    // The version, and an empty address range.
    body.extend([0x34, 0, 0, 0]);
    body
}

/// The body for one part, with a request for a delivery receipt.
pub(super) fn submit_sm(
    (from, to): (&str, &str),
    segments: &Segments,
    part: usize,
    reference: u8,
) -> Vec<u8> {
    let byte = |count: usize| u8::try_from(count).unwrap_or(u8::MAX);
    let total = byte(segments.parts.len());
    let header = if total > 1 { vec![5, 0, 3, reference, total, byte(part + 1)] } else { Vec::new() };
    let message = [header.as_slice(), segments.parts.get(part).map_or(&[], Vec::as_slice)].concat();
    // An empty service type.
    let mut body = vec![0];
    for number in [from, to] {
        // An international number in the E.164 plan.
        body.extend([1, 1]);
        push_text(&mut body, number.trim_start_matches('+'));
    }
    let esm_class = if total > 1 { HAS_UDH } else { 0 };
    let data_coding = if segments.alphabet == Alphabet::Utf16 { CODING_UCS2 } else { 0 };
    // The protocol, priority, schedule and validity are the SMSC's defaults.
    body.extend([esm_class, 0, 0, 0, 0]);
    let registered_delivery = 1;
    body.extend([registered_delivery, 0, data_coding, 0, byte(message.len())]);
    body.extend(message);
    body
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_pdu_round_trips_and_other_bytes_are_refused() {
        let pdu = Pdu { command: command::SUBMIT_SM, status: 0, sequence: 7, body: vec![1, 2] };
        let bytes = pdu.encode();
        assert_eq!(bytes, [0, 0, 0, 18, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 7, 1, 2]);
        assert_eq!(Pdu::read(&mut bytes.as_slice()).await, Ok(pdu));
        for odd in [&bytes[..17], b"HTTP/1.1 400 Bad Request", &[0; 16]] {
            assert!(Pdu::read(&mut &*odd).await.is_err());
        }
    }
}
