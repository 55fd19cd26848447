//! The shared loop: message to input, run the machine, save it, carry out its outputs.
//!
//! Supervised by a `Tenant`. When it dies, nothing is lost but the step it was in: the machine and the inbox live in
//! its [`Slot`], from which a new actor goes on.

use std::marker::PhantomData;
use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_state::TenantId;
use tandem_switching::{Machine, Now};

use crate::supervision::registry::Member;
use crate::supervision::slot::{Slot, Wake};
use crate::supervision::timer::Alarm;

/// What a kind of machine is at a node: how its outputs are carried out, and what its end means. Nothing in here waits: slow work
/// is spawned, and its result comes back as an input.
pub(crate) trait Ports: Send + Sync + Sized + 'static {
    /// The machine.
    type Machine: Machine;
    /// As a label in metrics.
    const KIND: &'static str;

    /// The time on both clocks.
    fn now(&self) -> Now;
    /// Whose machine it is.
    fn tenant(&self) -> TenantId;
    /// Tells it from others of its kind, in logs.
    fn name(&self) -> String;
    /// Carries out one output of the machine in `slot`.
    fn carry_out(&self, slot: &Arc<Slot<Self::Machine>>, output: <Self::Machine as Machine>::Output);
    /// The machine is finished.
    fn ended(member: &Member<Self>);
    /// The machine panics again and again, and has no actor any more.
    fn given_up(member: &Member<Self>) {
        Self::ended(member);
    }
}

/// The actor of one machine.
pub(crate) struct MachineActor<P>(PhantomData<fn() -> P>);

impl<P> MachineActor<P> {
    pub(crate) fn new() -> Self {
        MachineActor(PhantomData)
    }
}

/// What the actor holds besides its slot: the ports and one timer.
pub(crate) struct Running<P: Ports> {
    slot: Arc<Slot<P::Machine>>,
    ports: Arc<P>,
    alarm: Alarm,
}

impl<P: Ports> Actor for MachineActor<P> {
    type Msg = Wake;
    type State = Running<P>;
    type Arguments = Member<P>;

    async fn pre_start(
        &self,
        myself: ActorRef<Wake>,
        Member { slot, ports }: Self::Arguments,
    ) -> Result<Self::State, ActorProcessingErr> {
        slot.set_actor(myself.clone());
        myself.cast(Wake::Timer)?;
        // A stopped actor needs no waking.
        let alarm = Alarm::new(move || drop(myself.cast(Wake::Timer)));
        Ok(Running { slot, ports, alarm })
    }

    async fn handle(
        &self,
        myself: ActorRef<Wake>,
        wake: Wake,
        running: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        if wake == Wake::Timer {
            running.alarm.clear();
            running.step(Machine::handle_timeout);
        }
        while let Some(input) = running.slot.next() {
            running.step(|machine, now| machine.handle_input(now, input));
        }
        let look = |machine: &P::Machine| (machine.is_finished(), machine.poll_timeout());
        let (is_finished, deadline) = running.slot.with(look);
        match deadline {
            _ if is_finished => myself.stop(None),
            Some(deadline_ms) => running.alarm.set(running.ports.now().steady_ms, deadline_ms),
            None => running.alarm.clear(),
        }
        Ok(())
    }
}

impl<P: Ports> Running<P> {
    /// One step on a copy of the machine, which takes its place when the step is done. Only then is anything let out.
    fn step(&self, act: impl FnOnce(&mut P::Machine, Now)) {
        let mut machine = self.slot.machine();
        act(&mut machine, self.ports.now());
        let outputs: Vec<_> = std::iter::from_fn(|| machine.poll_output()).collect();
        self.slot.save(machine);
        for output in outputs {
            self.ports.carry_out(&self.slot, output);
        }
    }
}
