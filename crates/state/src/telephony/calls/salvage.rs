//! Salvages CDRs that a lost node wrote and this cluster never received.

use tandem_callflow::reason;

use crate::apply::{ApplyStep, Publication};
use crate::billing::Billing;
use crate::bounds::{invalid, truncate, truncate_party};
use crate::calls::{Calls, Cdr, Initiator};
use crate::config::Common;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tenants::feature_codes::ACCOUNT_CODE_MAX;

impl Calls {
    /// Archives and bills a salvaged CDR. Refuses it if the call is still active here, because that call writes its own
    /// CDRs.
    pub(crate) fn salvage(
        &self,
        common: &Common,
        billing: &mut Billing,
        step: &mut ApplyStep<'_>,
        cdr: &Cdr,
    ) -> Outcome {
        if cdr.id != format!("{}-{}", cdr.call, cdr.attempt) {
            return Err(invalid("id", reason!(Mismatch, "is not that of its call and attempt")));
        }
        if common.tenant(cdr.tenant).is_none() {
            return Err(Refusal::NoTenant(cdr.tenant.to_string()));
        }
        if cdr.currency.len() > CURRENCY_MAX {
            return Err(invalid(
                "currency",
                reason!(
                    BadCurrency,
                    "is not an ISO 4217 code, such as GBP",
                    was = "is no ISO 4217 code, such as GBP"
                ),
            ));
        }
        if self.active.contains_key(&cdr.call) {
            return Err(Refusal::Exists(format!("call {}", cdr.call)));
        }
        step.effects.push(Publication::Audit(format!("salvage CDR {}", cdr.id)));
        let mut cdr = Cdr { from: truncate_party(&cdr.from), to: truncate_party(&cdr.to), ..cdr.clone() };
        cdr.summary = cdr.summary.as_deref().map(super::CallSummary::bounded);
        cdr.account_code = truncate(&cdr.account_code, ACCOUNT_CODE_MAX).to_owned();
        // The call took place, but this cluster has not billed it.
        if billing.accounts().contains_key(&cdr.tenant) {
            billing.settle(common, step, &mut cdr, Initiator::Payer);
        }
        step.effects.push(Publication::Cdr(Box::new(cdr)));
        Ok(Reply::Done)
    }
}

/// The length of an ISO 4217 code.
const CURRENCY_MAX: usize = 3;

#[cfg(test)]
mod tests {
    use crate::archive::ArchivePayload;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::*;

    /// A CDR as another cluster would have written it.
    fn lost() -> Cdr {
        let mut other = started();
        cdrs(&run_at(&mut other, 10_000, propose(1, 90, refuse_call(5, Cause::UnknownNumber)))).remove(0)
    }

    fn salvage(cdr: Cdr) -> Command {
        Command::Salvage { cdr: Box::new(cdr) }
    }

    #[test]
    fn a_salvaged_cdr_is_archived_and_audited() {
        let mut state = started();
        let applied = run(&mut state, propose(1, 90, salvage(lost())));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
        assert_eq!(cdrs(&applied), [lost()]);
        let audited = applied.archive.iter().any(|archived| match &archived.record.payload {
            ArchivePayload::Audit(audit) => audit.action == format!("salvage CDR {}", lost().id),
            ArchivePayload::Cdr(_)
            | ArchivePayload::Event(_)
            | ArchivePayload::Entry(_)
            | ArchivePayload::Chat(_)
            | ArchivePayload::Queue(_)
            | ArchivePayload::Lost => false,
        });
        assert!(audited, "{applied:?}");
    }

    #[test]
    fn a_cdr_of_an_active_call_or_unknown_tenant_or_with_a_wrong_id_is_refused() {
        let mut state = started();
        run(&mut state, propose(1, 90, create_call(1)));
        let up = Cdr { id: format!("{}-1", CallId(1)), call: CallId(1), ..lost() };
        let no_tenant = Cdr { tenant: TenantId(7), ..lost() };
        let wrong = Cdr { id: "x".into(), ..lost() };
        let mut seq = 90;
        let outcomes = [up, no_tenant, wrong].map(|cdr| {
            seq += 1;
            run(&mut state, propose(1, seq, salvage(cdr)))
        });
        let refused =
            outcomes.iter().all(|applied| applied.outcomes[0].is_err() && applied.archive.is_empty());
        assert!(refused, "{outcomes:?}");
    }
}
