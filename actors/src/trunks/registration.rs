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
use tandem_switching::routing::trunks::{RegisterResult, TrunkRegistration};

use crate::sip::client::Client;

pub(crate) struct TrunkRegistrations {
    client: Client,
    /// The responses that arrived since the last round.
    responses: Mutex<Vec<(DialogId, Message)>>,
}

/// The interval between rounds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The delay before a retry after a timeout or a rejection.
const RETRY_DELAY: Duration = Duration::from_secs(20);
/// The time to wait for a response before trying the next address or reporting the failure.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// A trunk's registration, and when the next request is due.
struct TrunkRegistrationState {
    machine: TrunkRegistration,
    due: Instant,
    /// The send time of the pending request.
    sent_at: Option<Instant>,
    is_registered: bool,
    /// The last failure, unless a registration has succeeded since.
    fault: Option<String>,
}

impl TrunkRegistrations {
    pub(crate) fn new(client: Client) -> TrunkRegistrations {
        TrunkRegistrations { client, responses: Mutex::default() }
    }

    pub(crate) fn on_response(&self, dialog: DialogId, response: &Message) {
        self.responses.lock().unwrap_or_else(PoisonError::into_inner).push((dialog, response.clone()));
    }

    fn take_responses(&self) -> Vec<(DialogId, Message)> {
        std::mem::take(&mut *self.responses.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

pub(crate) async fn serve(registrations: Arc<TrunkRegistrations>) {
    let mut all: BTreeMap<String, TrunkRegistrationState> = BTreeMap::new();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        for (dialog, response) in registrations.take_responses() {
            let of = all.iter_mut().find(|(_, state)| state.machine.dialog == dialog);
            of.into_iter().for_each(|(trunk, state)| state.handle_response(trunk, &response));
        }
        let view = registrations.client.node.cluster.view();
        let wanted: Vec<&Trunk> =
            match registrations.client.node.cluster.is_leader() && registrations.client.node.lease.holds() {
                true => view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| trunk.registers()).collect(),
                false => Vec::new(),
            };
        all.retain(|name, state| {
            let stays = wanted.iter().any(|trunk| trunk.name == *name);
            if !stays && let Some(trunk) = view.find::<Trunk>(TenantId::PROVIDER, name) {
                send_register(&registrations, trunk, state, true);
            }
            stays
        });
        for trunk in wanted {
            let begin = || TrunkRegistrationState {
                machine: TrunkRegistration::begin(&registrations.client.env.context(&view)),
                due: Instant::now(),
                sent_at: None,
                is_registered: false,
                fault: None,
            };
            let state = all.entry(trunk.name.clone()).or_insert_with(begin);
            if state.sent_at.take_if(|sent_at| sent_at.elapsed() >= RESPONSE_TIMEOUT).is_some() {
                state.record_result(&trunk.name, Some("does not answer".to_owned()));
            }
            let try_backup = state.sent_at.is_none()
                && state.machine.has_backup(&registrations.client.env.context(&view), trunk);
            if try_backup || state.due <= Instant::now() {
                (state.due, state.sent_at) = (Instant::now() + RETRY_DELAY, Some(Instant::now()));
                send_register(&registrations, trunk, state, false);
            }
        }
        let faults =
            all.iter().filter_map(|(trunk, state)| Some(format!("{trunk} {}", state.fault.as_ref()?)));
        let advice =
            "inbound calls may fail: after 401, 403 or 407 check the trunk's `auth`, else ask the carrier";
        registrations.client.node.cluster.warn("registrations at carriers", faults, advice);
    }
}

fn send_register(
    registrations: &Arc<TrunkRegistrations>,
    trunk: &Trunk,
    state: &mut TrunkRegistrationState,
    is_unregister: bool,
) {
    let view = registrations.client.node.cluster.view();
    let ctx = registrations.client.env.context(&view);
    let request = state.machine.request(&ctx, trunk, is_unregister, &registrations.client.product);
    if let Some(((message, flow), lease_epoch)) = request.zip(ctx.lease.epoch) {
        registrations.client.endpoints.send(Input::Request { message, flow, under: lease_epoch });
    }
}

impl TrunkRegistrationState {
    fn handle_response(&mut self, trunk: &str, response: &Message) {
        let Some(outcome) = self.machine.on_response(response) else { return };
        self.sent_at = None;
        match outcome {
            RegisterResult::Authenticate => self.due = Instant::now(),
            RegisterResult::Registered(seconds) => {
                self.due = Instant::now() + Duration::from_secs(seconds / 2).max(RETRY_DELAY);
                self.record_result(trunk, None);
            }
            RegisterResult::Refused(status) => self.record_result(trunk, Some(format!("answers {status}"))),
        }
    }

    fn record_result(&mut self, trunk: &str, fault: Option<String>) {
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
