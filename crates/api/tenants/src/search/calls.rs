//! Finds active calls by a party's number, and any call by its ID.

use tandem_api_core::guards::calls::involves;
use tandem_api_core::views::{SearchKind, SearchResultView};
use tandem_state::{Call, Cdr, Party, TenantId};

use super::term::Rank;
use super::{Ranked, Search, best};

impl Search {
    pub(super) fn active_calls(&self) -> Ranked {
        let (session, wanted) = (&self.session, self.term.call_id());
        let is_visible = |call: &&Call| {
            session.can_see_tenant(call.tenant)
                && session.only_extension().is_none_or(|own| involves(&session.view, call, own))
        };
        let rank = |call: &Call| {
            let (from, to) = session.view.calls.present_parties(call);
            let parties = [from, to, &call.from, &call.to].map(|party| self.term.in_number(&party.number));
            parties.into_iter().flatten().chain((wanted == Some(call.id)).then_some(Rank::Exact)).min()
        };
        let calls = session.view.calls.active().values().filter(is_visible);
        let mut results = Vec::new();
        for (found, call) in best(calls.filter_map(|call| Some((rank(call)?, call)))) {
            let parties = session.view.calls.present_parties(call);
            results.push((found, self.call(call.tenant, call.id.to_string(), parties, "Active call")));
        }
        results
    }

    pub(super) fn ended_call(&self, cdrs: &[Cdr]) -> Option<SearchResultView> {
        let cdr = cdrs.iter().find(|cdr| self.session.sees_cdr(cdr))?;
        Some(self.call(cdr.tenant, cdr.call.to_string(), (&cdr.from, &cdr.to), "Ended call"))
    }

    fn call(
        &self,
        tenant: TenantId,
        key: String,
        (from, to): (&Party, &Party),
        detail: &str,
    ) -> SearchResultView {
        let (tenant, label) =
            (Some(self.session.view.tenant_name(tenant)), format!("{} to {}", from.number, to.number));
        SearchResultView { kind: SearchKind::Call, tenant, key, label, detail: detail.to_owned() }
    }
}
