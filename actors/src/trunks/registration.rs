//! Trunk registration. Only the Raft leader registers, so a carrier sends inbound calls to one node at a time. A new
//! leader registers again.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_sip::message::Message;
use tandem_state::TenantId;
use tandem_state::config::Trunk;
use tandem_switching::endpoint::Input;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::routing::trunks::{Said, SignUp};

use crate::sip::client::Client;

pub(crate) struct SignUps {
    client: Client,
    /// The responses that arrived since the last round.
    responses: Mutex<Vec<(DialogId, Message)>>,
}

/// The interval between rounds.
const LOOK: Duration = Duration::from_millis(200);
/// The delay before a retry after a timeout or a rejection.
const AGAIN: Duration = Duration::from_secs(20);
/// The time to wait for a response before trying the next address or reporting the failure.
const PATIENCE: Duration = Duration::from_secs(5);

/// A trunk's registration, and when the next request is due.
struct Known {
    sign_up: SignUp,
    due: Instant,
    /// The send time of the pending request.
    asked: Option<Instant>,
    is_registered: bool,
    /// The last failure, unless a registration has succeeded since.
    fault: Option<String>,
}

impl SignUps {
    pub(crate) fn new(client: Client) -> SignUps {
        SignUps { client, responses: Mutex::default() }
    }

    pub(crate) fn answered(&self, dialog: DialogId, answer: &Message) {
        self.responses.lock().unwrap_or_else(PoisonError::into_inner).push((dialog, answer.clone()));
    }

    fn take(&self) -> Vec<(DialogId, Message)> {
        std::mem::take(&mut *self.responses.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

pub(crate) async fn serve(sign_ups: Arc<SignUps>) {
    let mut all: BTreeMap<String, Known> = BTreeMap::new();
    loop {
        tokio::time::sleep(LOOK).await;
        for (dialog, answer) in sign_ups.take() {
            let of = all.iter_mut().find(|(_, known)| known.sign_up.dialog == dialog);
            of.into_iter().for_each(|(trunk, known)| known.hear(trunk, &answer));
        }
        let view = sign_ups.client.node.cluster.view();
        let wanted: Vec<&Trunk> =
            match sign_ups.client.node.cluster.is_leader() && sign_ups.client.node.lease.holds() {
                true => view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| trunk.registers()).collect(),
                false => Vec::new(),
            };
        all.retain(|name, known| {
            let stays = wanted.iter().any(|trunk| trunk.name == *name);
            if !stays && let Some(trunk) = view.find::<Trunk>(TenantId::PROVIDER, name) {
                ask(&sign_ups, trunk, known, true);
            }
            stays
        });
        for trunk in wanted {
            let begin = || Known {
                sign_up: SignUp::begin(&sign_ups.client.env.known(&view)),
                due: Instant::now(),
                asked: None,
                is_registered: false,
                fault: None,
            };
            let known = all.entry(trunk.name.clone()).or_insert_with(begin);
            if known.asked.take_if(|asked| asked.elapsed() >= PATIENCE).is_some() {
                known.note(&trunk.name, Some("does not answer".to_owned()));
            }
            let turns =
                known.asked.is_none() && known.sign_up.has_backup(&sign_ups.client.env.known(&view), trunk);
            if turns || known.due <= Instant::now() {
                (known.due, known.asked) = (Instant::now() + AGAIN, Some(Instant::now()));
                ask(&sign_ups, trunk, known, false);
            }
        }
        let faults =
            all.iter().filter_map(|(trunk, known)| Some(format!("{trunk} {}", known.fault.as_ref()?)));
        let todo =
            "inbound calls may fail: after 401, 403 or 407 check the trunk's `auth`, else ask the carrier";
        sign_ups.client.node.cluster.warn("registrations at carriers", faults, todo);
    }
}

fn ask(sign_ups: &Arc<SignUps>, trunk: &Trunk, known: &mut Known, is_end: bool) {
    let view = sign_ups.client.node.cluster.view();
    let here = sign_ups.client.env.known(&view);
    let request = known.sign_up.request(&here, trunk, is_end, &sign_ups.client.product);
    if let Some(((message, flow), under)) = request.zip(here.lease.epoch) {
        sign_ups.client.endpoints.tell(Input::Request { message, flow, under });
    }
}

impl Known {
    fn hear(&mut self, trunk: &str, answer: &Message) {
        let Some(said) = self.sign_up.answered(answer) else { return };
        self.asked = None;
        match said {
            Said::Prove => self.due = Instant::now(),
            Said::Registered(seconds) => {
                self.due = Instant::now() + Duration::from_secs(seconds / 2).max(AGAIN);
                self.note(trunk, None);
            }
            Said::Refused(status) => self.note(trunk, Some(format!("answers {status}"))),
        }
    }

    fn note(&mut self, trunk: &str, fault: Option<String>) {
        let is_registered = fault.is_none();
        match &fault {
            Some(fault) => tracing::warn!(trunk, fault, "trunk registration failed"),
            None if !self.is_registered => tracing::info!(trunk, "trunk registered"),
            None => {}
        }
        (self.is_registered, self.fault) = (is_registered, fault);
        metrics::gauge!("tandem_trunk_registered", "trunk" => trunk.to_owned())
            .set(f64::from(u8::from(is_registered)));
    }
}
