//! The `Stripe-Signature` header of webhooks.

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

/// The most by which a signature's time may differ from ours. It limits the replay of a recorded request.
const TOLERANCE_S: u64 = 300;

/// The reason why a webhook is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignatureError {
    /// The header has no time, or no signature that was made with the secret.
    Mismatch,
    /// The signature is right, but its time is outside the tolerance.
    Stale,
}

/// Checks a header against the raw body. `now_s` is the Unix time. An empty secret matches nothing.
pub fn verify(secret: &str, header: &str, body: &[u8], now_s: i64) -> Result<(), SignatureError> {
    let values =
        |name: &'static str| header.split(',').filter_map(move |part| part.trim().strip_prefix(name));
    let time = values("t=").next().filter(|_| !secret.is_empty()).ok_or(SignatureError::Mismatch)?;
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).map_err(|_| SignatureError::Mismatch)?;
    [time.as_bytes(), b".", body].into_iter().for_each(|part| mac.update(part));
    let mut signatures = values("v1=").filter_map(|text| base16ct::mixed::decode_vec(text).ok());
    // While a secret is rotated, there is a signature for each. `verify_slice` compares in constant time.
    if !signatures.any(|signature| mac.clone().verify_slice(&signature).is_ok()) {
        return Err(SignatureError::Mismatch);
    }
    let is_recent = time.parse::<i64>().is_ok_and(|time| time.abs_diff(now_s) <= TOLERANCE_S);
    if is_recent { Ok(()) } else { Err(SignatureError::Stale) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BODY: &[u8] = br#"{"id":"evt_1"}"#;
    const TIME: i64 = 1_700_000_000;
    /// From `openssl dgst -sha256 -hmac whsec_test`.
    const SIGNATURE: &str = "c89214b5b5da833daed6f0b8c5bb6bd58cea9022bd80ccc78230f3942d632925";

    #[test]
    fn any_of_several_signatures_may_match() {
        let header = format!("t={TIME},v1={},v1={SIGNATURE},v0=00", "0".repeat(64));
        assert_eq!(verify("whsec_test", &header, BODY, TIME), Ok(()));
    }

    #[test]
    fn another_secret_body_or_time_does_not_match() {
        let header = format!("t={TIME},v1={SIGNATURE}");
        assert_eq!(verify("whsec_other", &header, BODY, TIME), Err(SignatureError::Mismatch));
        assert_eq!(verify("", &header, BODY, TIME), Err(SignatureError::Mismatch));
        assert_eq!(verify("whsec_test", &header, b"{}", TIME), Err(SignatureError::Mismatch));
        for header in
            ["".into(), format!("t={TIME},v1="), format!("t=1,v1={SIGNATURE}"), format!("t={TIME},v1=aé1")]
        {
            assert_eq!(verify("whsec_test", &header, BODY, TIME), Err(SignatureError::Mismatch), "{header}");
        }
    }

    #[test]
    fn a_signature_is_valid_for_five_minutes_in_both_directions() {
        let at = |offset: i64| verify("whsec_test", &format!("t={TIME},v1={SIGNATURE}"), BODY, TIME + offset);
        assert_eq!([at(-300), at(300)], [Ok(()); 2]);
        assert_eq!([at(-301), at(301)], [Err(SignatureError::Stale); 2]);
    }
}
