//! Holds an inbound INVITE while the tenant's CRMs look the caller up and its STIR/SHAKEN signature is verified, so
//! that the first INVITE to a phone has the name and `verstat`. Both share one time limit. A name that arrives later
//! still reaches the CDR, and the phones that ring after a menu or a queue.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_integrations::crm::Lookup;
use tandem_state::crm::CrmAction;
use tandem_state::stir::{Verification, VerificationResult};
use tandem_state::{CallDirection, CallId, State};
use tandem_switching::call;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::requests::NewCall;
use tokio::time::{Instant, timeout_at};

use crate::calls::Calls;
use crate::sip::mailboxes::EndpointCommand;
use crate::sip::stir::Unverified;

/// The longest hold. It leaves a margin to the promised 500 ms.
const HOLD: Duration = Duration::from_millis(400);
/// Further calls of one endpoint ring at once.
const HELD_MAX: usize = 1_000;
/// A late name waits this often, and this long, for the call's record to be committed.
const COMMIT_POLLS: (u32, Duration) = (40, Duration::from_millis(50));

/// The progress of a lookup, for the endpoint that holds its INVITE.
pub(crate) enum LookupNews {
    /// The call may begin, with the result of its verification if that has ended.
    Release(DialogId, Option<Verification>),
    /// The CRM responded after the release.
    LateName(CallId, String),
}

/// The INVITEs that one endpoint holds, each under a provisional dialog ID that receives its CANCEL.
#[derive(Default)]
pub(crate) struct HeldCalls(HashMap<DialogId, (NewCall, Option<Lookup>)>);

impl HeldCalls {
    /// Starts the lookup and the verification of a call. Returns the call if it need not wait.
    pub(crate) fn hold(
        &mut self,
        calls: &Arc<Calls>,
        view: &State,
        id: DialogId,
        mut new: NewCall,
    ) -> Option<NewCall> {
        let start = || Lookup::start(&calls.egress, view, new.user.tenant, &new.user.party.number);
        let lookup = asks_crm(view, &new).then(start);
        let unverified = Unverified::of(view, &new);
        if unverified.is_some() {
            // This result stands if the hold ends first.
            set_verification(&mut new, VerificationResult::CertificateLate.into());
        }
        if (unverified.is_none() && lookup.as_ref().is_none_or(Lookup::is_settled))
            || self.0.len() >= HELD_MAX
        {
            return Some(named(new, lookup.as_ref()));
        }
        let sip_call_id = new.request.message.call_id().to_owned();
        tokio::spawn(follow(Arc::clone(calls), (lookup.clone(), unverified), sip_call_id, (id, new.id)));
        self.0.insert(id, (new, lookup));
        None
    }

    /// Ends a hold. The call has the name that is known by now.
    pub(crate) fn release(&mut self, id: DialogId, verification: Option<Verification>) -> Option<NewCall> {
        let (mut new, lookup) = self.0.remove(&id)?;
        verification.into_iter().for_each(|verification| set_verification(&mut new, verification));
        Some(named(new, lookup.as_ref()))
    }
}

/// Whether the call may have to wait.
pub(crate) fn is_wanted(view: &State, new: &NewCall) -> bool {
    asks_crm(view, new) || Unverified::of(view, new).is_some()
}

/// Whether a CRM is asked about this caller. The phone book comes first, and an emergency call never waits.
fn asks_crm(view: &State, new: &NewCall) -> bool {
    let tenant = new.user.tenant;
    !view.config().crms.is_empty()
        && new.route.direction == CallDirection::Inbound
        && new.originate.is_none()
        && !view.is_emergency(tenant, &new.route.to.number)
        && view.crms.contact_with_number(&view.common, tenant, &new.user.party.number).is_none()
}

fn named(mut new: NewCall, lookup: Option<&Lookup>) -> NewCall {
    if let Some(record) = lookup.and_then(Lookup::record) {
        new.user.party.name = record.name;
    }
    new
}

fn set_verification(new: &mut NewCall, verification: Verification) {
    if let Some(line) = &mut new.trunk_line {
        Arc::make_mut(line).stir.verification = Some(verification);
    }
}

async fn follow(
    calls: Arc<Calls>,
    (mut lookup, unverified): (Option<Lookup>, Option<Unverified>),
    sip_call_id: String,
    (held, call): (DialogId, CallId),
) {
    let tell = |news| calls.endpoints.command(&sip_call_id, EndpointCommand::Lookup(news));
    let deadline = Instant::now() + HOLD;
    let verification = match unverified {
        Some(unverified) => timeout_at(deadline, unverified.verify(&calls)).await.ok(),
        None => None,
    };
    // The lookup has been running meanwhile.
    let is_late = match &mut lookup {
        Some(lookup) => timeout_at(deadline, lookup.settle()).await.is_err(),
        None => false,
    };
    tell(LookupNews::Release(held, verification));
    if let Some(mut lookup) = lookup.filter(|_| is_late) {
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
            if node.cluster.view().calls.active().contains_key(&id) {
                node.propose(CrmAction::NameCaller(id, name).into()).await;
                return;
            }
            tokio::time::sleep(COMMIT_POLLS.1).await;
        }
    });
}
