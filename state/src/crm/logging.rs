//! The replicated position of call logging, from which the next leader continues.

use tandem_encoding::Record;

use super::{Crm, Crms};
use crate::calls::{CallDirection, Calls, Cdr};
use crate::config::Common;
use crate::ids::{CallId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};

/// Calls of all tenants that CRMs know from live events, and that are not logged yet.
const ANNOUNCED_MAX: usize = 200_000;

/// A range of the cluster's CDRs. It holds the calls that a CRM still lacks, among those of other tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct LogCursor {
    /// The sequence number of the next CDR to read.
    #[n(1)]
    pub next: u64,
    /// The sequence number after the tenant's last CDR.
    #[n(2)]
    pub until: u64,
}

/// A live event of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum CallStage {
    #[n(1)]
    Started,
    #[n(2)]
    Answered,
}

impl Common {
    pub(super) fn logs_calls_to(&self, tenant: TenantId, crm: &str) -> bool {
        self.find::<Crm>(tenant, crm).is_some_and(|crm| crm.log_calls)
    }
}

impl Crms {
    /// Extends the cursors of the tenant's CRMs over the CDR with this sequence number.
    pub(crate) fn queue_for_crms(&mut self, common: &Common, cdr: &Cdr, sequence: u64) {
        if common.config().crms.is_empty() || cdr.direction == CallDirection::Internal {
            return;
        }
        let crms = common.all_of::<Crm>(cdr.tenant).filter(|crm| crm.log_calls);
        for crm in crms.map(|crm| crm.name.clone()).collect::<Vec<String>>() {
            let cursor = self.cursors.entry((cdr.tenant, crm));
            cursor.or_insert(LogCursor { next: sequence, until: 0 }).until = sequence.saturating_add(1);
        }
    }

    pub(crate) fn advance_crm_log(
        &mut self,
        calls: &Calls,
        tenant: TenantId,
        crm: &str,
        next: u64,
        call: Option<CallId>,
    ) -> Outcome {
        let key = (tenant, crm.to_owned());
        if let Some(call) = call {
            self.announced.remove(&(tenant, crm.to_owned(), call));
        }
        let Some(cursor) = self.cursors.get_mut(&key) else { return Ok(Reply::Done) };
        cursor.next = cursor.next.max(next);
        if cursor.next >= cursor.until {
            self.cursors.remove(&key);
            self.forget_announced(tenant, crm, |call| !calls.active().contains_key(&call));
        }
        Ok(Reply::Done)
    }

    pub(super) fn note_announced(
        &mut self,
        common: &Common,
        calls: &Calls,
        key: (TenantId, String, CallId),
        stage: CallStage,
    ) -> Outcome {
        let (tenant, crm, call) = &key;
        let is_unlogged = calls.active().get(call).is_some_and(|call| call.tenant == *tenant)
            || self.cursors.contains_key(&(*tenant, crm.clone()));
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

    pub(super) fn end_crm_log(&mut self, tenant: TenantId, crm: &str) {
        self.cursors.remove(&(tenant, crm.to_owned()));
        self.forget_announced(tenant, crm, |_| true);
    }
}

impl Crms {
    fn forget_announced(&mut self, tenant: TenantId, crm: &str, is_over: impl Fn(CallId) -> bool) {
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
            let cursor = state.crms.cursors.values().next();
            assert_eq!(cursor.map(|cursor| (cursor.next, cursor.until)), expected, "{seq}");
        }
    }
}
