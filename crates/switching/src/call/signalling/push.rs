//! Legs to phones that a push notification wakes (RFC 8599). The INVITE of a sleeping phone is held until the phone
//! registers. Nothing of this is replicated: a successor routes a ringing call again, and notifies the phone again.

use std::sync::Arc;

use tandem_sip::name_addr::NameAddr;
use tandem_state::{Cause, LegId, Party, Revision};

use crate::call::Effect;
use crate::call::attempts::Attempts;
use crate::call::leg::{Leg, Stage};
use crate::call::legs::Legs;
use crate::call::signalling::dial::Dialling;
use crate::machine::Now;
use crate::routing::Target;
use crate::routing::push::PushTarget;

/// A push notification that the node must send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PushRequest {
    pub leg: LegId,
    pub target: Arc<PushTarget>,
    /// The caller, as the INVITE presents it.
    pub from: Party,
    /// The `Call-ID` of the INVITE.
    pub sip_call_id: String,
}

/// A leg's wait for its phone.
#[derive(Debug, Clone)]
pub(in crate::call) struct PushWait {
    target: Arc<PushTarget>,
    /// The end of the wait. `None` until the notification is requested.
    until_ms: Option<u64>,
    /// No INVITE is on its way to the phone.
    is_asleep: bool,
    /// The newest binding that has been tried.
    revision: Revision,
}

impl PushWait {
    pub(in crate::call) fn new(target: Arc<PushTarget>) -> PushWait {
        PushWait { until_ms: None, is_asleep: target.is_asleep, revision: target.routed_at, target }
    }
}

impl Leg {
    /// The wait, as long as the phone has not responded.
    fn push_wait(&self) -> Option<&PushWait> {
        self.push.as_ref().filter(|_| {
            matches!(self.dialog.stage(), Stage::Inviting { provisional: false, cancel: None, .. })
        })
    }

    /// Whether the leg's INVITE is held, so that it needs no CANCEL.
    pub(in crate::call) fn is_asleep(&self) -> bool {
        self.push_wait().is_some_and(|wait| wait.is_asleep)
    }

    /// The end of the wait, unless it has passed.
    fn push_deadline_ms(&self, now: Now) -> Option<u64> {
        self.push.as_ref()?.until_ms.filter(|until_ms| *until_ms > now.steady_ms)
    }

    /// Holds the INVITE again after the phone's last flow has failed. Returns false if the phone cannot be woken.
    pub(in crate::call) fn fall_asleep(&mut self, now: Now) -> bool {
        let Some((until_ms, wait)) = self.push_deadline_ms(now).zip(self.push.as_mut()) else { return false };
        wait.is_asleep = true;
        self.invite.wait_until(until_ms);
        self.dialog.begin_inviting()
    }

    fn presented_caller(&self) -> Party {
        let Ok(from) = NameAddr::parse(&self.dialog.local) else { return Party::default() };
        let number = from.parse_uri().ok().and_then(|uri| uri.number()).unwrap_or_default().into_owned();
        Party { number, name: from.display_text().into_owned() }
    }
}

impl Dialling {
    /// The caller hears ringback once the push service has the notification. Without it, nothing wakes the phone.
    pub(in crate::call) fn on_pushed(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        is_accepted: bool,
    ) {
        let Some(leg) = legs.leg_mut(id).filter(|leg| leg.push_wait().is_some()) else { return };
        if is_accepted {
            if self.start_ringing(legs, now) {
                legs.send_provisional(now, 180, None);
            }
            return;
        }
        if leg.is_asleep() {
            return self.on_target_failed(legs, attempts, now, id, Cause::Unreachable);
        }
        if leg.push.take().and_then(|wait| wait.until_ms) == Some(leg.invite.deadline_ms()) {
            leg.invite.reset_deadline();
        }
    }

    /// Sends the INVITE to the phone's new binding. An INVITE that is pending on the same flow arrives by itself.
    pub(in crate::call) fn on_phone_woke(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        revision: Revision,
        target: Target,
    ) {
        let is_news = |leg: &Leg| {
            let is_other_flow = leg.is_asleep() || *leg.path.flow() != target.flow;
            leg.id == id && is_other_flow && leg.push_wait().is_some_and(|wait| wait.revision < revision)
        };
        let Some(index) = legs.callees.iter().position(is_news) else { return };
        let Some(leg) = legs.callees.get_mut(index) else { return };
        if !attempts.credit.discard(id) && !leg.is_asleep() {
            leg.abandon_invite();
        }
        leg.push.iter_mut().for_each(|wait| (wait.is_asleep, wait.revision) = (false, revision));
        leg.address(&target);
        if !self.send_invite(legs, attempts, now, index) {
            self.on_target_failed(legs, attempts, now, id, Cause::Unreachable);
        }
    }

    /// At their response deadlines, gives silent phones the rest of their wait, and gives up on sleeping ones.
    pub(in crate::call) fn expire_push_waits(&mut self, legs: &mut Legs, attempts: &mut Attempts, now: Now) {
        let mut expired = Vec::new();
        let is_due = |leg: &&mut Leg| leg.push_wait().is_some() && leg.invite.deadline_ms() <= now.steady_ms;
        for leg in legs.callees.iter_mut().filter(is_due) {
            match leg.push_deadline_ms(now) {
                Some(until_ms) if leg.route.fallbacks().is_empty() => leg.invite.wait_until(until_ms),
                None if leg.is_asleep() => expired.push(leg.id),
                _ => {}
            }
        }
        expired.into_iter().for_each(|id| self.on_target_failed(legs, attempts, now, id, Cause::NoAnswer));
    }
}

impl Legs {
    /// The legs whose phones have been notified and have not responded.
    pub(in crate::call) fn legs_awaiting_push(&self) -> impl Iterator<Item = (LegId, &PushTarget)> {
        self.callees.iter().filter_map(|leg| Some((leg.id, &*leg.push_wait()?.target)))
    }

    /// Requests the notification with a leg's first INVITE. Returns true if the INVITE must be held.
    pub(in crate::call) fn notify_phone(&mut self, now: Now, id: LegId) -> bool {
        let Some(leg) = self.leg_mut(id) else { return false };
        let Some(wait) = &mut leg.push else { return false };
        let (is_first, is_asleep, target) =
            (wait.until_ms.is_none(), wait.is_asleep, Arc::clone(&wait.target));
        let until_ms = *wait.until_ms.get_or_insert(now.steady_ms.saturating_add(target.wait_ms));
        if is_asleep {
            leg.invite.wait_until(until_ms);
        }
        if is_first {
            let request = PushRequest {
                leg: id,
                target,
                from: leg.presented_caller(),
                sip_call_id: leg.dialog.call_id.clone(),
            };
            self.emit(Effect::Push(Box::new(request)));
        }
        is_asleep
    }
}
