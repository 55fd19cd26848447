//! The calls that each CRM lacks, which are a range in [`Cursors`], and the live events that it has got.

use tandem_encoding::Record;

use super::{Crm, Crms};
use crate::Counterpart;
use crate::calls::{CallDirection, Calls, Cdr};
use crate::config::Common;
use crate::cursors::Cursors;
use crate::ids::{CallId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};

/// Calls of all tenants that CRMs know from live events, and that are not logged yet.
const ANNOUNCED_MAX: usize = 200_000;

/// A live event of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum CallStage {
    #[n(1)]
    Started,
    #[n(2)]
    Answered,
}

impl Common {
    pub(crate) fn logs_calls_to(&self, tenant: TenantId, crm: &str) -> bool {
        self.find::<Crm>(tenant, crm).is_some_and(|crm| crm.log_calls)
    }
}

/// Extends the cursors of the tenant's CRMs over the CDR with this sequence number.
pub(crate) fn queue_for_crms(common: &Common, cursors: &mut Cursors, cdr: &Cdr, sequence: u64) {
    if common.config().crms.is_empty()
        || cdr.direction == CallDirection::Internal
        || common.is_off_net(cdr.tenant)
    {
        return;
    }
    for crm in common.all_of::<Crm>(cdr.tenant).filter(|crm| crm.log_calls) {
        cursors.queue_cdr(Counterpart::of::<Crm>(cdr.tenant, &crm.name), sequence);
    }
}

impl Crms {
    pub(crate) fn advance_crm_log(
        &mut self,
        calls: &Calls,
        cursors: &mut Cursors,
        crm: &Counterpart,
        next: u64,
        call: Option<CallId>,
    ) {
        if let Some(call) = call {
            self.announced.remove(&(crm.tenant, crm.key.clone(), call));
        }
        if cursors.advance_cdrs(crm, next) {
            self.forget_announced(crm.tenant, &crm.key, |call| !calls.active().contains_key(&call));
        }
    }

    pub(super) fn note_announced(
        &mut self,
        common: &Common,
        calls: &Calls,
        cursors: &Cursors,
        key: (TenantId, String, CallId),
        stage: CallStage,
    ) -> Outcome {
        let (tenant, crm, call) = &key;
        let is_unlogged = calls.active().get(call).is_some_and(|call| call.tenant == *tenant)
            || cursors.cdr_range(&Counterpart::of::<Crm>(*tenant, crm)).is_some();
        if !is_unlogged || !common.logs_calls_to(*tenant, crm) {
            return Ok(Reply::Done);
        }
        let announced = &mut self.announced;
        if announced.len() >= ANNOUNCED_MAX && !announced.contains_key(&key) {
            let limit = u32::try_from(ANNOUNCED_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "calls announced to CRMs".to_owned(), limit });
        }
        let known = announced.entry(key).or_insert(stage);
        *known = stage.max(*known);
        Ok(Reply::Done)
    }

    pub(super) fn forget_announced(&mut self, tenant: TenantId, crm: &str, is_over: impl Fn(CallId) -> bool) {
        let rows = self.announced.range((tenant, crm.to_owned(), CallId(0))..);
        let rows = rows.map(|(key, _)| key).take_while(|(of, name, _)| *of == tenant && name == crm);
        for key in rows.filter(|(.., call)| is_over(*call)).cloned().collect::<Vec<_>>() {
            self.announced.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::Cause;
    use crate::command::Command;
    use crate::config::ConfigChange;
    use crate::crm::CrmAction;
    use crate::fixture::*;

    fn missed_call(id: u128) -> Command {
        let Command::RefuseCall { node_epoch, mut refused } = refuse_call(id, Cause::Busy) else { panic!() };
        refused.direction = CallDirection::Inbound;
        Command::RefuseCall { node_epoch, refused }
    }

    #[test]
    fn a_cursor_exists_while_external_calls_wait_and_never_moves_back() {
        let crm = Crm { name: "sales".into(), template: "odoo".into(), ..Crm::default() };
        let logged = |next| CrmAction::Logged { tenant: TenantId(1), crm: "sales".into(), next, call: None };
        let put = |crm| configure(vec![ConfigChange::put("acme", crm)]);
        let script = [
            (missed_call(1), None),
            (put(crm.clone()), None),
            (refuse_call(2, Cause::Busy), None),
            (missed_call(3), Some((2, 3))),
            (missed_call(4), Some((2, 4))),
            (logged(3).into(), Some((3, 4))),
            (logged(2).into(), Some((3, 4))),
            (logged(4).into(), None),
            (missed_call(5), Some((4, 5))),
            (put(Crm { log_calls: false, ..crm }), None),
        ];
        let mut state = started().at_version(4);
        for ((command, expected), seq) in script.into_iter().zip(90..) {
            run(&mut state, propose(1, seq, command));
            let cursor = state.cursors.cdr_range(&Counterpart::of::<Crm>(TenantId(1), "sales"));
            assert_eq!(cursor.map(|cursor| (cursor.next, cursor.until)), expected, "{seq}");
        }
    }
}
