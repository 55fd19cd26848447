//! Guesses the customer of a transfer that names no invoice, from its customer number, its payer and its amount.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;
use tandem_state::config::Invoice;
use tandem_state::{State, TenantId};

use super::payers::{names, names_of, words};

/// A shorter customer number can be a year or an amount.
const NUMBER_LENGTH_MIN: usize = 5;

fn plain(word: &str) -> String {
    word.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_uppercase).collect()
}

/// Holds `None` for a key that several values share.
fn note<K: Ord, V: Copy + PartialEq>(all: &mut BTreeMap<K, Option<V>>, key: K, value: V) {
    let known = all.entry(key).or_insert(Some(value));
    *known = known.filter(|known| *known == value);
}

pub(super) struct Suggestions<'a> {
    /// The customers by their names, and by the payers whose transfers were booked for them.
    payers: BTreeMap<String, Option<TenantId>>,
    /// The customers by their numbers, without case and punctuation.
    numbers: BTreeMap<String, Option<TenantId>>,
    /// The unpaid invoices by the amounts that settle them, or them and all earlier ones.
    amounts: BTreeMap<Money, Vec<&'a Invoice>>,
}

impl<'a> Suggestions<'a> {
    pub(super) fn of(
        state: &'a State,
        owner: TenantId,
        is_customer: impl Fn(TenantId) -> bool,
    ) -> Suggestions<'a> {
        let (mut payers, mut amounts) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        let mut numbers = BTreeMap::new();
        for tenant in state.billing.accounts().keys().copied().filter(|tenant| is_customer(*tenant)) {
            let own = state.tenant(tenant).into_iter().flat_map(names_of);
            own.for_each(|name| note(&mut payers, name.concat(), tenant));
            let settings = state.billing.recipient(state, tenant);
            settings
                .into_iter()
                .for_each(|own| note(&mut numbers, plain(&own.customer_number(tenant)), tenant));
            let mut sum = Money(0);
            for (number, unpaid) in state.billing.receivables_of(tenant) {
                let Some(invoice) = state.find::<Invoice>(TenantId::PROVIDER, number) else { continue };
                sum = sum.plus(unpaid.open);
                amounts.entry(unpaid.open).or_default().push(invoice);
                if sum != unpaid.open {
                    amounts.entry(sum).or_default().push(invoice);
                }
            }
        }
        for (_, earlier) in
            state.commerce.transfers_of(owner).filter(|(_, one)| state.commerce.is_booked(one))
        {
            let own = earlier.payments.iter().filter(|(tenant, _)| is_customer(*tenant));
            own.for_each(|(tenant, _)| note(&mut payers, words(&earlier.credit.payer).concat(), *tenant));
        }
        payers.remove("");
        numbers.retain(|number, _| number.len() >= NUMBER_LENGTH_MIN);
        Suggestions { payers, numbers, amounts }
    }

    /// The customer, and its invoice that asks for the amount.
    pub(super) fn find(&self, state: &State, credit: &BankCredit) -> (Option<TenantId>, Option<&'a Invoice>) {
        let payer = if credit.payer.is_empty() { &credit.text } else { &credit.payer };
        let asking = self.amounts.get(&credit.amount).into_iter().flatten().copied();
        let asking = Vec::from_iter(asking.filter(|invoice| invoice.currency == credit.currency));
        let is_named =
            |invoice: &&&Invoice| state.tenant(invoice.tenant).is_some_and(|one| names(payer, one));
        let only = |tenants: Vec<TenantId>| {
            tenants.first().copied().filter(|one| tenants.iter().all(|id| id == one))
        };
        let quoted =
            credit.text.split([' ', ',', ';', ':']).filter_map(|word| *self.numbers.get(&plain(word))?);
        let tenant = only(quoted.collect())
            .or_else(|| self.payers.get(&words(payer).concat()).copied().flatten())
            .or_else(|| only(asking.iter().filter(is_named).map(|invoice| invoice.tenant).collect()))
            .or_else(|| only(asking.iter().map(|invoice| invoice.tenant).collect()));
        (tenant, asking.into_iter().find(|invoice| Some(invoice.tenant) == tenant))
    }
}
