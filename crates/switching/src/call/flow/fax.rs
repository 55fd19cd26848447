//! Fax termination: switches the caller's leg between G.711 audio and T.38 (ITU-T T.38 annex D).
//!
//! The receiving side offers T.38, and Tandem accepts it both as sender and as receiver. If the offer is rejected, the
//! fax continues over audio. An SRTP leg stays on audio, because UDPTL would send the pages unencrypted.
//! A leg that stays on audio is asked to leave a wideband codec, which distorts modem signals.

use tandem_callflow::Fax;
use tandem_media::external::T38;
use tandem_sip::sdp::own::Preference;
use tandem_sip::sdp::relay::StreamId;
use tandem_sip::sdp::t38::T38Params;
use tandem_sip::sdp::{Media, Sdp, own, relay};

use crate::call::flow::FlowRunner;
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::media::SdpText;
use crate::call::{Call, Effect};
use crate::machine::Now;

/// Whether a fax in progress accepts or offers T.38.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum T38Policy {
    Refuses,
    Accepts,
    /// Accepts T.38, and has yet to send its single offer.
    Offers,
}

/// A pending change of a leg's `m=` lines. The negotiated session stays in effect until the peer accepts the change
/// (RFC 3261 section 14.1).
#[derive(Debug, Clone)]
pub(in crate::call) struct Switchover {
    /// The main line.
    line: Media,
    /// The extra streams to add or to replace.
    extra_lines: Vec<(StreamId, Media)>,
    /// The local offer, once it is sent.
    offer: Option<SdpText>,
}

/// The delay between the answer and the T.38 offer, so that the ACK has passed all intermediate carriers.
const OFFER_AFTER_MS: u64 = 1_000;

impl FlowRunner {
    /// Offers T.38 for an incoming fax, G.711 for a fax without T.38, or audio for the prompts that follow a fax.
    pub(in crate::call) fn offer_switchover(&mut self, legs: &mut Legs, now: Now) {
        let leg = &mut legs.caller;
        let Some(running) = self.running.as_mut().filter(|running| running.has_media) else { return };
        if !leg.dialog.is_confirmed() || !leg.refresh.is_done() {
            return;
        }
        let (port, is_t38) = (leg.media.local_address.port(), leg.t38().is_some());
        let t38_policy = running.t38_policy;
        if t38_policy == Some(T38Policy::Offers) {
            running.t38_policy = Some(T38Policy::Accepts);
        }
        let (line, wait_ms) = match t38_policy {
            Some(T38Policy::Offers) if !is_t38 => (T38Params::OWN.line(port), OFFER_AFTER_MS),
            Some(_) if !running.has_offered_g711 && leg.band() == Preference::Wideband => {
                running.has_offered_g711 = true;
                (own::g711_line(port), 0)
            }
            None if is_t38 => (own::line(port), 0),
            Some(_) | None => return,
        };
        leg.switchover = Some(Box::new(Switchover { line, extra_lines: Vec::new(), offer: None }));
        leg.refresh.schedule_optional(now.steady_ms + wait_ms);
    }

    /// The fax terminals have negotiated a modem over audio. A later switch to T.38 would break the fax.
    pub(in crate::call) fn on_fax_negotiated(&mut self, legs: &mut Legs) {
        if self.accepts_t38() && legs.caller.t38().is_none() {
            self.running.iter_mut().for_each(|running| running.t38_policy = Some(T38Policy::Refuses));
            legs.caller.withdraw_switchover();
        }
    }

    pub(in crate::call) fn is_faxing(&self) -> bool {
        self.running.as_ref().is_some_and(|running| running.t38_policy.is_some())
    }

    pub(in crate::call) fn accepts_t38(&self) -> bool {
        let t38_policy = self.running.as_ref().and_then(|running| running.t38_policy);
        matches!(t38_policy, Some(T38Policy::Accepts | T38Policy::Offers))
    }
}

impl Call {
    /// Starts sending or receiving a fax for a call flow step.
    pub(in crate::call) fn begin_fax(&mut self, now: Now, fax: Fax) {
        let t38_policy = match (fax.g711_only || self.legs.caller.is_encrypted(), fax.sends.is_empty()) {
            (true, _) => T38Policy::Refuses,
            (false, true) => T38Policy::Offers,
            (false, false) => T38Policy::Accepts,
        };
        let Some(running) = &mut self.flow.running else { return };
        (running.t38_policy, running.has_offered_g711, running.clip) = (Some(t38_policy), false, None);
        self.answer_locally(now);
        self.legs.emit(Effect::Fax(fax));
    }
}

impl Leg {
    /// The peer's T.38 parameters, if T.38 has replaced the leg's audio.
    pub(in crate::call) fn t38(&self) -> Option<T38> {
        let sdp_text = self.media.remote.text().filter(|sdp_text| sdp_text.contains("\nm=image"))?;
        let T38Params { bit_rate, datagram_max, is_redundant } =
            T38Params::of(&main_line(sdp_text).filter(Media::is_fax)?);
        Some(T38 { bit_rate, datagram_max: if is_redundant { datagram_max } else { 0 } })
    }

    /// The SDP answer to the peer's T.38 offer, with all other streams declined. `None` if T.38 was not offered.
    pub(in crate::call) fn answer_t38(&mut self) -> Option<SdpText> {
        let mut offer = self.media.remote.parsed()?.clone();
        let at = offer.media.iter().position(|line| line.is_fax() && line.port != 0)?;
        offer
            .media
            .iter_mut()
            .enumerate()
            .filter(|(other, _)| *other != at)
            .for_each(|(_, line)| line.port = 0);
        let mut answer = self.with_local_ports(&offer, |ours| relay::rewrite(&offer, ours));
        *answer.media.get_mut(at)? =
            T38Params::of(offer.media.get(at)?).line(self.media.local_address.port());
        self.media.remote.narrow(&offer);
        self.withdraw_switchover();
        Some(self.set_local_sdp(answer))
    }

    /// The SDP offer for a pending switchover: the new `m=` line replaces the old one (RFC 3264 section 8.3.3).
    pub(in crate::call) fn switchover_offer(&mut self) -> Option<SdpText> {
        let Switchover { line, extra_lines, .. } = self.switchover.as_deref()?.clone();
        let agreed = self.media.local.current()?;
        let mut sdp = Sdp::parse(&agreed).ok()?;
        let at = relay::main_line(&sdp)?;
        *sdp.media.get_mut(at)? = line;
        for ((kind, nth), line) in extra_lines {
            match sdp.media.iter_mut().filter(|former| former.kind == kind).nth(nth) {
                Some(former) => *former = line,
                None => sdp.media.push(line),
            }
        }
        let offer = self.set_local_sdp(sdp);
        self.media.local.store(Some(agreed));
        self.switchover.as_mut()?.offer = Some(offer.clone());
        Some(offer)
    }

    /// Schedules a re-INVITE with this main line, which the peer may reject.
    pub(in crate::call) fn offer_main_line(&mut self, now: Now, line: Media) {
        self.switchover = Some(Box::new(Switchover { line, extra_lines: Vec::new(), offer: None }));
        self.refresh.schedule_optional(now.steady_ms);
    }

    /// Schedules a re-INVITE with the negotiated audio and these streams, which the peer may reject.
    pub(in crate::call) fn offer_extra_lines(&mut self, now: Now, lines: Vec<(StreamId, Media)>) {
        let Some(mut audio) = self.media.local.parsed().and_then(Sdp::audio).cloned() else { return };
        if let Some(theirs) = self.media.remote.parsed().and_then(Sdp::audio) {
            audio.retain_shared_with(theirs);
        }
        self.offer_main_line(now, audio);
        if let Some(switchover) = &mut self.switchover {
            switchover.extra_lines = lines;
        }
    }

    /// Completes a switchover with the SDP of its 2xx, if any. Returns false if one was offered and not accepted.
    pub(in crate::call) fn settle_switchover(&mut self, answer: Option<&str>) -> bool {
        let Some(wanted) = self.switchover.take() else { return true };
        let is_accepted = answer.and_then(main_line).is_some_and(|line| line.kind == wanted.line.kind);
        match wanted.offer.filter(|_| is_accepted) {
            Some(offer) => self.media.local.store(Some(offer)),
            // The offer has used up its version.
            None => self.media.local.skip_version(),
        }
        is_accepted
    }

    /// Drops a T.38 offer that is still unsent when the fax ends.
    pub(in crate::call) fn withdraw_t38(&mut self) {
        if self.switchover.as_ref().is_some_and(|wanted| wanted.line.is_fax()) {
            self.withdraw_switchover();
        }
    }

    /// Drops a switchover whose re-INVITE has not been sent yet.
    fn withdraw_switchover(&mut self) {
        if self.refresh.due_at_ms().is_some() && self.switchover.take().is_some() {
            self.refresh.withdraw_optional();
        }
    }
}

fn main_line(sdp_text: &str) -> Option<Media> {
    let sdp = Sdp::parse(sdp_text).ok()?;
    sdp.media.get(relay::main_line(&sdp)?).cloned()
}
