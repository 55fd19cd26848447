//! Creates calls between phones, and delivers messages to the phones.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, NodeId, State};
use tandem_switching::call::Input;
use tandem_switching::context::DecisionContext;

use super::phone::{NUMBERS, Phone};
use super::work::{CallEvent, NodeEvent, Sim};
use crate::calls::devices::SeenDialog;
use crate::node::{Event, node_at};
use crate::world::Random;

impl Sim {
    pub(super) fn dial(&mut self) {
        if self.faults_have_stopped() || self.work.phones.len() + 2 > NUMBERS.len() {
            return;
        }
        self.happens(300, 3_000, CallEvent::Dial);
        let now_ms = self.scheduler.now_ms();
        let serves = |id: &NodeId| {
            self.work
                .processes
                .get(id)
                .is_some_and(|process| process.is_serving && !process.node.is_draining())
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
        let caller = self.work.phones.len();
        let phones = NUMBERS.skip(caller).zip([home, other]).map(|(number, home)| Phone::new(number, home));
        self.work.phones.extend(phones);
        self.call(caller);
    }

    /// Makes a phone call the next phone, once both are registered.
    pub(super) fn call(&mut self, caller: usize) {
        let pair = self.work.phones.get(caller..caller + 2).unwrap_or_default();
        match pair.iter().all(|phone| phone.device.is_registered()) {
            _ if self.faults_have_stopped() => {}
            true => self.phone(caller, |phone, now_ms, _| phone.call(now_ms)),
            false => {
                for nth in [caller, caller + 1] {
                    self.phone(nth, |phone, now_ms, _| phone.device.register(now_ms));
                }
                self.happens(200, 600, CallEvent::Call(caller));
            }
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
            let dialog =
                sim.work.phones.get(nth)?.device.dialogs().find(|one| one.call_id == message.call_id())?;
            let leg = dialog.leg().filter(|leg| sim.work.observer.bridged_legs.contains(leg))?;
            let call = sim.newest().calls.active().get(&sim.work.observer.call_of(leg)?)?.id;
            (dialog.is_confirmed && sim.both_connected(call)).then_some(call)
        };
        let talked = connected(self);
        self.phone(nth, |phone, now_ms, _| phone.receive(now_ms, from, message.clone()));
        if let Some(call) = talked.or_else(|| connected(self)) {
            self.work.observer.connected_calls.insert(call);
        }
        match talked {
            Some(call) if connected(self).is_none() => Err(format!(
                "at {} ms call {call} ends for {} by {} {} of n{from} while both parties are connected",
                self.scheduler.now_ms(),
                self.work.phones.get(nth).map_or(0, |phone| phone.number),
                message.status().unwrap_or_default(),
                message.method().as_str(),
            )),
            _ => Ok(()),
        }
    }

    fn phone(&mut self, nth: usize, act: impl FnOnce(&mut Phone, u64, &mut Random)) {
        let now_ms = self.scheduler.now_ms();
        let Some(phone) = self.work.phones.get_mut(nth) else { return };
        act(phone, now_ms, &mut self.random);
        phone.timer_generation += 1;
        let (generation, due_ms) = (phone.timer_generation, phone.plan(now_ms, &mut self.random));
        for sent in phone.device.take_datagrams() {
            self.send_from_phone(nth, node_at(sent.to).expect("a phone sends to a node"), sent.message);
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

    fn dialogs_of(&self, call: CallId) -> impl Iterator<Item = (bool, SeenDialog<'_>)> {
        let all = self.work.phones.iter();
        let all = all.flat_map(|phone| phone.device.dialogs().map(|dialog| (phone.is_caller(), dialog)));
        all.filter(move |(_, dialog)| {
            dialog.leg().and_then(|leg| self.work.observer.call_of(leg)) == Some(call)
        })
    }

    /// Whether neither phone of a call has hung up.
    pub(super) fn both_connected(&self, call: CallId) -> bool {
        let connected = |caller: bool| {
            self.dialogs_of(call).any(|(is_caller, dialog)| is_caller == caller && dialog.is_confirmed)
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
            let receives_media = |call: &CallId| {
                self.dialogs_of(*call).any(|(_, dialog)| dialog.media.and_then(node_at) == Some(*id))
            };
            let calls = process.node.owned().iter().filter(|(call, _)| stale(call) && !receives_media(call));
            silent.extend(calls.map(|(call, held)| (*id, *call, held.epoch)));
        }
        for (id, call, epoch) in silent {
            if self.random.chance(500) {
                self.schedule_for_node(
                    0,
                    0,
                    id,
                    NodeEvent::Own(Event::Input(
                        call,
                        Some(epoch),
                        Box::new(Input::MediaTimeout { since_ms: 0 }),
                    )),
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
        for phone in &mut self.work.phones {
            phone.leaves_ms = Some(now_ms + self.random.between(0, 6_000));
        }
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            self.happens(0, 0, CallEvent::Undrain(id));
        }
    }
}
