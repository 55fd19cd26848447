//! Runs request tasks ([`tandem_switching::requests::task`]), each as a Tokio task. A panic ends only that task, and
//! the phone retries.
//!
//! REGISTERs that need a Raft commit are queued. The intake machine in `tandem_switching` decides which ones are
//! admitted.

use std::sync::Arc;
use std::time::Duration;

use tandem_switching::endpoint;
use tandem_switching::requests::task::{Errand, Input, Output};

use crate::environment::Environment;
use crate::node::LocalNode;
use crate::presence::subscriptions::{self, Watches};
use crate::registrations::Registrations;
use crate::registrations::phone_status::phone_status;
use crate::sip::admission::Admission;
use crate::sip::mailboxes::Endpoints;

/// The time allowed for this node to apply the entries that a quorum has committed.
const CATCH_UP_WAIT: Duration = Duration::from_secs(2);

pub(crate) struct Tasks {
    pub(crate) node: Arc<LocalNode>,
    pub(crate) env: Arc<Environment>,
    pub(crate) endpoints: Arc<Endpoints>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) registrations: Arc<Registrations>,
    pub(crate) watches: Arc<Watches>,
}

/// Runs a task to completion.
pub(crate) fn run(tasks: &Arc<Tasks>, mut errand: Box<dyn Errand>) {
    let tasks = Arc::clone(tasks);
    tokio::spawn(async move { drive(&tasks, &mut *errand).await });
}

/// Runs an admitted REGISTER's task once a permit is free.
pub(crate) fn enlist(tasks: &Arc<Tasks>, mut errand: Box<dyn Errand>) {
    let place = Place(Arc::clone(tasks));
    tokio::spawn(async move {
        let tasks = &place.0;
        let turn = tasks.admission.turns.acquire().await;
        tasks.env.decide(|known| errand.handle_input(known, Input::Turn));
        drive(tasks, &mut *errand).await;
        drop(turn);
    });
}

/// One REGISTER's slot in the queue. It is released on drop, whatever the outcome.
struct Place(Arc<Tasks>);

impl Drop for Place {
    fn drop(&mut self) {
        let now_ms = self.0.node.now().steady_ms;
        self.0.admission.receive(|reception| reception.intake.done(now_ms));
    }
}

/// Updates the gauges of the REGISTER queue.
#[expect(clippy::cast_precision_loss, reason = "gauges are floats; counts stay far below 2^52")]
pub(crate) fn refresh_gauges(tasks: &Tasks) {
    let ((in_hand, rate, in_flight_max), _) = tasks.admission.receive(|reception| {
        let intake = &reception.intake;
        (intake.in_hand(), intake.rate(), intake.in_flight_max())
    });
    let in_flight = in_flight_max.saturating_sub(tasks.admission.turns.available_permits());
    metrics::gauge!("tandem_register_in_flight").set(in_flight as f64);
    metrics::gauge!("tandem_register_queue").set(in_hand.saturating_sub(in_flight) as f64);
    metrics::gauge!("tandem_register_rate").set(rate as f64);
}

async fn drive(tasks: &Arc<Tasks>, errand: &mut dyn Errand) {
    while !errand.is_finished() {
        if let Some(output) = errand.poll_output() {
            if let Some(input) = carry_out(tasks, output).await {
                tasks.env.decide(|known| errand.handle_input(known, input));
            }
            continue;
        }
        let Some(at_ms) = errand.poll_timeout() else { return };
        tokio::time::sleep(Duration::from_millis(at_ms.saturating_sub(tasks.node.now().steady_ms))).await;
        tasks.env.decide(|known| errand.handle_timeout(known));
    }
}

async fn carry_out(tasks: &Arc<Tasks>, output: Output) -> Option<Input> {
    match output {
        Output::Propose(command) => return Some(Input::Proposed(tasks.node.propose(*command).await)),
        Output::CatchUp => {
            let acknowledged = tasks.node.cluster.read_index().await;
            let is_there = match acknowledged {
                Ok(position) => tasks.node.cluster.wait_applied(position, CATCH_UP_WAIT).await,
                Err(_) => false,
            };
            return Some(Input::CaughtUp(is_there));
        }
        Output::AskPhones(bindings) => return Some(Input::Phones(phone_status(&tasks.env, &bindings).await)),
        Output::Answer(request, answer) => {
            tasks.endpoints.tell(endpoint::Input::Answer { request: *request, answer });
        }
        Output::Bound(binding, granted_s) => tasks.registrations.hold(&binding, Some(granted_s)),
        Output::Refreshed(id, seconds) => tasks.registrations.refreshed(&id, seconds),
        Output::Notify(tenant, watch, flow) => {
            subscriptions::subscribed(&tasks.watches, tenant, *watch, flow)
        }
    }
    None
}
