//! The peer's side of a leg's offers and answers. A message without SDP erases nothing, and a repeated answer does not
//! undo a later offer.

use tandem_sip::message::Message;
use tandem_sip::sdp::Sdp;

use crate::call::media::SdpText;
use crate::call::signalling::messages::sdp_body;

/// The forks whose early SDP is kept beside the current one.
const FORKS_MAX: usize = 8;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct PeerSdp {
    current: Option<SdpText>,
    /// The offer in the peer's initial INVITE. A later SDP may list only the codec in use.
    first_offer: Option<SdpText>,
    /// The answer that an UPDATE in the early dialog has replaced.
    superseded_answer: Option<SdpText>,
    /// The tag of the early dialog that `current` belongs to, and the SDP of each other fork.
    fork: String,
    other_forks: Vec<(String, SdpText)>,
    /// The peer has put the call on hold (RFC 3264 section 8.4).
    holds: bool,
}

impl PeerSdp {
    /// The side of a peer whose initial INVITE has this offer.
    pub(in crate::call) fn offered(offer: Option<SdpText>) -> PeerSdp {
        PeerSdp { current: offer.clone(), first_offer: offer, ..PeerSdp::default() }
    }

    pub(in crate::call) fn restored(current: Option<SdpText>, holds: bool) -> PeerSdp {
        PeerSdp { current, holds, ..PeerSdp::default() }
    }

    pub(in crate::call) fn is_known(&self) -> bool {
        self.current.is_some()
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

    pub(in crate::call) fn first_offer(&self) -> Option<&Sdp> {
        self.first_offer.as_ref()?.parsed()
    }

    /// Takes the SDP of a message, if it has one that can be read.
    pub(in crate::call) fn receive(&mut self, sdp: Option<SdpText>) {
        self.current = sdp.filter(|sdp| sdp.parsed().is_some()).or(self.current.take());
    }

    /// The same for a response to the initial INVITE, which may repeat the first answer even after an UPDATE (RFC 6337
    /// section 3.1). Returns the valid SDP, if the response has any.
    pub(in crate::call) fn receive_response(&mut self, response: &Message) -> Option<SdpText> {
        let sdp = sdp_body(response);
        if sdp.is_some() || response.status() >= Some(200) {
            self.turn_to_fork(response.to().tag().unwrap_or_default());
        }
        let sdp = sdp?;
        self.receive(Some(sdp).filter(|sdp| self.superseded_answer.as_ref() != Some(sdp)));
        self.current()
    }

    /// Makes the SDP of this early dialog the current one, if it has sent any. Its 2xx need not repeat that.
    pub(in crate::call) fn turn_to_fork(&mut self, tag: &str) {
        if self.fork == tag {
            return;
        }
        let own = self.other_forks.extract_if(.., |(known, _)| known == tag).next();
        let former = (std::mem::replace(&mut self.fork, tag.to_owned()), self.current());
        if let ((tag, Some(sdp)), true) = (former, self.other_forks.len() < FORKS_MAX) {
            self.other_forks.push((tag, sdp));
        }
        self.receive(own.map(|(_, sdp)| sdp));
    }

    /// Takes the offer of an UPDATE in the early dialog.
    pub(in crate::call) fn supersede(&mut self, offer: &Sdp) {
        let replaced = self.current.replace(offer.to_string().into());
        self.superseded_answer = self.superseded_answer.take().or(replaced);
    }

    /// Keeps only this part of the SDP, because Tandem uses no more of it.
    pub(in crate::call) fn narrow(&mut self, part: &Sdp) {
        self.current = Some(part.to_string().into());
    }

    /// This side after a re-INVITE that Tandem answers itself. Without an offer, the SDP is unknown until the ACK.
    pub(in crate::call) fn reoffered(&self, offer: Option<SdpText>) -> PeerSdp {
        PeerSdp { current: offer, ..self.clone() }
    }

    pub(in crate::call) fn holds(&self) -> bool {
        self.holds
    }

    /// Puts the SDP's hold into effect, once its exchange is complete.
    pub(in crate::call) fn settle_hold(&mut self) {
        self.holds = self.parsed().is_some_and(Sdp::is_hold);
    }
}
