//! The replicated effects of call control and of handovers on a leg's party.

use tandem_state::Party;
use tandem_state::calls::{CallLabel, ControlAction, LegControl, MoveKind, MoveOutcome, PartyMove};

/// Reads as the [`LegControl`] of the records. Moves are counted without gaps, and each has one outcome. A party keeps
/// its hold and its mute when it changes its phone.
#[derive(Debug, Clone)]
pub(in crate::call) struct PartyControl {
    state: LegControl,
    /// The extension whose mobile rings on this leg. A successor rings again, so it is not replicated.
    owner: Option<Box<Party>>,
}

impl std::ops::Deref for PartyControl {
    type Target = LegControl;

    fn deref(&self) -> &LegControl {
        &self.state
    }
}

impl PartyControl {
    pub(super) fn new(record: Option<Box<LegControl>>) -> PartyControl {
        PartyControl { state: record.map(|state| *state).unwrap_or_default(), owner: None }
    }

    pub(in crate::call) fn record(&self) -> Option<Box<LegControl>> {
        (self.state != LegControl::default()).then(|| Box::new(self.state.clone()))
    }

    /// Carries out an order that changes only the media plan.
    pub(in crate::call) fn apply(&mut self, action: &ControlAction) {
        match action {
            ControlAction::Hold(on) => self.state.is_on_hold = *on,
            ControlAction::Mute(on) => self.state.is_muted = *on,
            ControlAction::Play(playback) => self.state.playback.clone_from(playback),
            _ => {}
        }
    }

    /// The party's peer has left, and cannot end a hold or a playback any more.
    pub(in crate::call) fn on_peer_left(&mut self) {
        (self.state.is_on_hold, self.state.playback) = (false, None);
    }

    /// Takes the label with which the party arrives, unless it has one.
    pub(in crate::call) fn arrive_with(&mut self, label: Option<Box<CallLabel>>) {
        self.state.label = self.state.label.take().or(label);
    }

    /// Notes that the party has reached a number, group or queue with that label.
    pub(in crate::call) fn follow_label(&mut self, later: &CallLabel) {
        self.state.label.get_or_insert_default().follow(later);
    }

    /// The leg rings for these extensions, which have forwarded their call.
    pub(in crate::call) fn ring_for(&mut self, forwarders: Vec<String>) {
        self.state.forwarders.extend(forwarders);
    }

    pub(in crate::call) fn ring_as_mobile_of(&mut self, owner: Option<Party>) {
        self.owner = owner.map(Box::new);
    }

    pub(in crate::call) fn rings_as_mobile_of(&self, extension: &str) -> bool {
        self.owner.as_ref().is_some_and(|owner| owner.number == extension)
    }

    /// The mobile with this number has taken the call. Returns the extension that it is from now on, if any.
    pub(in crate::call) fn answer_as_mobile(&mut self, number: &str) -> Option<Party> {
        let owner = *self.owner.take()?;
        self.state.forwarders.retain(|forwarder| *forwarder != owner.number);
        number.clone_into(&mut self.state.mobile);
        Some(owner)
    }

    pub(in crate::call) fn ring_for_handover(&mut self) {
        self.state.is_handover_target = true;
    }

    /// Notes that a transfer or handover of the party begins.
    pub(in crate::call) fn begin_move(&mut self, kind: MoveKind, to: &str) {
        let count = self.moves().saturating_add(1);
        self.state.last_move = Some(PartyMove { count, kind, to: to.into(), outcome: MoveOutcome::Pending });
    }

    /// Notes the outcome of the party's pending move of this kind, if it has one.
    pub(in crate::call) fn settle_move(&mut self, kind: MoveKind, outcome: MoveOutcome) {
        let is_pending = |moved: &&mut PartyMove| moved.kind == kind && moved.outcome == MoveOutcome::Pending;
        self.state.last_move.iter_mut().filter(is_pending).for_each(|moved| moved.outcome = outcome);
    }

    /// The handover's target takes the place of `former`. `mobile` is empty for one of the extension's phones.
    pub(in crate::call) fn complete_handover(&mut self, former: PartyControl, mobile: String) {
        self.state = LegControl { mobile, is_handed_over: true, ..former.state };
        self.settle_move(MoveKind::Handover, MoveOutcome::Done);
    }

    /// A phone of `extension` has pulled the call from `former`. From a mobile, that counts as a handover.
    pub(in crate::call) fn pull_from(&mut self, former: PartyControl, extension: &str) {
        *self = former;
        if self.leave_mobile().is_none() {
            return self.state.last_move = None;
        }
        self.begin_move(MoveKind::Handover, extension);
        self.settle_move(MoveKind::Handover, MoveOutcome::Done);
    }

    /// Returns the mobile's number, once.
    pub(in crate::call) fn leave_mobile(&mut self) -> Option<String> {
        self.is_mobile().then(|| std::mem::take(&mut self.state.mobile))
    }
}
