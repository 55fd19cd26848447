//! Tandem's side of a leg's offers and answers. A peer ignores an SDP whose `o=` version it has seen, so each version
//! is given to one description only (RFC 3264 section 8).

use std::cell::Cell;

use tandem_sip::sdp::Sdp;

use crate::call::media::SdpText;

/// The number of versions reserved for each call epoch, so that a successor's are higher than any before.
const VERSION_BLOCK: u64 = 1 << 20;

#[derive(Debug, Clone)]
pub(in crate::call) struct OwnSdp {
    current: Option<SdpText>,
    /// The agreed SDP, while `current` is an offer that the peer may refuse without harm.
    before_offer: Option<SdpText>,
    session_id: u64,
    version: u64,
    /// An offer with `version` was withdrawn.
    is_withdrawn: bool,
    /// No message has had `version` yet, so another description can take it. Versions must rise by one.
    is_unsent: Cell<bool>,
}

impl OwnSdp {
    /// A session in this call epoch. `current` is what a previous owner has sent.
    pub(in crate::call) fn new(session_id: u64, epoch: u64, current: Option<SdpText>) -> OwnSdp {
        let version = epoch.saturating_mul(VERSION_BLOCK);
        OwnSdp {
            current,
            before_offer: None,
            session_id,
            version,
            is_withdrawn: false,
            is_unsent: Cell::new(false),
        }
    }

    pub(in crate::call) fn use_epoch(&mut self, epoch: u64) {
        self.version = epoch.saturating_mul(VERSION_BLOCK);
    }

    pub(in crate::call) fn is_taken_over(&self) -> bool {
        self.version >= 2 * VERSION_BLOCK
    }

    pub(in crate::call) fn session_id(&self) -> u64 {
        self.session_id
    }

    pub(in crate::call) fn version(&self) -> u64 {
        self.version
    }

    pub(in crate::call) fn current(&self) -> Option<SdpText> {
        self.current.clone()
    }

    pub(in crate::call) fn text(&self) -> Option<&str> {
        self.current.as_deref()
    }

    pub(in crate::call) fn parsed(&self) -> Option<&Sdp> {
        self.current.as_ref()?.parsed()
    }

    /// Makes this the SDP to send. It gets a new version unless it repeats the last one.
    pub(in crate::call) fn issue(&mut self, mut sdp: Sdp) -> SdpText {
        self.keep_origin(&mut sdp);
        if self.text().is_some_and(|last| last != sdp.to_string()) {
            self.skip_version();
            sdp.origin.version = self.version;
        }
        self.before_offer = None;
        self.current.insert(SdpText::written(sdp)).clone()
    }

    /// The same for the last SDP at a new address. A version that was skipped for it is not skipped again.
    pub(in crate::call) fn reissue(&mut self, mut sdp: Sdp) -> SdpText {
        self.keep_origin(&mut sdp);
        if self.is_withdrawn
            || self.parsed().is_some_and(|last| last.origin.version == self.version && *last != sdp)
        {
            self.skip_version();
            sdp.origin.version = self.version;
        }
        self.current.insert(sdp.to_string().into()).clone()
    }

    /// The origin address identifies the session, so it stays when the call moves (RFC 8866 section 5.2).
    fn keep_origin(&self, sdp: &mut Sdp) {
        if let Some(address) = self.text().and_then(origin_address) {
            sdp.origin.address = address.to_owned();
        }
    }

    /// Makes the next SDP a new one to the peer, even if it says the same.
    pub(in crate::call) fn skip_version(&mut self) {
        self.version += u64::from(!self.is_unsent.replace(true));
        self.is_withdrawn = false;
    }

    /// A message for the peer has got SDP.
    pub(in crate::call) fn note_sent(&self) {
        self.is_unsent.set(false);
    }

    /// Takes back an offer. The peer may have seen it, so its version is used up.
    pub(in crate::call) fn withdraw(&mut self, agreed: Option<SdpText>) {
        (self.current, self.is_withdrawn) = (agreed, true);
    }

    /// Replaces the SDP with one that needs no new version: one that was issued earlier, or that is only stored.
    pub(in crate::call) fn store(&mut self, sdp: Option<SdpText>) {
        self.current = sdp;
    }

    /// Notes what to return to if the peer refuses the current SDP.
    pub(in crate::call) fn fall_back_on(&mut self, agreed: Option<SdpText>) {
        self.before_offer = agreed;
    }

    /// Returns to that SDP. False if the refused offer had none.
    pub(in crate::call) fn fall_back(&mut self) -> bool {
        self.before_offer.take().map(|agreed| self.withdraw(Some(agreed))).is_some()
    }
}

/// The address in the `o=` line of an SDP that Tandem generated.
fn origin_address(text: &str) -> Option<&str> {
    text.lines().nth(1)?.split(' ').next_back()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_port(own: &OwnSdp, port: u16) -> Sdp {
        let (version, place) = (own.version(), "IN IP4 192.0.2.1");
        let text = format!(
            "v=0\r\no=- 7 {version} {place}\r\ns=-\r\nc={place}\r\nt=0 0\r\nm=audio {port} RTP/AVP 8\r\n"
        );
        Sdp::parse(&text).unwrap()
    }

    #[test]
    fn each_version_goes_to_one_description_that_is_sent() {
        let version = |text: &SdpText| text.parsed().unwrap().origin.version;
        let mut own = OwnSdp::new(7, 1, None);
        let agreed = own.issue(at_port(&own, 4_000));
        assert_eq!(own.issue(at_port(&own, 4_000)), agreed);
        own.issue(at_port(&own, 4_001));
        let refused = own.issue(at_port(&own, 4_002));
        own.note_sent();
        own.withdraw(Some(agreed.clone()));
        let moved = own.reissue(at_port(&own, 4_004));
        assert_eq!([version(&refused), version(&moved)], [1, 2].map(|more| version(&agreed) + more));
    }
}
