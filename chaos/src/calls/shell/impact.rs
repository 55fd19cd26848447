//! Asks for the effect of a change on the calls that have ended.

use tandem_state::billing::money::Money;
use tandem_state::config::{ConfigChange, RateDeck, ReferenceReport};
use tandem_state::{Cause, Cdr, Command, TenantId};
use tandem_switching::routing::impact::{Change, Impact, Seller, of_change};

use super::Simulation;

impl Simulation {
    /// The change that edits the customers' rate deck.
    pub(in crate::calls) fn edited_deck(&self, edit: fn(&mut RateDeck)) -> ConfigChange {
        let mut deck = self.state.find::<RateDeck>(TenantId::PROVIDER, "retail").unwrap().clone();
        edit(&mut deck);
        ConfigChange::put("", deck)
    }

    pub(in crate::calls) fn after(mut self, change: ConfigChange) -> Simulation {
        self.commit_now(Command::Configure { changes: vec![change] });
        self
    }

    pub(in crate::calls) fn impact(&self, change: &ConfigChange) -> Impact {
        let report = ReferenceReport { state: &self.state, is_for_operator: true };
        let after = report.preview(std::iter::once(change)).unwrap();
        let ctx = self.context(*self.processes.keys().next().unwrap());
        let change = Change { after: &after, rates: &[], at: ctx.now.cluster, seller: Seller::Provider };
        of_change(&ctx, &change, &mut self.cdrs.iter().cloned(), &|| false)
    }

    pub(in crate::calls) fn ended_calls(&self) -> &[Cdr] {
        &self.cdrs
    }

    /// Whether an attempt to this number has found no rate. A call goes on after that, so it may have no CDR yet.
    pub(in crate::calls) fn has_refused(&self, number: &str) -> bool {
        let attempts = self.state.calls.active().values().flat_map(|call| call.attempts.values());
        let open = attempts.filter_map(|one| Some((&one.to, one.end.as_ref()?.cause)));
        let mut all = open.chain(self.cdrs.iter().map(|cdr| (&cdr.to, cdr.cause)));
        all.any(|(to, cause)| to.number == number && cause == Cause::NoRate)
    }

    pub(in crate::calls) fn revenue(&self) -> Money {
        self.cdrs.iter().filter_map(|cdr| cdr.cost).fold(Money(0), Money::plus)
    }
}
