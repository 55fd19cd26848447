//! The payment terms of an invoice that a direct debit collects. A debit is for one invoice.

use tandem_state::billing::money::Money;
use tandem_state::commerce::debit::Debits;
use tandem_state::{State, TenantId};

use super::Statement;
use super::amount::Amount;

impl Statement {
    /// Notes the tenant's present mandate.
    pub fn follow_mandate(&mut self, state: &State, tenant: TenantId) {
        let mandate = Debits::of(state).collecting_mandate(tenant).filter(|_| self.due.is_some());
        self.debited_account = mandate.map(|mandate| mandate.last4.clone());
    }

    /// The amount that a direct debit collects, if there is one.
    pub(super) fn debited(&self) -> Option<Amount> {
        let (own, all) = (self.amount_due, self.balance_due());
        let amount = if all.value() < own.value() { all } else { own };
        self.debited_account.as_ref().map(|_| amount).filter(|amount| amount.value() > Money(0))
    }

    pub(super) fn earlier_debt(&self) -> Option<Amount> {
        self.brought_forward.filter(|earlier| earlier.value() > Money(0))
    }

    pub(super) fn debit_notice(&self) -> Option<String> {
        let (t, amount, digits) = (self.locale(), self.debited()?, self.debited_account.as_ref()?);
        let notice = t.tr_with(
            "We will collect {amount} by direct debit from your bank account ending in {digits}, and will tell you the \
             date beforehand. Please do not transfer it.",
            &[("amount", &t.money(&self.currency, &amount)), ("digits", digits)],
        );
        let Some(earlier) = self.earlier_debt() else { return Some(notice) };
        let request = t.tr_with(
            "{amount} is still open from earlier. Please pay it, unless we have announced a direct debit for it.",
            &[("amount", &t.money(&self.currency, &earlier))],
        );
        Some(format!("{notice} {request}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_debited_invoice_asks_for_a_transfer_only_of_earlier_debt() {
        let amount = |text: &str| Amount::rounded(text.parse().unwrap(), 2);
        for (earlier, collected, is_asked) in
            [(None, "20.00", false), (Some("7"), "20.00", true), (Some("-5"), "15.00", false)]
        {
            let statement = Statement {
                due: Some("2027-02-15".into()),
                iban: "DE02120300000000202051".into(),
                amount_due: amount("20"),
                brought_forward: earlier.map(amount),
                debited_account: Some("3000".into()),
                ..Statement::blank("acme", "EUR")
            };
            let terms = statement.payment_terms();
            assert!(terms.contains(&format!("{collected} by direct debit")), "{terms}");
            let asks = [terms.contains("7.00 is still open"), statement.transfer_details("17").is_some()];
            assert_eq!(asks, [is_asked; 2], "{terms}");
        }
    }
}
