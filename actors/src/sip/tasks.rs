//! Runs request tasks ([`tandem_switching::requests::task`]), each as a Tokio task. A panic ends only that task, and
//! the phone retries.
//!
//! REGISTERs that need a Raft commit are queued. The intake machine in `tandem_switching` decides which ones are
//! admitted.

use std::sync::Arc;
use std::time::Duration;

use tandem_switching::endpoint;
use tandem_switching::requests::task::{Input, Output, RequestTask};

use crate::environment::Environment;
use crate::node::LocalNode;
use crate::presence::subscriptions::{self, Subscriptions};
use crate::registrations::Registrations;
use crate::registrations::phone_status::phone_status;
use crate::registrations::propagation::Propagation;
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
    pub(crate) subscriptions: Arc<Subscriptions>,
    pub(crate) propagation: Propagation,
}

/// Runs a task to completion.
pub(crate) fn run(tasks: &Arc<Tasks>, mut task: Box<dyn RequestTask>) {
    let tasks = Arc::clone(tasks);
    tokio::spawn(async move { drive(&tasks, &mut *task).await });
}

/// Runs an admitted REGISTER's task once a permit is free.
pub(crate) fn enqueue(tasks: &Arc<Tasks>, mut task: Box<dyn RequestTask>) {
    let slot = RegisterSlot(Arc::clone(tasks));
    tokio::spawn(async move {
        let tasks = &slot.0;
        let permit = tasks.admission.register_permits.acquire().await;
        tasks.env.decide(|ctx| task.handle_input(ctx, Input::Start));
        drive(tasks, &mut *task).await;
        drop(permit);
    });
}

/// One REGISTER's slot in the queue. It is released on drop, whatever the outcome.
struct RegisterSlot(Arc<Tasks>);

impl Drop for RegisterSlot {
    fn drop(&mut self) {
        let now_ms = self.0.node.now().steady_ms;
        self.0.admission.with_machine(|reception| reception.pacer.release(now_ms));
    }
}

/// Updates the gauges of the REGISTER queue.
#[expect(clippy::cast_precision_loss, reason = "gauges are floats; counts stay far below 2^52")]
pub(crate) fn refresh_gauges(tasks: &Tasks) {
    let ((admitted, rate, in_flight_max), _) = tasks.admission.with_machine(|reception| {
        let intake = &reception.pacer;
        (intake.pending(), intake.rate(), intake.in_flight_max())
    });
    let in_flight = in_flight_max.saturating_sub(tasks.admission.register_permits.available_permits());
    metrics::gauge!("tandem_register_in_flight").set(in_flight as f64);
    metrics::gauge!("tandem_register_queue").set(admitted.saturating_sub(in_flight) as f64);
    metrics::gauge!("tandem_register_rate").set(rate as f64);
}

async fn drive(tasks: &Arc<Tasks>, task: &mut dyn RequestTask) {
    let mut has_bound = false;
    while !task.is_finished() {
        if let Some(output) = task.poll_output() {
            has_bound |= matches!(output, Output::Bound(..));
            if let Some(input) = carry_out(tasks, output, has_bound).await {
                tasks.env.decide(|ctx| task.handle_input(ctx, input));
            }
            continue;
        }
        let Some(at_ms) = task.poll_timeout() else { return };
        tokio::time::sleep(Duration::from_millis(at_ms.saturating_sub(tasks.node.now().steady_ms))).await;
        tasks.env.decide(|ctx| task.handle_timeout(ctx));
    }
}

/// `has_bound`: the task has committed a binding.
async fn carry_out(tasks: &Arc<Tasks>, output: Output, has_bound: bool) -> Option<Input> {
    match output {
        Output::Propose(command) => return Some(Input::Proposed(tasks.node.propose(*command).await)),
        Output::CatchUp => {
            let acknowledged = tasks.node.cluster.read_index().await;
            let is_caught_up = match acknowledged {
                Ok(position) => tasks.node.cluster.wait_applied(position, CATCH_UP_WAIT).await,
                Err(_) => false,
            };
            return Some(Input::CaughtUp(is_caught_up));
        }
        Output::QueryPhones(bindings) => {
            return Some(Input::Phones(phone_status(&tasks.env, &bindings).await));
        }
        Output::Answer(request, answer) if has_bound => {
            // The wait runs in a task of its own, so that it holds no REGISTER permit.
            let tasks = Arc::clone(tasks);
            tokio::spawn(async move {
                tasks.propagation.wait(&tasks.node.cluster).await;
                tasks.endpoints.send(endpoint::Input::Answer { request: *request, answer });
            });
        }
        Output::Answer(request, answer) => {
            tasks.endpoints.send(endpoint::Input::Answer { request: *request, answer });
        }
        Output::Bound(binding, granted_s) => tasks.registrations.on_bound(&binding, Some(granted_s)),
        Output::Refreshed(id, seconds) => tasks.registrations.on_refreshed(&id, seconds),
        Output::Notify(tenant, subscription, flow, trigger) => {
            subscriptions::on_subscribed(&tasks.subscriptions, tenant, *subscription, flow, trigger)
        }
    }
    None
}
