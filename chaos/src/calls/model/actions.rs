//! The effects of the actions.

use super::time::PARKED_S;
use super::*;
use crate::calls::system::LineState::{Calling, Connected, Holding, Ringing};

impl Model {
    /// The leg on which the action works.
    fn subject(&mut self, action: &Action) -> Option<Id> {
        let party = action.user().or(action.controlled())?;
        let line = match *action {
            Action::Answer { .. } | Action::Reject { .. } | Action::Redirect { .. } => {
                let ringing = self.lines(party).filter(|line| line.state == Ringing).map(|line| line.leg.id);
                return self.one_of(&ringing.collect::<Vec<Id>>());
            }
            Action::PickUp { of, .. } => {
                return self.caller_among(self.ringing_calls(party, |number| number == of)?);
            }
            Action::GroupPickUp { .. } => {
                return self
                    .caller_among(self.ringing_calls(party, |number| Some(number) != party.extension())?);
            }
            Action::Retrieve { .. } => {
                return Some(self.parked_call(tenant_of(party.extension()?))?.caller.id);
            }
            Action::Dial { .. } | Action::Monitor { .. } => None,
            Action::Pull { .. } => self.conversation_of(party.extension()?),
            Action::Press { .. } | Action::DirectDial { .. } => self.key_receiver(party),
            Action::HangUp { .. } => self.line(party, &[Connected, Calling, Holding]),
            Action::Resume { .. } | Action::AttendedTransfer { .. } | Action::SemiAttendedTransfer { .. } => {
                self.line(party, &[Holding])
            }
            _ => self.line(party, &[Connected, Holding]),
        };
        line.map(|line| line.leg.id)
    }

    fn caller_among(&mut self, calls: Vec<Id>) -> Option<Id> {
        let id = self.one_of(&calls)?;
        Some(self.calls.get(&id)?.caller.id)
    }

    /// Carries out an action that the model [allows](Model::allows).
    pub(super) fn act(&mut self, action: &Action) {
        if action.is_office_feature() {
            return self.begin_office_call(action);
        }
        match self.subject(action) {
            Some(leg) => self.change_at(leg, |model, call| {
                call.features.add(action.keyword());
                model.act_on(call, leg, action);
            }),
            None => self.begin_call(action),
        }
    }

    fn begin_call(&mut self, action: &Action) {
        let (caller, number) = match *action {
            Action::Dial { by, to: Target::Did(did) } => (self.leg_of(by), by.extension().unwrap_or(did)),
            Action::Dial { by, .. } | Action::Retrieve { by } | Action::Monitor { by, .. } => {
                (self.leg_of(by), by.extension().unwrap_or_default())
            }
            Action::ApiOriginate { from, .. } => (self.new_leg(End::Nobody, Vec::new()), from),
            _ => return self.calls.values_mut().for_each(|call| call.features.add(action.keyword())),
        };
        let mut call = self.new_call(tenant_of(number), caller);
        call.features.add(action.keyword());
        if matches!(action, Action::Dial { to: Target::Outside(_), .. }) {
            call.features.add_any(&self.setup, &[Setting::AccountCodes { tenant: call.tenant }]);
        }
        if matches!(*action, Action::Dial { by, .. } if self.setup.has(&Setting::Blocked { of: by })) {
            call.features.add("blocked");
            self.end(&mut call, Failure::Unreachable);
        } else if self.admit(&mut call) {
            match *action {
                Action::Dial { to, .. } => self.dial(&mut call, to),
                Action::ApiOriginate { from, to } => self.originate(&mut call, from, to),
                Action::Monitor { of, .. } => {
                    let leg = self.conversation_of(of).map(|line| line.leg.id).unwrap_or_default();
                    self.change_at(leg, |_, call| call.features.add("monitor"));
                    (call.is_answered, call.stage) =
                        (true, Stage::Monitor { leg, agent: of, mode: Mode::Listen });
                }
                _ => {
                    (call.is_answered, call.stage, call.timer) =
                        (true, Stage::FreeSlot, Some(self.timer(PARKED_S)))
                }
            }
        }
        self.put(call);
    }

    fn act_on(&mut self, call: &mut Call, leg: Id, action: &Action) {
        match *action {
            Action::Answer { .. } => self.on_answer(call, leg),
            Action::Reject { .. } | Action::HangUp { .. } => self.on_leave(call, leg, Failure::Busy),
            Action::Redirect { to, .. } => self.on_redirect(call, leg, to),
            Action::Hold { .. } => call.party_mut(leg).holds = true,
            Action::Resume { .. } => call.party_mut(leg).holds = false,
            Action::BlindTransfer { to, .. } | Action::DtmfTransfer { to, .. } => {
                self.transfer_peer(call, leg, to)
            }
            Action::Park { .. } => self.transfer_peer(call, leg, Target::Slot),
            Action::AttendedTransfer { by } | Action::SemiAttendedTransfer { by } => self.join(call, leg, by),
            Action::Retrieve { by } | Action::PickUp { by, .. } | Action::GroupPickUp { by } => {
                let agent = call.rings.iter().find_map(|ring| ring.leg.agent).and(by.extension());
                let peer = Leg { agent, ..self.leg_of(by) };
                self.connect(call, peer);
            }
            Action::Pull { by } => {
                let own = call.party_mut(leg);
                (own.end, own.holds) = (End::Party(by), false);
            }
            Action::ToggleRecording { .. } => {
                let is_on = self.is_recorded(call);
                call.request_recording(!is_on);
            }
            Action::ApiRecord { .. } => call.request_recording(true),
            Action::ApiPauseRecording { .. } => call.request_recording(false),
            Action::Press { key, .. } => self.on_key(call, leg, key),
            Action::DirectDial { of, .. } => {
                call.choose_in_menu();
                self.dial(call, Target::Internal(of));
            }
            Action::ApiHold { .. } => call.party_mut(leg).is_held = true,
            Action::ApiResume { .. } => {
                call.party_mut(leg).is_held = false;
                self.prolong(call);
            }
            Action::ApiMute { .. } => call.party_mut(leg).is_muted = true,
            Action::ApiUnmute { .. } => call.party_mut(leg).is_muted = false,
            Action::ApiTransfer { to, .. } => {
                call.continue_with(leg);
                self.transfer(call, leg, to)
            }
            Action::ApiHangUp { .. } => self.end(call, Failure::Unreachable),
            Action::Dial { .. }
            | Action::Monitor { .. }
            | Action::ToggleGroups { .. }
            | Action::DialReception { .. }
            | Action::DialByName { .. }
            | Action::MailboxLogin { .. }
            | Action::DialWithheld { .. }
            | Action::ReturnCall { .. }
            | Action::Toggle { .. }
            | Action::SetForward { .. }
            | Action::ClearForward { .. }
            | Action::Handover { .. }
            | Action::ApiOriginate { .. }
            | Action::Wait { .. } => {}
        }
    }

    fn transfer_peer(&mut self, call: &mut Call, transferor: Id, to: Target) {
        if let Some(transferee) = call.peer_of(transferor).map(|peer| peer.id) {
            call.continue_with(transferor);
            self.transfer(call, transferee, to);
        }
    }

    /// Makes the transferee the caller. The other party, or the call flow, stays until the target answers.
    fn begin_transfer(&mut self, call: &mut Call, transferee: Id) {
        call.turn_to(transferee);
        (call.round, call.via) = (groups::Round::default(), None);
        let (leg, origin) = match std::mem::replace(&mut call.stage, Stage::Over) {
            Stage::Talking(peer) => (Some(peer), None),
            step => (None, Some(Box::new((step, call.history.diversions())))),
        };
        let recalls = leg.as_ref().and_then(Leg::extension);
        // The forwards of a group's member are known only to the leg that they have led to.
        let forwarders = leg.iter().chain([&call.caller]).flat_map(|leg| &leg.forwarders);
        call.history.0.extend(forwarders.copied().map(history::Hop::Forward));
        let payer = recalls.or(call.caller.extension().filter(|_| leg.is_some()));
        call.payer = payer.map_or(Payer::Tenant, Payer::Transferor);
        (call.history, call.redirector, call.caller.is_held) =
            (call.history.after_transfer(recalls), None, false);
        call.transfer = Some(Transfer { leg, recalls, origin, is_semi_attended: false });
        let mut transferee = call.caller.clone();
        self.follow_transferor(call, &mut transferee);
        call.caller = transferee;
    }

    fn transfer(&mut self, call: &mut Call, transferee: Id, to: Target) {
        self.begin_transfer(call, transferee);
        self.dial(call, to);
    }

    /// An attended or semi-attended transfer. One call remains.
    fn join(&mut self, call: &mut Call, transferor: Id, by: Party) {
        let second = self.line(by, &[Connected, Calling]).map(|line| (line.call.id, line.leg.id));
        let transferee = call.peer_of(transferor).map(|peer| peer.id);
        let (Some((id, own)), Some(transferee)) = (second, transferee) else { return };
        let Some(mut second) = self.calls.remove(&id) else { return };
        call.continue_with(transferor);
        self.begin_transfer(call, transferee);
        second.continue_with(own);
        second.turn_to(own);
        self.release(&second.caller, Failure::Unreachable);
        call.features.merge(second.features);
        let (own, other) = (&mut call.recording, second.recording);
        own.is_by_rule |= other.is_by_rule;
        // A pause wins.
        own.requested = own.requested.into_iter().chain(other.requested).min();
        match second.stage.clone() {
            Stage::Talking(target) if self.may_lose_replacement(&target) => {
                self.release(&target, Failure::Unreachable);
                self.drop_transferor(call);
                self.ring_again(call, &target);
            }
            Stage::Talking(mut target) => {
                target.is_held = false;
                if self.is_replaced(&target) {
                    target.stands_for.clear();
                    target.home.take_if(|home| *home == second.home);
                }
                self.connect(call, target);
            }
            Stage::FreeSlot => self.dial(call, Target::Slot),
            // "An attended transfer to a call flow or a queue starts the step that the transferor had reached."
            step if second.is_answered => {
                self.stop_ringing(&mut second);
                self.complete_transfer(call);
                self.resume_step(call, step);
            }
            // "The target keeps ringing."
            stage => {
                let timer = second.timer;
                call.continue_in(Some(second.home));
                (call.stage, call.rings, call.timer, call.failure) =
                    (stage, second.rings, timer, second.failure);
                (call.history, call.payer, call.redirector) =
                    (second.history, second.payer, second.redirector);
                (call.restart, call.round) = (second.restart, second.round);
                call.history.0.splice(..0, by.extension().map(history::Hop::Transfer));
                call.transfer.iter_mut().for_each(|transfer| transfer.is_semi_attended = true);
            }
        }
    }

    /// A phone answers an INVITE with `Replaces` at once, and ends the replaced dialog. If the node dies before that
    /// answer is committed, no node has it, and the phone rings again as after any other lost answer.
    fn may_lose_replacement(&mut self, target: &Leg) -> bool {
        self.notes.has_kill && self.is_replaced(target) && self.may()
    }

    /// A successor rings the extension. If only the phone's flow is lost, the call's owner rings that phone.
    fn ring_again(&mut self, call: &mut Call, lost: &Leg) {
        lost.extension().into_iter().for_each(|number| self.dial(call, Target::Internal(number)));
        if call.rings.len() > 1 && self.may() {
            call.rings.retain(|ring| ring.leg.party() == lost.party());
        }
    }

    /// Whether an attended transfer gives this party a new leg.
    fn is_replaced(&self, target: &Leg) -> bool {
        let replaces = |of: Party| of.extension().is_some() && !self.setup.has(&Setting::NoReplaces { of });
        let is_monitored = |call: &Call| matches!(call.stage, Stage::Monitor { leg, .. } if leg == target.id);
        let keeps_leg = target.is_muted || target.agent.is_some() || self.calls.values().any(is_monitored);
        target.party().is_some_and(replaces) && !keeps_leg
    }

    fn on_key(&mut self, call: &mut Call, leg: Id, key: u16) {
        match &mut call.stage {
            &mut Stage::Menu(menu) => {
                if self
                    .setup
                    .0
                    .iter()
                    .any(|setting| matches!(setting, Setting::MenuKey { menu: own, .. } if *own == menu))
                {
                    call.features.add("menu-key");
                }
                call.choose_in_menu();
                self.dial(call, self.setup.menu_key(menu));
            }
            &mut Stage::Monitor { leg: own, agent, .. } if key == 4 => {
                let Some(monitored) = self.call_of(own).map(|call| call.id) else { return };
                let mut parties = self
                    .calls
                    .get(&monitored)
                    .into_iter()
                    .flat_map(Call::parties)
                    .cloned()
                    .collect::<Vec<Leg>>();
                parties.retain(|leg| leg.extension() != Some(agent));
                let lost = parties.first().filter(|other| self.may_lose_replacement(other));
                if let Some(lost) = lost {
                    self.change(monitored, |model, former| {
                        call.recording = former.recording;
                        model.end(former, Failure::Unreachable);
                    });
                    return self.ring_again(call, lost);
                }
                let (supervisor, features) = (call.caller.clone(), call.features);
                call.stage = Stage::Over;
                self.change(monitored, |model, call| {
                    call.features.merge(features);
                    model.take_over(call, agent, supervisor);
                });
            }
            Stage::Monitor { mode, .. } => {
                *mode = match key {
                    2 => Mode::Whisper,
                    3 => Mode::Barge,
                    _ => Mode::Listen,
                };
            }
            _ if key == 1 => self.accept(call, leg),
            _ => self.dismiss(call, leg, Failure::Declined),
        }
    }

    /// The supervisor replaces the agent.
    fn take_over(&mut self, call: &mut Call, agent: Number, supervisor: Leg) {
        let agents = call.parties().find(|leg| leg.extension() == Some(agent)).map(|leg| leg.id);
        if let Some(other) = agents.and_then(|leg| call.peer_of(leg)).map(|leg| leg.id) {
            self.begin_transfer(call, other);
            self.connect(call, supervisor);
        }
    }
}

impl Call {
    /// A caller who presses a key is in no loop.
    fn choose_in_menu(&mut self) {
        self.payer = Payer::Tenant;
        self.round.overflowed.clear();
        self.history.0.retain(|hop| !matches!(hop, history::Hop::Did(did) if tenant_of(*did) != self.tenant));
    }

    fn request_recording(&mut self, is_on: bool) {
        (self.recording.is_on, self.recording.requested) = (is_on, Some(is_on));
    }
}
