//! Follows the log's events, as `actors::follower` and `actors::calls::drain` do.

use std::collections::BTreeSet;

use tandem_state::CallId;
use tandem_switching::call::Input;
use tandem_switching::context::NodeContext;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::endpoint::{self, Abandoned};
use tandem_switching::failover::follower::{self, Order, RunningMachines};
use tandem_switching::failover::takeover::{self, TakeoverPlan};
use tandem_switching::features::scheduled_call;
use tandem_switching::requests::task::WriteCdr;
use tandem_switching::{Call, Machine};

use super::{Environment, Event, Node, Output, OwnedCall, Wait};

pub(super) enum Work {
    Order(Order),
    Abandon(BTreeSet<DialogId>),
    Move(CallId),
}

impl Node {
    pub(super) fn follow(&mut self, at: Environment<'_>, events: &[tandem_state::Event]) {
        let kinds = events.iter().map(|event| &event.kind);
        let orders = Vec::from_iter(follower::follow(self.context(at), kinds).map(Work::Order));
        self.work.extend(orders);
    }

    pub(super) fn reconcile(&mut self, at: Environment<'_>) {
        let running = RunningMachines::default();
        let orders = Vec::from_iter(follower::reconcile(self.context(at), &running).map(Work::Order));
        self.work.extend(orders);
    }

    pub(super) fn hand_over(&mut self) {
        if self.is_draining && !self.calls.is_empty() {
            self.work.extend(self.calls.keys().copied().map(Work::Move));
            self.emit(Output::Later(Wait::NextHandover, Event::HandOver));
        }
    }

    pub(super) fn begin_work(&mut self, at: Environment<'_>, work: Work) {
        match work {
            Work::Order(order) => self.execute(at, order),
            Work::Abandon(dialogs) => {
                self.endpoint(at, endpoint::Input::Abandon(Abandoned { dialogs, requests: Vec::new() }))
            }
            Work::Move(call) => self.start_move(at, call),
        }
    }

    fn execute(&mut self, at: Environment<'_>, order: Order) {
        match order {
            Order::StartBinding(_) | Order::StopBinding(_) | Order::Close(_) => {}
            Order::PhoneRegistered(binding) => {
                self.tell_calls(at, |ctx, call| takeover::on_phone_registered(ctx, call, &binding))
            }
            Order::DropCalls(calls) => {
                let owned = calls.iter().filter_map(|call| self.calls.get(call));
                self.work.push_front(Work::Abandon(owned.flat_map(|one| one.machine.dialogs()).collect()));
                calls.into_iter().for_each(|call| self.input(at, call, Input::OwnershipLost));
            }
            Order::TakeOver { call, exit_confirmed } => self.take_over(at, call, exit_confirmed),
            Order::EndInLog(call) => self.end_in_log(at, call),
            Order::Originate(tenant, id) => {
                let new = scheduled_call::call(&self.context(at), tenant, &id);
                new.into_iter().for_each(|new| self.begin_call(at, new));
            }
            Order::FlowNodeLost(lost) => {
                self.tell_calls(at, |ctx, call| takeover::on_flow_node_lost(ctx, call, lost))
            }
            Order::FlowNodeBack(back) => {
                self.tell_calls(at, |ctx, call| takeover::on_flow_node_back(ctx, call, back))
            }
            Order::Drain(on) => {
                if !std::mem::replace(&mut self.is_draining, on) {
                    self.hand_over();
                }
            }
            order => order.into_input().into_iter().for_each(|(call, input)| self.input(at, call, input)),
        }
    }

    pub(super) fn tell_calls(
        &mut self,
        at: Environment<'_>,
        inputs: impl Fn(&NodeContext<'_>, &Call) -> Vec<Input>,
    ) {
        let ctx = self.context(at);
        let all =
            Vec::from_iter(self.calls.iter().map(|(call, owned)| (*call, inputs(&ctx, &owned.machine))));
        for (call, inputs) in all {
            inputs.into_iter().for_each(|input| self.input(at, call, input));
        }
    }

    fn take_over(&mut self, at: Environment<'_>, call: CallId, exit_confirmed: bool) {
        let Some(record) = at.view.calls.active().get(&call).filter(|record| record.owner == self.here.node)
        else {
            return;
        };
        if self.calls.get(&call).is_some_and(|owned| owned.epoch == record.epoch) {
            return;
        }
        self.forget(call);
        let resumed = TakeoverPlan::new(&self.context(at), record, exit_confirmed).and_then(|mut plan| {
            plan.record.epoch = self.plant.told_epoch(record.epoch);
            let media = self.open_session(plan.ends());
            let mut machine = plan.begin(&self.context(at), &media.addresses(), &self.settings)?;
            machine.follow_tenant(at.view);
            Some(OwnedCall { machine, media, epoch: record.epoch })
        });
        match resumed {
            Some(owned) => self.own(owned),
            None => self.end_in_log(at, call),
        }
    }

    fn end_in_log(&mut self, at: Environment<'_>, call: CallId) {
        let task = WriteCdr::of_ended(&self.context(at), call);
        self.add_task(Box::new(task));
    }

    fn start_move(&mut self, at: Environment<'_>, call: CallId) {
        let to = at.view.calls.successor_for(&at.view.conferences, &at.view.nodes, call, self.here.node);
        let to = to.filter(|_| !follower::moves_with_another_call(at.view, call));
        let Some((to, owned)) = to.zip(self.calls.get_mut(&call)) else { return };
        let unfrozen = self.plant.skips_freeze().then(|| owned.machine.clone());
        owned.machine.handle_input(at.now, Input::Move { to });
        if let Some(unfrozen) = unfrozen.filter(|_| owned.machine.is_frozen()) {
            let proposal = std::iter::from_fn(|| owned.machine.poll_output()).last();
            owned.machine = unfrozen;
            proposal.into_iter().for_each(|output| self.on_call_output(at, call, output));
        }
    }
}
