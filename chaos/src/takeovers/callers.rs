//! Creates calls between phones, and delivers messages to the phones.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, NodeId, State};
use tandem_switching::call::Input;

use super::phone::{Dialog, Phone, Sent, Stage};
use super::work::{CallEvent, NodeEvent, Sim};

/// The most phones in a run. A phone's index is the last octet of its address.
pub(super) const PHONES_MAX: usize = 200;

impl Sim {
    pub(super) fn dial(&mut self) {
        if self.faults_have_stopped() || self.work.phones.len() + 2 > PHONES_MAX {
            return;
        }
        self.happens(300, 3_000, CallEvent::Dial);
        let now_ms = self.scheduler.now_ms();
        let serves = |id: &NodeId| {
            self.work.processes.get(id).is_some_and(|process| process.is_serving && !process.draining)
        };
        let available: Vec<NodeId> = self
            .nodes
            .values()
            .filter(|node| node.is_reachable(now_ms))
            .map(|node| node.id)
            .filter(serves)
            .collect();
        let (Some(home), Some(other)) =
            (self.random.pick(&available).copied(), self.random.pick(&available).copied())
        else {
            return;
        };
        let (caller, nth) =
            (self.work.phones.len(), u8::try_from(self.work.phones.len()).unwrap_or(u8::MAX) + 1);
        for (nth, home, is_caller) in [(nth, home, true), (nth + 1, other, false)] {
            let talk_ms = self.random.between(1_000, 20_000);
            self.work.phones.push(Phone::new(nth, home, is_caller, talk_ms));
        }
        for phone in [caller, caller + 1] {
            self.phone(phone, |phone, now_ms, _| phone.register(now_ms));
        }
        self.happens(60, 250, CallEvent::Call(caller));
    }

    /// Makes a phone call the next phone, once both are registered.
    pub(super) fn call(&mut self, caller: usize) {
        let pair = self.work.phones.get(caller..caller + 2).unwrap_or_default();
        let Some(callee) = pair.last().map(|phone| phone.number.clone()) else { return };
        match pair.iter().all(Phone::is_registered) {
            _ if self.faults_have_stopped() => {}
            true => self.phone(caller, |phone, now_ms, random| phone.call(now_ms, &callee, random)),
            false => self.happens(60, 250, CallEvent::Call(caller)),
        }
    }

    pub(super) fn on_phone_timer(&mut self, nth: usize, generation: u64) {
        if self.work.phones.get(nth).is_some_and(|phone| phone.timer_generation == generation) {
            self.phone(nth, Phone::on_timer);
        }
    }

    /// Delivers a message to a phone. Fails if that ends a call in which neither party has hung up.
    pub(super) fn deliver_to_phone(
        &mut self,
        nth: usize,
        from: NodeId,
        message: &Message,
    ) -> Result<(), String> {
        let connected = |sim: &Sim| {
            let dialog = sim.work.phones.get(nth)?.dialog(message.call_id())?;
            let leg = dialog.leg().filter(|leg| sim.work.observer.bridged_legs.contains(leg))?;
            let call = sim.newest().calls.active().get(&sim.work.observer.call_of(leg)?)?.id;
            (dialog.stage == Stage::Confirmed && sim.both_connected(call)).then_some(call)
        };
        let talked = connected(self);
        self.phone(nth, |phone, now_ms, random| phone.on_message(now_ms, from, message, random));
        if let Some(call) = talked.or_else(|| connected(self)) {
            self.work.observer.connected_calls.insert(call);
        }
        match talked {
            Some(call) if connected(self).is_none() => Err(format!(
                "at {} ms call {call} ends for {} by {} {} of n{from} while both parties are connected",
                self.scheduler.now_ms(),
                self.work.phones.get(nth).map_or("", |phone| &phone.number),
                message.status().unwrap_or_default(),
                message.method().as_str(),
            )),
            _ => Ok(()),
        }
    }

    fn phone(
        &mut self,
        nth: usize,
        act: impl FnOnce(&mut Phone, u64, &mut crate::world::Random) -> Vec<Sent>,
    ) {
        let now_ms = self.scheduler.now_ms();
        let Some(phone) = self.work.phones.get_mut(nth) else { return };
        let sent = act(phone, now_ms, &mut self.random);
        phone.timer_generation += 1;
        let (generation, due_ms) = (phone.timer_generation, phone.poll_timeout());
        for (to, message) in sent {
            self.send_from_phone(nth, to, message);
        }
        if let Some(due_ms) = due_ms {
            let wait_ms = due_ms.saturating_sub(now_ms);
            self.happens(wait_ms, wait_ms, CallEvent::Phone(nth, generation));
        }
    }

    /// The state of the most advanced replica.
    fn newest(&self) -> &State {
        let newest = self.nodes.values().map(|node| &node.state).max_by_key(|state| state.position);
        newest.expect("the simulation has no nodes")
    }

    fn dialogs_of(&self, call: CallId) -> impl Iterator<Item = (bool, &Dialog)> {
        let all = self.work.phones.iter();
        let all = all.flat_map(|phone| phone.dialogs().map(|dialog| (phone.is_caller, dialog)));
        all.filter(move |(_, dialog)| {
            dialog.leg().and_then(|leg| self.work.observer.call_of(leg)) == Some(call)
        })
    }

    /// Whether neither phone of a call has hung up.
    pub(super) fn both_connected(&self, call: CallId) -> bool {
        let connected = |caller: bool| {
            self.dialogs_of(call)
                .any(|(is_caller, dialog)| is_caller == caller && dialog.stage == Stage::Confirmed)
        };
        connected(true) && connected(false)
    }

    /// Models media timeouts. A stale owner receives no RTP once the call's media has moved to the new owner, and
    /// eventually treats that as the end of the call.
    pub(super) fn check_media_timeouts(&mut self) {
        self.happens(700, 1_000, CallEvent::CheckMedia);
        let newest = self.newest();
        let mut silent: Vec<(NodeId, CallId, CallEpoch)> = Vec::new();
        for (id, process) in &self.work.processes {
            let stale =
                |call: &CallId| newest.calls.active().get(call).is_some_and(|record| record.owner != *id);
            let receives_media =
                |call: &CallId| self.dialogs_of(*call).any(|(_, dialog)| dialog.media == Some(*id));
            let calls = process.calls.iter().filter(|(call, _)| stale(call) && !receives_media(call));
            silent.extend(calls.map(|(call, held)| (*id, *call, held.epoch)));
        }
        for (id, call, epoch) in silent {
            if self.random.chance(500) {
                self.schedule_for_node(
                    0,
                    0,
                    id,
                    NodeEvent::Input(call, epoch, Input::MediaTimeout { since_ms: 0 }),
                );
            }
        }
    }

    /// When the faults stop, schedules a hangup for every phone and undrains all nodes.
    pub(super) fn begin_settling(&mut self) {
        if !self.faults_have_stopped() || self.work.is_settling {
            return;
        }
        self.work.is_settling = true;
        let now_ms = self.scheduler.now_ms();
        for nth in 0..self.work.phones.len() {
            let wait_ms = self.random.between(0, 6_000);
            if let Some(phone) = self.work.phones.get_mut(nth) {
                phone.hang_up_by(now_ms + wait_ms);
            }
            self.phone(nth, |_, _, _| Vec::new());
        }
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            self.happens(0, 0, CallEvent::Undrain(id));
        }
    }
}
