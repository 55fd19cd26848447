//! The STUN messages (RFC 8489) of the probe. The ICE library cannot write REQUESTED-TRANSPORT, which TURN requires.

use std::net::IpAddr;

use ring::hmac;

pub(super) const ALLOCATE: u16 = 0x003;
pub(super) const REFRESH: u16 = 0x004;
pub(super) const CREATE_PERMISSION: u16 = 0x008;

pub(super) const USERNAME: u16 = 0x0006;
const MESSAGE_INTEGRITY: u16 = 0x0008;
const ERROR_CODE: u16 = 0x0009;
pub(super) const LIFETIME: u16 = 0x000d;
pub(super) const XOR_PEER_ADDRESS: u16 = 0x0012;
pub(super) const REALM: u16 = 0x0014;
pub(super) const NONCE: u16 = 0x0015;
pub(super) const REQUESTED_TRANSPORT: u16 = 0x0019;

pub(super) const HEADER_OCTETS: usize = 20;
const COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];
/// The attribute's header, and a SHA-1 digest.
const INTEGRITY_OCTETS: usize = 24;
/// The class bits of a message type, and their value in a success response.
const CLASS: u16 = 0x0110;
const SUCCESS: u16 = 0x0100;

pub(super) type TransactionId = [u8; 12];
pub(super) type Attribute = (u16, Vec<u8>);

/// A request. With a key, it ends in MESSAGE-INTEGRITY.
pub(super) fn request(
    method: u16,
    id: TransactionId,
    attributes: &[Attribute],
    key: Option<&[u8]>,
) -> Vec<u8> {
    let body: Vec<u8> = attributes.iter().flat_map(|(kind, value)| encoded(*kind, value)).collect();
    let length = length_field(body.len() + key.map_or(0, |_| INTEGRITY_OCTETS));
    let mut message: Vec<u8> =
        method.to_be_bytes().into_iter().chain(length).chain(COOKIE).chain(id).chain(body).collect();
    if let Some(key) = key {
        let digest = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key), &message);
        message.extend(encoded(MESSAGE_INTEGRITY, digest.as_ref()));
    }
    message
}

fn encoded(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut octets: Vec<u8> = kind.to_be_bytes().into_iter().chain(length_field(value.len())).collect();
    octets.extend_from_slice(value);
    octets.resize(octets.len().next_multiple_of(4), 0);
    octets
}

fn length_field(length: usize) -> [u8; 2] {
    u16::try_from(length).unwrap_or(u16::MAX).to_be_bytes()
}

/// The value of XOR-PEER-ADDRESS. A permission ignores the port.
pub(super) fn xor_address(address: IpAddr, id: TransactionId) -> Vec<u8> {
    let (family, octets) = match address {
        IpAddr::V4(address) => (1, address.octets().to_vec()),
        IpAddr::V6(address) => (2, address.octets().to_vec()),
    };
    let masked = octets.into_iter().zip(COOKIE.into_iter().chain(id)).map(|(octet, mask)| octet ^ mask);
    [0, family, 0, 0].into_iter().chain(masked).collect()
}

/// The big-endian number at an offset.
pub(super) fn number_at(octets: &[u8], at: usize) -> Option<u16> {
    octets.get(at..)?.first_chunk::<2>().copied().map(u16::from_be_bytes)
}

/// The response to a request.
#[derive(Debug)]
pub(super) struct Response {
    is_success: bool,
    attributes: Vec<Attribute>,
}

impl Response {
    /// `None` if the message is malformed, or belongs to another transaction.
    pub(super) fn parse(message: &[u8], id: TransactionId) -> Option<Response> {
        let (header, mut rest) = message.split_at_checked(HEADER_OCTETS)?;
        if !header.ends_with(&id) {
            return None;
        }
        let mut attributes = Vec::new();
        while !rest.is_empty() {
            let end = 4 + usize::from(number_at(rest, 2)?);
            attributes.push((number_at(rest, 0)?, rest.get(4..end)?.to_vec()));
            rest = rest.get(end.next_multiple_of(4)..)?;
        }
        Some(Response { is_success: number_at(header, 0)? & CLASS == SUCCESS, attributes })
    }

    pub(super) fn attribute(&self, wanted: u16) -> Option<&[u8]> {
        self.attributes.iter().find(|(kind, _)| *kind == wanted).map(|(_, value)| value.as_slice())
    }

    /// The code of an error response, which is 0 if the server has left it out.
    pub(super) fn error_code(&self) -> Option<u16> {
        match self.attribute(ERROR_CODE) {
            _ if self.is_success => None,
            Some([_, _, class, number, ..]) => Some(u16::from(*class & 7) * 100 + u16::from(*number)),
            _ => Some(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The transaction of RFC 5769 section 2.2.
    const ID: TransactionId = [0xb7, 0xe7, 0xa7, 0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae];

    #[test]
    fn an_address_is_masked_as_in_rfc_5769() {
        assert_eq!(xor_address([192, 0, 2, 1].into(), ID)[4..], [0xe1, 0x12, 0xa6, 0x43]);
        let masked = xor_address("2001:db8:1234:5678:11:2233:4455:6677".parse().unwrap(), ID);
        assert_eq!((masked[1], &masked[16..]), (2, &[0xbe, 0xd2, 0xb9, 0xd9][..]));
    }

    #[test]
    fn an_error_response_is_read_unless_it_is_cut_or_of_another_transaction() {
        let attributes = [(REALM, b"realm".to_vec()), (ERROR_CODE, vec![0, 0, 4, 86])];
        let message = request(ALLOCATE | CLASS, ID, &attributes, None);
        let response = Response::parse(&message, ID).unwrap();
        assert_eq!((response.error_code(), response.attribute(REALM)), (Some(486), Some(&b"realm"[..])));
        assert!(Response::parse(&message, [0; 12]).is_none());
        assert!(Response::parse(&message[..message.len() - 1], ID).is_none());
    }
}
