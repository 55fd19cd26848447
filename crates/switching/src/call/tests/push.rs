//! Transcript events for phones that a push notification wakes.

use std::sync::Arc;

use tandem_state::push::PushAddress;
use tandem_state::{Flow, Revision};

use super::harness::Harness;
use super::phone::Words;
use crate::call::{Input, Setup};
use crate::routing::Target;
use crate::routing::push::PushTarget;

impl Harness {
    pub(super) fn add_push_targets(&self, setup: &mut Setup, words: &Words) {
        for (word, is_asleep) in [("asleep", true), ("awake", false)] {
            let Some(leg) = words.value(word).map(|name| self.phones[self.phone_at(name)].leg) else {
                continue;
            };
            let address = PushAddress { service: "web".into(), token: "t".into(), keys: String::new() };
            let push = PushTarget {
                number: "102".into(),
                address,
                wait_ms: 30_000,
                is_asleep,
                routed_at: Revision(1),
            };
            setup.targets.iter_mut().find(|one| one.leg == leg).unwrap().target.push = Some(Arc::new(push));
        }
    }

    pub(super) fn push_result(&mut self, name: &str, is_accepted: bool) {
        self.input(Input::Pushed { leg: self.phones[self.phone_at(name)].leg, is_accepted });
    }

    /// The phone registers on a new connection.
    pub(super) fn wake_up(&mut self, name: &str) {
        let phone = &self.phones[self.phone_at(name)];
        let flow = Flow { connection: 9, ..self.flow(phone) };
        let target = Box::new(Target::new(flow, "198.51.100.1:5060".into(), phone.contact()));
        self.input(Input::PhoneWoke { leg: phone.leg, revision: Revision(2), target });
    }
}
