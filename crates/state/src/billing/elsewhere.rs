//! The credit that two clusters divide while a tenant moves between them. Neither can spend the other's part, so their
//! calls together cannot overdraw the account.

use super::money::Money;
use super::{Billing, ChargeKind};
use crate::calls::Cdr;
use crate::ids::TenantId;

impl Billing {
    pub(crate) fn set_elsewhere(&mut self, tenant: TenantId, credit: Money) {
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.elsewhere = credit.max(Money(0));
        }
    }

    /// Adds a CDR's costs to what its payers cannot spend here, or subtracts them once they are booked.
    pub(crate) fn count_elsewhere(&mut self, cdr: &Cdr, change: fn(Money, Money) -> Money) {
        let Some((charge, answer)) = cdr.charge.as_ref().zip(cdr.answer) else { return };
        let seconds = cdr.billed_s.min(charge.paid_s);
        let resold =
            charge.reseller_charges().map(|level| (level.reseller, level.charge.price(answer, seconds)));
        for (payer, cost) in resold.chain([(cdr.tenant, cdr.cost)]) {
            let cost = self.with_added_tax(payer, ChargeKind::Calls, cost.unwrap_or_default());
            let former = self.accounts.get(&payer).map(|account| account.elsewhere).unwrap_or_default();
            self.set_elsewhere(payer, change(former, cost));
        }
    }
}
