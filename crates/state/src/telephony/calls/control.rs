//! The replicated results of call control and fixed-mobile handover. A call's owner stores them with each leg, so they
//! survive a takeover. The events follow from the differences between a leg's records.

use serde::Serialize;
use tandem_callflow::reason;
use tandem_encoding::Record;

use super::lifecycle::call_info;
use super::{Call, Cause, DIVERSIONS_MAX, LegRecord};
use crate::apply::ApplyStep;
use crate::bounds::{PARTY_NUMBER_MAX, URI_MAX, check_len, invalid};
use crate::calls::Calls;
use crate::event::{CallInfo, EventKind};
use crate::outcome::Refusal;

/// The effects of call control on one leg.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct LegControl {
    /// Tandem holds the party, who hears music.
    #[n(1)]
    pub is_on_hold: bool,
    /// The party is not heard.
    #[n(2)]
    pub is_muted: bool,
    /// The prompt that the party hears in place of the call.
    #[n(3)]
    pub playback: Option<Playback>,
    /// The number of the mobile, if a handover has moved the leg's extension there.
    #[n(4)]
    pub mobile: String,
    /// The leg rings for a handover, and is not bridged yet.
    #[n(5)]
    pub is_handover_target: bool,
    /// The leg has replaced another one of the same extension, whose peer has kept its own codec.
    #[n(6)]
    pub is_handed_over: bool,
    /// The party's last transfer or handover.
    #[n(7)]
    pub last_move: Option<PartyMove>,
    /// The extensions that have forwarded their call to this leg, and count as on a call while it is up.
    #[n(8, since = 5)]
    pub forwarders: Vec<String>,
    /// The name prefix and the distinctive ring with which the tenant's phones present this party.
    #[n(110, since = 5)]
    pub label: Option<Box<super::CallLabel>>,
}

/// A prompt that is played to a party.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Playback {
    #[n(1)]
    pub prompt: String,
    #[n(2)]
    pub repeats: bool,
}

/// A transfer through the API, or a handover.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PartyMove {
    /// Counts the party's moves from 1.
    #[n(1)]
    pub count: u32,
    #[n(2)]
    pub kind: MoveKind,
    /// The transfer target, the mobile's number, or the extension whose phones ring.
    #[n(3)]
    pub to: String,
    #[n(4)]
    pub outcome: MoveOutcome,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum MoveKind {
    #[n(1)]
    Transfer,
    #[n(2)]
    Handover,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum MoveOutcome {
    /// The target rings.
    #[n(1)]
    Pending,
    #[n(2)]
    Done,
    /// The party has stayed where it was.
    #[n(3)]
    Failed(#[n(1)] Cause),
}

/// A change that call control made to one party of a call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ControlEvent {
    #[n(1)]
    pub call: CallInfo,
    /// The party's number.
    #[n(2)]
    pub party: String,
    #[n(3)]
    pub kind: ControlEventKind,
}

/// The type of a [`ControlEvent`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ControlEventKind {
    /// `call.muted` or `call.unmuted`
    #[n(1)]
    Muted(#[n(1)] bool),
    /// `call.playback_started` or `call.playback_ended`
    #[n(2)]
    Playing(#[n(1)] bool),
    /// `call.transfer_started`, `call.handed_over` and the other events of a move
    #[n(3)]
    Move(#[n(1)] PartyMove),
}

impl ControlEventKind {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            ControlEventKind::Muted(true) => "call.muted",
            ControlEventKind::Muted(false) => "call.unmuted",
            ControlEventKind::Playing(true) => "call.playback_started",
            ControlEventKind::Playing(false) => "call.playback_ended",
            ControlEventKind::Move(moved) => match (moved.kind, moved.outcome) {
                (MoveKind::Transfer, MoveOutcome::Pending) => "call.transfer_started",
                (MoveKind::Transfer, MoveOutcome::Done) => "call.transferred",
                (MoveKind::Transfer, MoveOutcome::Failed(_)) => "call.transfer_failed",
                (MoveKind::Handover, MoveOutcome::Pending) => "call.handover_started",
                (MoveKind::Handover, MoveOutcome::Done) => "call.handed_over",
                (MoveKind::Handover, MoveOutcome::Failed(_)) => "call.handover_failed",
            },
        }
    }
}

impl LegControl {
    pub fn is_mobile(&self) -> bool {
        !self.mobile.is_empty()
    }

    /// The number of transfers and handovers so far.
    pub fn moves(&self) -> u32 {
        self.last_move.as_ref().map_or(0, |moved| moved.count)
    }

    pub(crate) fn check(&self) -> Result<(), Refusal> {
        check_len("leg.control.mobile", &self.mobile, PARTY_NUMBER_MAX)?;
        if self.forwarders.len() > DIVERSIONS_MAX {
            return Err(invalid(
                "leg.control.forwarders",
                reason!(BadList, "are more than {DIVERSIONS_MAX}"),
            ));
        }
        self.forwarders
            .iter()
            .try_for_each(|one| check_len("leg.control.forwarders", one, PARTY_NUMBER_MAX))?;
        self.label.iter().try_for_each(|label| label.check())?;
        self.playback.iter().try_for_each(|one| check_len("leg.control.playback", &one.prompt, URI_MAX))?;
        self.last_move.iter().try_for_each(|one| check_len("leg.control.last_move", &one.to, URI_MAX))
    }

    fn changes_since(&self, former: &LegControl) -> impl Iterator<Item = ControlEventKind> + use<> {
        let has_new_playback = self.playback != former.playback;
        let changes = [
            (self.is_muted != former.is_muted).then_some(ControlEventKind::Muted(self.is_muted)),
            (has_new_playback && former.playback.is_some()).then_some(ControlEventKind::Playing(false)),
            (has_new_playback && self.playback.is_some()).then_some(ControlEventKind::Playing(true)),
            self.last_move.clone().filter(|_| self.last_move != former.last_move).map(ControlEventKind::Move),
        ];
        changes.into_iter().flatten()
    }
}

impl LegRecord {
    /// The leg's control, or the default if nothing has changed it.
    pub fn control(&self) -> LegControl {
        self.control.as_deref().cloned().unwrap_or_default()
    }

    /// The number of the mobile at which the leg's extension talks.
    pub fn mobile(&self) -> Option<&str> {
        self.control.as_deref().filter(|control| control.is_mobile()).map(|control| control.mobile.as_str())
    }

    /// See [`LegControl::forwarders`].
    pub fn forwarders(&self) -> &[String] {
        self.control.as_deref().map(|control| control.forwarders.as_slice()).unwrap_or_default()
    }

    /// Whether the leg is this party's, or stands for it.
    pub fn stands_for(&self, number: &str) -> bool {
        self.party.number == number || self.forwarders().iter().any(|forwarder| forwarder == number)
    }

    /// Whether the party is one of the tenant's own: at a phone, or at the mobile that took a handover.
    pub fn is_own_party(&self) -> bool {
        self.trunk.is_empty() || self.mobile().is_some()
    }
}

impl Calls {
    /// Emits the events for changed legs, and keeps the recording going across a handover. The leg table still has the
    /// former records.
    pub(crate) fn follow_leg_controls(&self, step: &mut ApplyStep<'_>, call: &mut Call, legs: &[LegRecord]) {
        for leg in legs {
            let former = self.replaced_leg(call, leg).or_else(|| self.legs.get(&leg.id));
            if leg.control.is_none() && former.is_none_or(|former| former.control.is_none()) {
                continue;
            }
            if let Some((status, former)) = call.recording.as_mut().zip(former)
                && status.legs.remove(&former.id)
            {
                status.legs.insert(leg.id);
            }
            for kind in leg.control().changes_since(&former.map(LegRecord::control).unwrap_or_default()) {
                let event = ControlEvent { call: call_info(call), party: leg.party.number.clone(), kind };
                step.event(Some(call.tenant), EventKind::Control(Box::new(event)));
            }
        }
    }

    /// The leg whose place in the bridge `leg` takes by a handover.
    fn replaced_leg(&self, call: &Call, leg: &LegRecord) -> Option<&LegRecord> {
        leg.control.as_ref().filter(|control| control.is_handed_over)?;
        let before = self.active.get(&call.id).filter(|before| !before.bridge.contains_key(&leg.id))?;
        let left = before.bridge.keys().filter(|id| !call.bridge.contains_key(id));
        left.filter_map(|id| self.legs.get(id)).find(|former| former.party.number == leg.party.number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(former: &LegControl, now: &LegControl) -> Vec<&'static str> {
        now.changes_since(former).map(|kind| kind.name()).collect()
    }

    #[test]
    fn each_change_of_a_leg_is_one_event() {
        let playing = |prompt: &str| LegControl {
            playback: Some(Playback { prompt: prompt.into(), repeats: false }),
            ..LegControl::default()
        };
        let (plain, muted) = (LegControl::default(), LegControl { is_muted: true, ..playing("one") });
        assert_eq!(names(&plain, &muted), ["call.muted", "call.playback_started"]);
        assert!(names(&muted, &muted).is_empty());
        assert_eq!(
            names(&muted, &playing("two")),
            ["call.unmuted", "call.playback_ended", "call.playback_started"]
        );
    }

    #[test]
    fn a_second_failure_with_the_same_cause_is_reported_too() {
        let failed = |count| {
            let (kind, outcome) = (MoveKind::Handover, MoveOutcome::Failed(Cause::Busy));
            let last_move = Some(PartyMove { count, kind, to: "+447700900101".into(), outcome });
            LegControl { last_move, ..LegControl::default() }
        };
        assert_eq!(names(&failed(1), &failed(2)), ["call.handover_failed"]);
    }
}
