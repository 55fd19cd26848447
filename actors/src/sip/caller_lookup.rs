//! Holds an inbound INVITE while the tenant's CRMs look the caller up, so that the first INVITE to a phone has the
//! name. A name that arrives later still reaches the CDR, and the phones that ring after a menu or a queue.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_integrations::crm::Lookup;
use tandem_state::integrations::crm::CrmAction;
use tandem_state::{CallDirection, CallId, State};
use tandem_switching::call;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::requests::NewCall;

use crate::calls::Calls;
use crate::sip::mailboxes::EndpointCommand;

/// The longest hold. It leaves a margin to the promised 500 ms.
const HOLD: Duration = Duration::from_millis(400);
/// Further calls of one endpoint ring at once.
const HELD_MAX: usize = 1_000;
/// A late name waits this often, and this long, for the call's record to be committed.
const COMMIT_POLLS: (u32, Duration) = (40, Duration::from_millis(50));

/// The progress of a lookup, for the endpoint that holds its INVITE.
pub(crate) enum LookupNews {
    /// The call may begin.
    Release(DialogId),
    /// The CRM responded after the release.
    LateName(CallId, String),
}

/// The INVITEs that one endpoint holds, each under a provisional dialog ID that receives its CANCEL.
#[derive(Default)]
pub(crate) struct HeldCalls(HashMap<DialogId, (NewCall, Lookup)>);

impl HeldCalls {
    /// Starts the lookup of a call. Returns the call if it need not wait.
    pub(crate) fn hold(
        &mut self,
        calls: &Arc<Calls>,
        view: &State,
        id: DialogId,
        new: NewCall,
    ) -> Option<NewCall> {
        let lookup = Lookup::start(&calls.outside, view, new.user.tenant, &new.user.party.number);
        if lookup.is_settled() || self.0.len() >= HELD_MAX {
            return Some(named(new, &lookup));
        }
        let sip_call_id = new.request.message.call_id().to_owned();
        tokio::spawn(follow(Arc::clone(calls), lookup.clone(), sip_call_id, (id, new.id)));
        self.0.insert(id, (new, lookup));
        None
    }

    /// Ends a hold. The call has the name that is known by now.
    pub(crate) fn release(&mut self, id: DialogId) -> Option<NewCall> {
        self.0.remove(&id).map(|(new, lookup)| named(new, &lookup))
    }
}

/// Whether a CRM is asked about this caller. The phone book comes first, and an emergency call never waits.
pub(crate) fn is_wanted(view: &State, new: &NewCall) -> bool {
    let tenant = new.user.tenant;
    !view.config.crms.is_empty()
        && new.route.direction == CallDirection::Inbound
        && new.originate.is_none()
        && !view.is_emergency(tenant, &new.route.to.number)
        && view.contact_with_number(tenant, &new.user.party.number).is_none()
}

fn named(mut new: NewCall, lookup: &Lookup) -> NewCall {
    if let Some(record) = lookup.record() {
        new.user.party.name = record.name;
    }
    new
}

async fn follow(
    calls: Arc<Calls>,
    mut lookup: Lookup,
    sip_call_id: String,
    (held, call): (DialogId, CallId),
) {
    let tell = |news| calls.endpoints.command(&sip_call_id, EndpointCommand::Lookup(news));
    let is_late = tokio::time::timeout(HOLD, lookup.settle()).await.is_err();
    tell(LookupNews::Release(held));
    if is_late {
        metrics::counter!("tandem_crm_lookups_late_total").increment(1);
        lookup.settle().await;
        lookup.record().into_iter().for_each(|record| tell(LookupNews::LateName(call, record.name)));
    }
}

/// Gives a running call its caller's name.
pub(crate) fn name_late(calls: &Arc<Calls>, id: CallId, name: String) {
    let Some(slot) = calls.call(id) else { return };
    let _ = slot.send(call::Input::CallerNamed(name.clone()));
    let node = Arc::clone(&calls.node);
    tokio::spawn(async move {
        for _ in 0..COMMIT_POLLS.0 {
            if node.cluster.view().calls.active.contains_key(&id) {
                node.propose(CrmAction::NameCaller(id, name).into()).await;
                return;
            }
            tokio::time::sleep(COMMIT_POLLS.1).await;
        }
    });
}
