//! Imports of bank statements.

use tandem_state::TenantId;
use tandem_state::billing::money::Money;
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{BankAction, BankCredit, NewTransfer, TransferPart};

use super::config::CURRENCY;
use super::{Acted, Shell};
use crate::books::scenario::{CENT, DAY_MS, Step, timestamp};

impl Shell {
    /// Staff assign a transfer that names no invoice. Each command is then repeated, which must book nothing.
    pub(super) fn import_statement(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let (invoice, amount) = self.transfer_of(tenant, step);
        let (owner, date) = (
            self.state.reseller(tenant).unwrap_or(TenantId::PROVIDER),
            date_of(self.now.0 - (amount.0 / CENT % 41).unsigned_abs() * DAY_MS),
        );
        let number =
            self.state.commerce.transfers_on(owner, &date).next_back().map_or(1, |(last, _)| last + 1);
        let credit = credit_of(&date, amount);
        let (is_matched, parts) = (!invoice.is_empty(), vec![TransferPart { tenant, invoice, amount }]);
        let import =
            |parts| BankAction::Import(vec![NewTransfer { number, credit, parts, is_reversed: false }]);
        let actions = match is_matched {
            true => vec![import(parts)],
            false => vec![import(Vec::new()), BankAction::Assign(date, number, parts)],
        };
        actions.iter().try_for_each(|action| self.commit(Action::Bank(owner, action.clone())).map(drop))?;
        let id = self.state.commerce.payments_of(tenant).next_back().map_or(0, |payment| payment.id);
        self.receive((tenant, id), amount.0, false, Some(owner));
        actions.into_iter().for_each(|action| drop(self.commit(Action::Bank(owner, action))));
        Ok(())
    }
}

fn date_of(ms: u64) -> String {
    timestamp(ms).strftime("%F").to_string()
}

fn credit_of(date: &str, amount: Money) -> BankCredit {
    let (date, value_date, currency) = (date.to_owned(), date.to_owned(), CURRENCY.to_owned());
    BankCredit { date, value_date, amount, currency, ..BankCredit::default() }
}
