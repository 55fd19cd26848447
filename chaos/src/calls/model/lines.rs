//! The lines of the parties, and the actions that are possible on them at a moment.

use super::*;
use crate::calls::system::LineState::{self, Calling, Connected, Holding, Ringing};

/// A scenario ends before a voicemail message or a wait in a queue reaches its limit.
const LENGTH_MAX_MS: u64 = 240_000;

/// A leg at a party's device.
#[derive(Clone, Copy)]
pub(super) struct Line<'a> {
    pub(super) call: &'a Call,
    pub(super) leg: &'a Leg,
    pub(super) state: LineState,
}

impl Line<'_> {
    /// The party is the caller or its peer, and no transfer is in progress.
    fn is_settled(&self) -> bool {
        self.call.transfer.is_none() && self.call.parties().any(|leg| leg.id == self.leg.id)
    }

    fn is_conversation(&self) -> bool {
        self.is_settled() && self.call.peer().is_some()
    }
}

impl Call {
    pub(super) fn line<'a>(&'a self, leg: &'a Leg) -> Line<'a> {
        let state = match self.rings.iter().find(|ring| ring.leg.id == leg.id).map(|ring| ring.confirmation) {
            Some(Confirmation::Pending(_)) => Connected,
            Some(_) => Ringing,
            None if !self.is_answered => Calling,
            None if leg.holds => Holding,
            None => Connected,
        };
        Line { call: self, leg, state }
    }
}

impl Model {
    pub(super) fn lines(&self, party: Party) -> impl Iterator<Item = Line<'_>> {
        let all = self.calls.values().flat_map(|call| call.legs().map(|leg| call.line(leg)));
        all.filter(move |line| line.leg.party() == Some(party))
    }

    /// The party's line in the first of these states that has one, if it is the only one in that state.
    pub(super) fn line(&self, party: Party, states: &[LineState]) -> Option<Line<'_>> {
        let state = states.iter().find(|state| self.lines(party).any(|line| line.state == **state))?;
        let mut lines = self.lines(party).filter(|line| line.state == *state);
        lines.next().filter(|_| lines.next().is_none())
    }

    pub(in crate::calls) fn has_line(&self, party: Party, state: LineState) -> bool {
        self.lines(party).any(|line| line.state == state)
    }

    /// The user can take one more call: at most one is on hold, and none is active.
    fn is_free(&self, party: Party) -> bool {
        let is_automatic =
            self.setup.has(&Setting::Mailbox { of: party }) || self.setup.forwards_back(party).is_some();
        let mut own = self.lines(party).filter(|line| line.state != Ringing);
        let is_free =
            own.next().is_none_or(|line| line.state == Holding && line.is_settled()) && own.next().is_none();
        is_free && !is_automatic && !self.setup.is_offline(party)
    }

    /// The legs of a call and of all calls that are linked with it.
    pub(super) fn linked_legs<'a>(&'a self, call: &'a Call) -> Vec<&'a Leg> {
        let (mut legs, mut next): (Vec<&Leg>, usize) = (call.legs().collect(), 0);
        while let Some(leg) = legs.get(next) {
            if let End::Link { other, .. } = leg.end
                && legs.iter().all(|leg| leg.id != other)
            {
                legs.extend(self.call_of(other).into_iter().flat_map(Call::legs));
            }
            next += 1;
        }
        legs
    }

    /// Whether the party's call, or one that is linked with it, waits for an answer confirmation.
    pub(super) fn is_confirming(&self, party: Party) -> bool {
        let mut legs = self.lines(party).flat_map(|line| self.linked_legs(line.call));
        let rings = || self.calls.values().flat_map(|call| &call.rings);
        let pending = || rings().filter(|ring| matches!(ring.confirmation, Confirmation::Pending(_)));
        legs.any(|leg| pending().any(|ring| ring.leg.id == leg.id))
    }

    /// Whether the party would talk to itself if it joined the call.
    pub(super) fn is_in(&self, party: Party, call: &Call) -> bool {
        let legs = self.linked_legs(call);
        self.lines(party).any(|line| line.state != Ringing && legs.iter().any(|leg| leg.id == line.leg.id))
    }

    /// Where a party's DTMF ends up: at the first leg that is in no conversation, or else at the other person's.
    /// `None` if something on the way may drop it.
    pub(super) fn dtmf_receiver<'a>(&'a self, mut line: Line<'a>) -> Option<Line<'a>> {
        if self.linked_legs(line.call).iter().any(|leg| leg.holds || leg.is_held || leg.is_muted) {
            return None;
        }
        while let Some(peer) = line.call.peer_of(line.leg.id) {
            match peer.end {
                End::Link { other, via: None } => {
                    let call = self.call_of(other)?;
                    line = call.line(call.legs().find(|leg| leg.id == other)?);
                }
                _ => return Some(line.call.line(peer)),
            }
        }
        Some(line)
    }

    /// The line on which the user can send an in-call code.
    pub(super) fn code_line(&self, by: Party) -> Option<Line<'_>> {
        let can_send = by.extension().is_some() && !self.setup.has(&Setting::DtmfTones { of: by });
        let line = self.line(by, &[Connected]).filter(|line| can_send && line.is_conversation())?;
        // The other side hears the keys too, and a menu would act on them.
        self.dtmf_receiver(line).filter(|receiver| receiver.call.peer().is_some()).map(|_| line)
    }

    pub(super) fn transfer_line(&self, by: Party) -> Option<Line<'_>> {
        self.line(by, &[Connected, Holding]).filter(|line| by.extension().is_some() && line.is_conversation())
    }

    /// The held line and the consultation of an attended transfer.
    pub(super) fn transfer_lines(&self, by: Party, state: LineState) -> Option<(Line<'_>, Line<'_>)> {
        let held =
            self.line(by, &[Holding]).filter(|line| by.extension().is_some() && line.is_conversation())?;
        let second = self.line(by, &[state]).filter(|line| line.is_settled())?;
        let is_apart = self.linked_legs(second.call).iter().all(|leg| {
            leg.id == second.leg.id
                || (leg.id != held.leg.id
                    && held.call.parties().all(|own| own.party().is_none() || own.party() != leg.party()))
        });
        let is_target = match second.call.stage {
            Stage::Monitor { .. } | Stage::Parked { .. } => false,
            Stage::Extension(_) | Stage::Outside(_) => state == Calling,
            _ => true,
        };
        (is_apart && is_target).then_some((held, second))
    }

    /// The calls that ring at an extension for which `is_meant` holds.
    pub(super) fn ringing_calls(&self, by: Party, is_meant: impl Fn(Number) -> bool) -> Option<Vec<Id>> {
        let tenant = tenant_of(by.extension()?);
        let rings = |call: &&Call| {
            let legs =
                call.rings.iter().filter(|ring| !matches!(ring.confirmation, Confirmation::Pending(_)));
            legs.flat_map(|ring| ring.leg.extension().into_iter().chain(ring.leg.stands_for.clone()))
                .any(&is_meant)
        };
        let calls: Vec<&Call> =
            self.calls.values().filter(|call| call.tenant == tenant).filter(rings).collect();
        let may_take = |call: &&Call| !self.is_in(by, call) && call.caller.end != End::Nobody;
        (!calls.is_empty() && calls.iter().all(may_take)).then(|| calls.iter().map(|call| call.id).collect())
    }

    /// The extension's only line, if it is in a conversation.
    pub(super) fn conversation_of(&self, extension: Number) -> Option<Line<'_>> {
        let mut lines = Party::phones_of(extension)
            .flat_map(|phone| self.lines(phone))
            .filter(|line| line.state != Ringing);
        lines.next().filter(|line| line.is_conversation() && lines.next().is_none())
    }

    /// The call in which the agent on this leg talks, unless a transfer is in progress.
    pub(super) fn monitored_conversation(&self, leg: Id) -> Option<&Call> {
        self.call_of(leg).filter(|call| call.peer().is_some())
    }

    pub(super) fn controlled_line(&self, party: Party) -> Option<Line<'_>> {
        self.line(party, &[Connected, Holding]).filter(|line| line.is_settled() && line.call.rings.is_empty())
    }

    /// Whether a user or a program can do this now, and the manual says what follows.
    pub(in crate::calls) fn allows(&self, action: &Action) -> bool {
        let knows = |tenant: Tenant, to: Target| match to {
            Target::Internal(number) | Target::Voicemail(number) => tenant_of(number) == tenant,
            Target::Did(_) => true,
            Target::Outside(of) => !self.setup.has(&Setting::Blocked { of }),
            Target::Slot | Target::Anonymous | Target::Withheld(_) => false,
        };
        let can_dial = |by: Party, to: Target| match by.extension() {
            Some(own) => knows(tenant_of(own), to),
            None => matches!(to, Target::Did(_)),
        };
        let ringing = |by| self.lines(by).filter(|line| line.state == Ringing).collect::<Vec<Line<'_>>>();
        let controlled = action.controlled().and_then(|party| self.controlled_line(party));
        match *action {
            _ if self.disturbs_office_feature(action) => false,
            Action::Dial { by, to } => self.is_free(by) && can_dial(by, to),
            Action::ToggleGroups { by }
            | Action::DialReception { by, .. }
            | Action::DialByName { by, .. }
            | Action::MailboxLogin { by, .. }
            | Action::DialWithheld { by, .. }
            | Action::Toggle { by, .. }
            | Action::SetForward { by, .. }
            | Action::ClearForward { by, .. }
            | Action::Handover { by }
            | Action::ReturnCall { by, .. } => self.is_free(by) && self.offers(by, action),
            Action::Answer { by } => {
                self.has_line(by, Ringing)
                    && self.is_free(by)
                    && ringing(by).iter().all(|line| !self.is_in(by, line.call))
            }
            Action::Reject { by } => self.has_line(by, Ringing),
            Action::Redirect { by, to } => {
                let has_caller = ringing(by).iter().all(|line| line.call.caller.end != End::Nobody);
                self.has_line(by, Ringing) && by.extension().is_some() && can_dial(by, to) && has_caller
            }
            Action::HangUp { by } => self.line(by, &[Connected, Calling, Holding]).is_some(),
            Action::Hold { by } => {
                let is_person = !self.setup.has(&Setting::Mailbox { of: by });
                is_person
                    && !self.has_line(by, Holding)
                    && self.line(by, &[Connected]).is_some_and(|line| line.is_settled())
            }
            Action::Resume { by } => self.is_free(by) && self.has_line(by, Holding),
            Action::BlindTransfer { by, to } => self.transfer_line(by).is_some() && can_dial(by, to),
            Action::DtmfTransfer { by, to } => {
                self.code_line(by).is_some() && can_dial(by, to) && !matches!(to, Target::Voicemail(_))
            }
            Action::Park { by } => self.transfer_line(by).is_some(),
            Action::AttendedTransfer { by } => self.transfer_lines(by, Connected).is_some(),
            Action::SemiAttendedTransfer { by } => self.transfer_lines(by, Calling).is_some(),
            Action::Retrieve { by } => by.extension().is_some_and(|own| {
                let consults = || self.line(by, &[Holding]).is_some_and(|line| line.is_conversation());
                self.is_free(by)
                    && self.parked_call(tenant_of(own)).map_or_else(consults, |call| !self.is_in(by, call))
            }),
            Action::PickUp { by, of } => {
                self.is_free(by) && self.ringing_calls(by, |number| number == of).is_some()
            }
            Action::GroupPickUp { by } => {
                self.is_free(by) && self.ringing_calls(by, |number| Some(number) != by.extension()).is_some()
            }
            Action::Pull { by } => {
                let line = by.extension().and_then(|own| self.conversation_of(own));
                self.is_free(by) && line.is_some_and(|line| line.leg.party() != Some(by))
            }
            Action::ToggleRecording { by } => self.code_line(by).is_some(),
            Action::Monitor { by, of } => {
                let is_watched = self.conversation_of(of).is_some_and(|line| !self.is_in(by, line.call));
                by == Party::Phone(supervisor_of(tenant_of(of)))
                    && self.is_free(by)
                    && is_watched
                    && !self.has_line(by, Holding)
            }
            Action::Press { by, key } => self.key_receiver(by).is_some_and(|line| match line.call.stage {
                Stage::Menu(_) => key == 1,
                Stage::Monitor { leg, .. } => {
                    (1..=3).contains(&key) || (key == 4 && self.monitored_conversation(leg).is_some())
                }
                _ => (1..=2).contains(&key) && line.call.rings.iter().any(|ring| ring.leg.id == line.leg.id),
            }),
            Action::DirectDial { by, of } => self.key_receiver(by).is_some_and(|line| {
                matches!(line.call.stage, Stage::Menu(_)) && line.call.tenant == tenant_of(of)
            }),
            Action::ApiOriginate { from, to } => {
                let is_ready = |phone| {
                    self.lines(phone).next().is_none()
                        && self.setup.redirect(phone).is_none()
                        && self.is_free(phone)
                };
                let is_ready =
                    Party::phones_of(from).all(is_ready) && !self.setup.has(&Setting::Dnd { of: from });
                is_ready
                    && !self.is_full(tenant_of(from))
                    && knows(tenant_of(from), to)
                    && !matches!(to, Target::Voicemail(_))
            }
            Action::ApiHold { .. } => controlled.is_some_and(|line| !line.leg.is_held),
            Action::ApiResume { .. } => controlled.is_some_and(|line| line.leg.is_held),
            Action::ApiMute { .. } => controlled.is_some_and(|line| !line.leg.is_muted),
            Action::ApiUnmute { .. } => controlled.is_some_and(|line| line.leg.is_muted),
            Action::ApiTransfer { to, .. } => controlled.is_some_and(|line| {
                knows(line.call.tenant, to)
                    && !matches!(line.call.stage, Stage::Monitor { .. } | Stage::FreeSlot)
            }),
            Action::ApiRecord { .. } | Action::ApiPauseRecording { .. } => {
                controlled.is_some_and(|line| line.is_conversation())
            }
            Action::ApiHangUp { .. } => controlled.is_some(),
            Action::Wait { seconds } => self.now_ms + u64::from(seconds) * 1_000 < LENGTH_MAX_MS,
        }
    }

    /// Tones reach only a party's own call, because Tandem does not promise to detect them in a conversation.
    pub(super) fn key_receiver(&self, by: Party) -> Option<Line<'_>> {
        let line = self.line(by, &[Connected]).filter(|_| !self.setup.has(&Setting::Mailbox { of: by }))?;
        let receiver = self.dtmf_receiver(line)?;
        // A supervisor's tones are part of the audio that the parties hear.
        let is_heard =
            matches!(line.call.stage, Stage::Monitor { mode: Mode::Barge, .. }) && self.awaits_confirmation();
        ((receiver.leg.id == line.leg.id && !is_heard) || !self.setup.has(&Setting::DtmfTones { of: by }))
            .then_some(receiver)
    }

    fn awaits_confirmation(&self) -> bool {
        self.calls
            .values()
            .flat_map(|call| &call.rings)
            .any(|ring| matches!(ring.confirmation, Confirmation::Pending(_)))
    }
}
