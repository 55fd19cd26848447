//! Sends the push notifications of this node's calls, and tells a waiting call when its phone has registered.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_integrations::push::{Delivery, Notification, PushSender};
use tandem_state::push::PushAction;
use tandem_state::{CallId, LegId, TenantId};
use tandem_switching::Call;
use tandem_switching::call::{Input, PushRequest};
use tandem_switching::routing::push::woken_phones;

use crate::calls::Calls;
use crate::supervision::slot::Slot;

/// The head start of the 200 to a woken phone's REGISTER, which another node may be sending, over the INVITE.
const REGISTER_RESPONSE_LEAD: Duration = Duration::from_millis(150);

/// A leg that has notified a phone, by the phone's tenant and extension.
type Waiting = (TenantId, String, CallId, LegId);

#[derive(Default)]
pub(crate) struct Pushes {
    sender: PushSender,
    waiting: Mutex<BTreeSet<Waiting>>,
}

impl Pushes {
    fn waiting(&self) -> MutexGuard<'_, BTreeSet<Waiting>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends a call's notification, and follows the phone's registrations for as long as the call waits for it.
pub(crate) fn notify(calls: &Arc<Calls>, slot: &Arc<Slot<Call>>, request: PushRequest) {
    let (calls, slot) = (Arc::clone(calls), Arc::clone(slot));
    let (tenant, call) = slot.with(|call| (call.tenant(), call.id()));
    let entry = (tenant, request.target.number.clone(), call, request.leg);
    calls.pushes.waiting().insert(entry.clone());
    // The phone may have registered since the call was routed.
    wake(&calls, &slot);
    tokio::spawn(async move {
        let wait = tokio::time::sleep(Duration::from_millis(request.target.wait_ms));
        tokio::join!(wait, send(&calls, &slot, (tenant, call), &request));
        calls.pushes.waiting().remove(&entry);
    });
}

async fn send(calls: &Calls, slot: &Slot<Call>, (tenant, call): (TenantId, CallId), request: &PushRequest) {
    let target = &request.target;
    let notification = Notification {
        call: call.to_string(),
        sip_call_id: request.sip_call_id.clone(),
        caller: request.from.number.clone(),
        caller_name: request.from.name.clone(),
        extension: target.number.clone(),
        wait_seconds: target.wait_ms.div_ceil(1_000).to_string(),
    };
    let delivery = calls.pushes.sender.send(&calls.egress, tenant, &target.address, &notification).await;
    slot.answer(Input::Pushed { leg: request.leg, is_accepted: delivery == Delivery::Accepted });
    if delivery == Delivery::DeadToken {
        // If this proposal fails, the next call finds the token dead again.
        calls
            .node
            .propose(PushAction::Forget(tenant, target.number.clone(), target.address.clone()).into())
            .await;
    }
}

/// A phone of this extension has registered, at any node.
pub(crate) fn on_phone_registered(calls: &Arc<Calls>, tenant: TenantId, number: &str) {
    let first = (tenant, number.to_owned(), CallId(0), LegId(0));
    let waiting = calls.pushes.waiting();
    let own = waiting.range(first..).take_while(|(of, extension, ..)| *of == tenant && extension == number);
    for slot in own.filter_map(|(_, _, call, _)| calls.call(*call)) {
        let calls = Arc::clone(calls);
        tokio::spawn(async move {
            tokio::time::sleep(REGISTER_RESPONSE_LEAD).await;
            wake(&calls, &slot);
        });
    }
}

fn wake(calls: &Calls, slot: &Slot<Call>) {
    let inputs = calls.env.decide(|ctx| slot.with(|call| woken_phones(ctx, call)));
    inputs.into_iter().for_each(|input| slot.answer(input));
}
