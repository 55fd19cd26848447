//! A phone whose user acts at random: answers or rejects, sends DTMF, holds and resumes, and hangs up after a while.

use std::net::SocketAddr;
use std::ops::Range;

use tandem_sip::digest::ha1_md5;
use tandem_sip::message::Message;
use tandem_state::config::{Digests, Extension};
use tandem_state::{LegId, NodeId};
use tandem_switching::endpoint::dialog::DialogId;

use crate::calls::devices::{Datagram, Devices, Network, SeenDialog};
use crate::calls::scenario::{Action, Number, Party, Setting, Setup, Target, domain_of, password_of};
use crate::calls::system::LineState;
use crate::node::address_of;
use crate::world::Random;

/// The extensions of a run.
pub(super) const NUMBERS: Range<Number> = 110..200;

pub(super) fn extension(number: Number) -> Extension {
    let md5 = ha1_md5(&number.to_string(), &domain_of(1), &password_of(number));
    let secret = Digests { md5, sha256: String::new() };
    Extension { number: number.to_string(), secret, ..Extension::default() }
}

#[derive(Debug)]
pub(super) struct Phone {
    pub(super) number: Number,
    pub(super) address: SocketAddr,
    pub(super) device: Devices,
    /// When the user hangs up.
    pub(super) leaves_ms: Option<u64>,
    /// When the user next does something.
    acts_ms: Option<u64>,
    /// Incremented whenever the timer is set. A timer of an older generation is ignored.
    pub(super) timer_generation: u64,
}

impl Phone {
    /// The phone registers with the node `home`, and sends its calls there.
    pub(super) fn new(number: Number, home: NodeId) -> Phone {
        let (of, network) = (
            Party::Phone(number),
            Network { nodes: vec![address_of(home)], subnet: [198, 51, 100], has_variants: false },
        );
        let device = Devices::of([of], &Setup(vec![Setting::DtmfInfo { of }]), &network);
        Phone {
            number,
            address: network.address_of(of),
            device,
            leaves_ms: None,
            acts_ms: None,
            timer_generation: 0,
        }
    }

    pub(super) fn is_caller(&self) -> bool {
        self.number.is_multiple_of(2)
    }

    /// Calls the next extension.
    pub(super) fn call(&mut self, now_ms: u64) {
        let dial = Action::Dial { by: Party::Phone(self.number), to: Target::Internal(self.number + 1) };
        self.device.act(now_ms, &dial);
    }

    pub(super) fn receive(&mut self, now_ms: u64, from: NodeId, message: Message) {
        self.device.receive(now_ms, &Datagram { from: address_of(from), to: self.address, message });
    }

    pub(super) fn on_timer(&mut self, now_ms: u64, random: &mut Random) {
        self.device.handle_timeout(now_ms);
        if self.acts_ms.take_if(|at_ms| *at_ms <= now_ms).is_none() {
            return;
        }
        let (by, has) =
            (Party::Phone(self.number), |state| self.device.dialogs().any(|one| one.state == state));
        let action = match () {
            _ if has(LineState::Ringing) && random.chance(50) => Action::Reject { by },
            _ if has(LineState::Ringing) => Action::Answer { by },
            _ if self.leaves_ms.is_some_and(|at_ms| at_ms <= now_ms) => Action::HangUp { by },
            _ if has(LineState::Holding) => Action::Resume { by },
            _ if random.chance(700) => Action::Press { by, key: 5 },
            _ => Action::Hold { by },
        };
        self.device.act(now_ms, &action);
    }

    /// Plans the user's next action, and returns when the phone needs its timer.
    pub(super) fn plan(&mut self, now_ms: u64, random: &mut Random) -> Option<u64> {
        if self.device.dialogs().next().is_some() {
            self.leaves_ms.get_or_insert_with(|| now_ms + random.between(200, 22_000));
            self.acts_ms.get_or_insert_with(|| now_ms + random.between(20, 2_500));
        }
        self.device.poll_timeout().into_iter().chain(self.acts_ms).min()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.device.dialogs().next().is_none() && !self.device.is_waiting()
    }
}

impl SeenDialog<'_> {
    /// Tandem's leg for this dialog, once the remote tag is known.
    pub(super) fn leg(&self) -> Option<LegId> {
        DialogId::of_tag(self.remote_tag?).map(LegId::from)
    }
}
