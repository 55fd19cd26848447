//! The switch as a fax machine: its caller's leg changes between sound and T.38 (ITU-T T.38 annex D).
//!
//! The side that receives a fax offers T.38, and the switch accepts it in both roles. After a refusal the fax goes on by
//! sound. An encrypted leg keeps its sound, because UDPTL would show the pages in the clear.

use std::sync::Arc;

use tandem_callflow::Fax;
use tandem_media::external::T38;
use tandem_sip::sdp::t38::Terms;
use tandem_sip::sdp::{Media, Sdp, own, relay};

use crate::call::failover::retarget::Refresh;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Chore};
use crate::machine::Now;

/// What a fax that is under way does about T.38.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) enum Faxing {
    Refuses,
    Accepts,
    /// It accepts, and has yet to make its one offer.
    Offers,
}

/// A change of a leg's main line. What was agreed stands until the far end accepts it (RFC 3261 section 14.1).
#[derive(Debug, Clone)]
pub(in crate::call) struct Switchover {
    line: Media,
    /// Our offer, once it is sent.
    offer: Option<Arc<str>>,
}

/// Between the answer and our offer: the calls of carriers on the way have their ACK by then.
const OFFER_AFTER_MS: u64 = 1_000;

impl Call {
    /// A step sends a fax, or takes one.
    pub(in crate::call) fn begin_fax(&mut self, now: Now, fax: Fax) {
        let is_encrypted = self.caller.media.key.is_some() || self.caller.media.browser.is_some();
        let faxing = match (fax.g711_only || is_encrypted, fax.sends.is_empty()) {
            (true, _) => Faxing::Refuses,
            (false, true) => Faxing::Offers,
            (false, false) => Faxing::Accepts,
        };
        let Some(running) = &mut self.running else { return };
        (running.faxing, running.clip) = (Some(faxing), None);
        self.answer_here(now);
        self.put(Chore::Fax(fax));
    }

    /// Offers T.38 for a fax that is to come, and sound for what the switch says after a fax.
    pub(in crate::call) fn offer_switchover(&mut self, now: Now) {
        let leg = &mut self.caller;
        let Some(running) = self.running.as_mut().filter(|running| running.is_heard) else { return };
        if leg.stage != Stage::Confirmed || leg.refresh != Refresh::Done {
            return;
        }
        let (port, is_t38) = (leg.media.here.port(), leg.t38().is_some());
        let faxing = running.faxing;
        if faxing == Some(Faxing::Offers) {
            running.faxing = Some(Faxing::Accepts);
        }
        let (line, wait_ms) = match faxing {
            Some(Faxing::Offers) if !is_t38 => (Terms::OWN.line(port), OFFER_AFTER_MS),
            None if is_t38 => (own::line(port), 0),
            Some(_) | None => return,
        };
        leg.switchover = Some(Box::new(Switchover { line, offer: None }));
        leg.may_refuse = true;
        leg.refresh = Refresh::Due { at_ms: now.steady_ms + wait_ms, tries: 0 };
    }

    /// A change to T.38 would break the fax from now on.
    pub(in crate::call) fn fax_agreed(&mut self) {
        if self.accepts_t38() && self.caller.t38().is_none() {
            self.running.iter_mut().for_each(|running| running.faxing = Some(Faxing::Refuses));
            self.caller.withdraw_switchover();
        }
    }

    pub(in crate::call) fn accepts_t38(&self) -> bool {
        let faxing = self.running.as_ref().and_then(|running| running.faxing);
        matches!(faxing, Some(Faxing::Accepts | Faxing::Offers))
    }
}

impl Leg {
    /// What its far end has agreed to, if T.38 has taken the place of its sound.
    pub(in crate::call) fn t38(&self) -> Option<T38> {
        let said = self.media.remote.as_deref().filter(|said| said.contains("\nm=image"))?;
        let Terms { bit_rate, datagram_max, is_redundant } =
            Terms::of(&main_line(said).filter(Media::is_fax)?);
        Some(T38 { bit_rate, datagram_max: if is_redundant { datagram_max } else { 0 } })
    }

    /// The answer to its far end's offer of T.38, with all other lines declined. `None`: it has offered none.
    pub(in crate::call) fn answer_t38(&mut self) -> Option<Arc<str>> {
        let mut offer = Sdp::parse(self.media.remote.as_deref()?).ok()?;
        let at = offer.media.iter().position(|line| line.is_fax() && line.port != 0)?;
        offer
            .media
            .iter_mut()
            .enumerate()
            .filter(|(other, _)| *other != at)
            .for_each(|(_, line)| line.port = 0);
        let mut answer = self.said_from_here(&offer, |ours| relay::rewrite(&offer, ours));
        *answer.media.get_mut(at)? = Terms::of(offer.media.get(at)?).line(self.media.here.port());
        self.media.remote = Some(offer.to_string().into());
        self.withdraw_switchover();
        Some(self.say(answer))
    }

    /// The offer of a change that is wanted: the new line in the place of the old one (RFC 3264 section 8.3.3).
    pub(in crate::call) fn switchover_offer(&mut self) -> Option<Arc<str>> {
        let line = self.switchover.as_ref()?.line.clone();
        let agreed = self.media.local.clone()?;
        let mut sdp = Sdp::parse(&agreed).ok()?;
        let at = relay::main_line(&sdp)?;
        *sdp.media.get_mut(at)? = line;
        let offer = self.say(sdp);
        self.media.local = Some(agreed);
        self.switchover.as_mut()?.offer = Some(Arc::clone(&offer));
        Some(offer)
    }

    /// Ends a change by the description in its 2xx, if there was one. False: a change was offered and is not accepted.
    pub(in crate::call) fn settle_switchover(&mut self, answer: Option<&str>) -> bool {
        let Some(wanted) = self.switchover.take() else { return true };
        let is_accepted = answer.and_then(main_line).is_some_and(|line| line.kind == wanted.line.kind);
        match wanted.offer.filter(|_| is_accepted) {
            Some(offer) => self.media.local = Some(offer),
            // The offer has used up its version.
            None => self.media.version += 1,
        }
        is_accepted
    }

    /// The fax is over before its offer was sent.
    pub(in crate::call) fn withdraw_t38(&mut self) {
        if self.switchover.as_ref().is_some_and(|wanted| wanted.line.is_fax()) {
            self.withdraw_switchover();
        }
    }

    /// A change that waits for its turn is not needed any more.
    fn withdraw_switchover(&mut self) {
        if matches!(self.refresh, Refresh::Due { .. }) && self.switchover.take().is_some() {
            // Else the re-INVITE has more to say than this.
            if std::mem::take(&mut self.may_refuse) {
                self.refresh = Refresh::Done;
            }
        }
    }
}

fn main_line(said: &str) -> Option<Media> {
    let sdp = Sdp::parse(said).ok()?;
    sdp.media.get(relay::main_line(&sdp)?).cloned()
}
