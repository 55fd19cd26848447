//! Masks the secrets in a SIP message. The length stays the same, so that `Content-Length` is still right, and the
//! message need not be well-formed.

const MASK: u8 = b'X';

/// The text before each secret, in lower case, and the bytes that end the secret besides a line break.
const SECRETS: [(&[u8], &[u8]); 6] = [
    // An SDES key (RFC 4568) decrypts the call's audio. Its lifetime and MKI follow a bar.
    (b"inline:", b"|; "),
    (b"a=ice-pwd:", b""),
    // A digest response allows an offline attack on the password. Some phones omit its quotes.
    (b"response=\"", b"\""),
    (b"response=", b"\", "),
    // A push token (RFC 8599) lets its reader wake the phone.
    (b";pn-prid=", b";> "),
    (b";pn-param=", b";> "),
];

pub(super) fn masked(message: &[u8]) -> Vec<u8> {
    let mut bytes = message.to_vec();
    let mut rest = bytes.as_mut_slice();
    while let Some((start, ends)) = next_secret(rest) {
        let after = std::mem::take(&mut rest).get_mut(start..).unwrap_or_default();
        let is_end = |byte: &u8| ends.contains(byte) || b"\r\n".contains(byte);
        let length = after.iter().position(is_end).unwrap_or(after.len());
        let (secret, tail) = after.split_at_mut(length);
        secret.fill(MASK);
        rest = tail;
    }
    mask_info_body(&mut bytes);
    bytes
}

/// The offset of the first secret, and the bytes that end it.
fn next_secret(bytes: &[u8]) -> Option<(usize, &'static [u8])> {
    let mut separators = (1..).zip(bytes).filter(|(_, byte)| matches!(byte, b':' | b'=' | b'"'));
    separators.find_map(|(end, _)| {
        let (before, after) = bytes.split_at(end);
        let precedes = |name: &[u8]| {
            let tail = before.len().checked_sub(name.len()).and_then(|start| before.get(start..));
            tail.is_some_and(|tail| tail.eq_ignore_ascii_case(name))
        };
        let (_, ends) = SECRETS.into_iter().find(|(name, _)| precedes(name))?;
        (!after.starts_with(b"\"")).then_some((end, ends))
    })
}

/// The DTMF in an INFO request may be part of a PIN.
fn mask_info_body(bytes: &mut [u8]) {
    if bytes.starts_with(b"INFO ")
        && let Some(head) = bytes.windows(4).position(|window| window == b"\r\n\r\n")
    {
        bytes.iter_mut().skip(head).filter(|byte| !byte.is_ascii_whitespace()).for_each(|byte| *byte = MASK);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_in_place() {
        for (plain, expected) in [
            (
                "a=crypto:1 AES inline:a+/=|2^20;INLINE:cd\r\nm=x",
                "a=crypto:1 AES inline:XXXX|2^20;INLINE:XX\r\nm=x",
            ),
            ("a=ice-ufrag:u\r\na=ice-pwd:a b\r\n", "a=ice-ufrag:u\r\na=ice-pwd:XXX\r\n"),
            ("Digest nonce=\"n\", response=\"01\", nc=1", "Digest nonce=\"n\", response=\"XX\", nc=1"),
            ("Digest Response=01, nc=1", "Digest Response=XX, nc=1"),
            (
                "<sip:a;pn-provider=fcm;pn-prid=a:b;pn-param=c>",
                "<sip:a;pn-provider=fcm;pn-prid=XXX;pn-param=X>",
            ),
            ("INFO sip:a SIP/2.0\r\n\r\nSignal=7\r\n", "INFO sip:a SIP/2.0\r\n\r\nXXXXXXXX\r\n"),
            ("MESSAGE sip:a SIP/2.0\r\n\r\nHello", "MESSAGE sip:a SIP/2.0\r\n\r\nHello"),
            ("response=\"\" inline:", "response=\"\" inline:"),
        ] {
            assert_eq!(String::from_utf8(masked(plain.as_bytes())).unwrap(), expected);
        }
    }
}
