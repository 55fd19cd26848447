//! Errands run here, each as a task of its own ([`tandem_switching::requests::task`]). One that panics ends alone; its phone asks again.
//!
//! Registrations that need the log stand in line for it: `switching::intake` says who gets a place.

use std::sync::Arc;
use std::time::Duration;

use tandem_switching::endpoint;
use tandem_switching::requests::task::{Errand, Input, Output};

use crate::presence::subscriptions;
use crate::registrations::phone_status::phone_status;
use crate::shared::Shared;

/// How long a node may take to apply what a quorum had acknowledged.
const CATCH_UP_WAIT: Duration = Duration::from_secs(2);

/// Runs an errand to its end.
pub(crate) fn run(shared: &Arc<Shared>, mut errand: Box<dyn Errand>) {
    let shared = Arc::clone(shared);
    tokio::spawn(async move { drive(&shared, &mut *errand).await });
}

/// Runs one that has a place in the line for the log.
pub(crate) fn enlist(shared: &Arc<Shared>, mut errand: Box<dyn Errand>) {
    let place = Place(Arc::clone(shared));
    tokio::spawn(async move {
        let shared = &place.0;
        let turn = shared.turns.acquire().await;
        shared.decide(|known| errand.handle_input(known, Input::Turn));
        drive(shared, &mut *errand).await;
        drop(turn);
    });
}

/// A place of one registration; given back when it is dropped, whatever became of it.
struct Place(Arc<Shared>);

impl Drop for Place {
    fn drop(&mut self) {
        let now_ms = self.0.now().steady_ms;
        self.0.receive(|reception| reception.intake.done(now_ms));
    }
}

/// Brings the gauges of the line up to date.
#[expect(clippy::cast_precision_loss, reason = "gauges are floats; counts stay far below 2^52")]
pub(crate) fn refresh_gauges(shared: &Shared) {
    let ((in_hand, rate, in_flight_max), _) = shared.receive(|reception| {
        let intake = &reception.intake;
        (intake.in_hand(), intake.rate(), intake.in_flight_max())
    });
    let in_flight = in_flight_max.saturating_sub(shared.turns.available_permits());
    metrics::gauge!("tandem_register_in_flight").set(in_flight as f64);
    metrics::gauge!("tandem_register_queue").set(in_hand.saturating_sub(in_flight) as f64);
    metrics::gauge!("tandem_register_rate").set(rate as f64);
}

async fn drive(shared: &Arc<Shared>, errand: &mut dyn Errand) {
    while !errand.is_finished() {
        if let Some(output) = errand.poll_output() {
            if let Some(input) = carry_out(shared, output).await {
                shared.decide(|known| errand.handle_input(known, input));
            }
            continue;
        }
        let Some(at_ms) = errand.poll_timeout() else { return };
        tokio::time::sleep(Duration::from_millis(at_ms.saturating_sub(shared.now().steady_ms))).await;
        shared.decide(|known| errand.handle_timeout(known));
    }
}

async fn carry_out(shared: &Arc<Shared>, output: Output) -> Option<Input> {
    match output {
        Output::Propose(command) => return Some(Input::Proposed(shared.propose(*command).await)),
        Output::CatchUp => {
            let acknowledged = shared.cluster.read_index().await;
            let is_there = match acknowledged {
                Ok(position) => shared.cluster.wait_applied(position, CATCH_UP_WAIT).await,
                Err(_) => false,
            };
            return Some(Input::CaughtUp(is_there));
        }
        Output::AskPhones(bindings) => return Some(Input::Phones(phone_status(shared, &bindings).await)),
        Output::Answer(request, answer) => {
            shared.endpoints.tell(endpoint::Input::Answer { request: *request, answer });
        }
        Output::Bound(binding, granted_s) => shared.hold(&binding, Some(granted_s)),
        Output::Refreshed(id, seconds) => shared.refreshed(&id, seconds),
        Output::Notify(tenant, watch, flow) => subscriptions::subscribed(shared, tenant, *watch, flow),
    }
    None
}
