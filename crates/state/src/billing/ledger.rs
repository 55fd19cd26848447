//! The ledger: top-ups, refunds, adjustments and re-rating. A balance changes only through a ledger entry.

use std::sync::Arc;

use tandem_callflow::reason;

use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::billing::{
    Account, Billing, Booking, Books, CallUsage, ChargeKind, Corrected, Correction, Creditor, Day, EntryKind,
    LedgerEntry, NewEntry, ReversedSubject, Treatment, legacy, refund_room,
};
use crate::bounds::{ACTION_MAX, CORRECTIONS_MAX, check_len, check_non_blank_len, invalid};
use crate::config::{Common, Issuer};
use crate::event::EventKind;
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

/// The parts of a [`Booking`] that an entry's author gives. The entry and the account supply the rest.
#[derive(Debug, Clone, Default)]
pub(super) struct Facts {
    pub(super) treatment: Option<Arc<Treatment>>,
    pub(super) creditor: Option<Creditor>,
    pub(super) product: Option<ChargeKind>,
    pub(super) call: Option<CallUsage>,
    pub(super) customer: String,
    pub(super) corrects: Option<Corrected>,
    pub(super) invoice: String,
    pub(super) value_date: String,
    /// The accounting date, if it is not today.
    pub(super) date: Option<Day>,
    pub(super) gateway: String,
    pub(super) reverses: Option<u64>,
}

/// The known facts of money that has arrived.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Receipt<'a> {
    /// The invoice that it pays first, or empty.
    pub(crate) invoice: &'a str,
    /// Empty if it is unknown.
    pub(crate) value_date: &'a str,
    pub(crate) date: Option<Day>,
    /// The seller whose bank account or gateway has received it.
    pub(crate) payee: Option<TenantId>,
    /// Empty for a bank transfer.
    pub(crate) gateway: &'a str,
}

impl State {
    /// Posts a top-up, refund or adjustment. It cannot take credit that active calls have reserved.
    pub(crate) fn post_manual_entry(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        requested: &NewEntry,
        corrects: Option<Corrected>,
    ) -> Outcome {
        let name = self.tenant(tenant).map(|config| config.name.clone());
        let name = name.ok_or_else(|| Refusal::NoTenant(tenant.to_string()))?;
        let account =
            self.billing.accounts.get(&tenant).ok_or_else(|| Refusal::NoSuch(format!("account {name}")))?;
        let fits = match requested.kind {
            EntryKind::TopUp | EntryKind::Refund => requested.amount > Money(0),
            EntryKind::Adjustment => requested.amount != Money(0),
            _ => {
                return Err(invalid(
                    "kind",
                    reason!(
                        Reserved,
                        "is reserved for the switch: use top_up, refund or adjustment",
                        was = "is written by the switch itself: say top_up, refund or adjustment"
                    ),
                ));
            }
        };
        if !fits {
            return Err(invalid("amount", reason!(OutOfRange, "can't be {}", requested.amount)));
        }
        check_non_blank_len("reason", &requested.reason, ACTION_MAX)?;
        check_len("cdr", &requested.cdr, ACTION_MAX)?;
        if account.balance.0.checked_add(requested.amount.0).is_none() {
            return Err(invalid(
                "amount",
                reason!(
                    OutOfRange,
                    "exceeds the largest possible balance",
                    was = "is more than an account can have"
                ),
            ));
        }
        if requested.amount < Money(0)
            && self.billing.available_credit(&self.common, &self.commerce, tenant).0
                < requested.amount.0.saturating_neg()
        {
            return Err(Refusal::NoCredit);
        }
        refund_room::check(self, corrects.iter().map(|charge| (tenant, charge, requested.amount)))?;
        self.billing.start_books(&self.common, tenant);
        let settles = requested.kind != EntryKind::Refund && requested.amount > Money(0);
        let facts =
            if settles { self.billing.facts_of_credit(&self.common, tenant, "") } else { Facts::default() };
        let facts = Facts { corrects, ..facts };
        let (number, balance) = self.billing.post(&self.common, step, tenant, requested.clone(), facts);
        step.effects.push(Publication::Audit(format!("enter {} into account {name}", requested.amount)));
        if requested.kind == EntryKind::Refund {
            self.use_refund(step, tenant);
            return Ok(Reply::Entered(number, balance));
        }
        let mut settled = requested.amount;
        if requested.kind == EntryKind::Adjustment {
            self.billing.add_goodwill(tenant, requested.amount);
            // An adjustment may undo another one, so it first reduces the debt that is on no invoice.
            if requested.amount > Money(0) && self.billing.knows_debt(tenant) {
                settled = self.billing.take_covered(&self.common, tenant);
            }
        }
        if requested.amount > Money(0) {
            self.use_credit(step, tenant, "", settled);
        }
        Ok(Reply::Entered(number, balance))
    }

    /// Posts the differences of re-rated calls. `after` is the number of re-ratings that the proposer has seen, so a
    /// repeated or concurrent request is refused.
    pub(crate) fn rerate(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        after: u64,
        corrections: &[Correction],
        reason: &str,
    ) -> Outcome {
        let name = self.tenant(tenant).map(|config| config.name.clone());
        let name = name.ok_or_else(|| Refusal::NoTenant(tenant.to_string()))?;
        let account =
            self.billing.accounts.get(&tenant).ok_or_else(|| Refusal::NoSuch(format!("account {name}")))?;
        if account.reratings != after {
            return Err(Refusal::Exists(format!("a later correction of the calls of {name}")));
        }
        if corrections.is_empty() || corrections.len() > CORRECTIONS_MAX {
            return Err(invalid(
                "corrections",
                reason!(
                    BadList as out_of_range(least = 1, most = CORRECTIONS_MAX),
                    "are not {least} to {CORRECTIONS_MAX}"
                ),
            ));
        }
        check_non_blank_len("reason", reason, ACTION_MAX)?;
        let reseller = self.reseller(tenant);
        for Correction { payer, cdr, amount, .. } in corrections {
            check_non_blank_len("cdr", cdr, ACTION_MAX)?;
            let balance = self.billing.accounts.get(payer).map(|account| account.balance);
            let balance = balance.filter(|_| *payer == tenant || Some(*payer) == reseller);
            let balance =
                balance.ok_or_else(|| invalid("payer", reason!(Mismatch, "does not pay for these calls")))?;
            if *amount == Money(0) || balance.0.checked_add(amount.0).is_none() {
                return Err(invalid("amount", reason!(OutOfRange, "can't be {amount}")));
            }
        }
        let refunds =
            corrections.iter().filter_map(|one| Some((one.payer, one.corrects.as_ref()?, one.amount)));
        refund_room::check(self, refunds)?;
        for Correction { payer, cdr, amount, corrects } in corrections {
            let entry = NewEntry {
                kind: EntryKind::Call,
                amount: *amount,
                cdr: cdr.clone(),
                reason: reason.to_owned(),
            };
            let customer = if *payer == tenant { String::new() } else { name.clone() };
            let facts = Facts { customer, corrects: corrects.clone(), ..Facts::default() };
            self.billing.post(&self.common, step, *payer, entry, facts);
        }
        for payer in std::iter::once(tenant).chain(reseller) {
            self.use_refund(step, payer);
        }
        self.billing.accounts.entry(tenant).or_default().reratings = after.saturating_add(1);
        // A resold call has one correction for the tenant and one for the reseller.
        let calls = corrections.chunk_by(|one, next| one.cdr == next.cdr).count();
        step.effects.push(Publication::Audit(format!("rate {calls} calls of tenant {name} anew")));
        Ok(Reply::Done)
    }
}

/// Posts the balance that a tenant brings from another system. Unlike other debits by staff, a debt needs no credit.
pub(crate) fn post_opening_adjustment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    amount: Money,
) -> Result<(), Refusal> {
    let entry = NewEntry::of(EntryKind::Adjustment, amount, "opening balance".to_owned());
    if amount > Money(0) {
        state.post_manual_entry(step, tenant, &entry, None)?;
    } else if amount < Money(0) {
        state.billing.post_entry(&state.common, step, tenant, entry);
        state.billing.add_goodwill(tenant, amount);
    }
    Ok(())
}

impl Billing {
    /// Creates the tenant's account if it has none yet. The opening balance is posted only then.
    pub(crate) fn open_account(&mut self, common: &Common, step: &mut ApplyStep<'_>, tenant: TenantId) {
        let Some(terms) = common.tenant(tenant).and_then(|config| config.account.as_deref()) else { return };
        let amount = terms.balance;
        if !self.accounts.contains_key(&tenant) {
            self.accounts.insert(tenant, Account::default());
            let (cdr, reason) = Default::default();
            self.post_entry(common, step, tenant, NewEntry { kind: EntryKind::Opening, amount, cdr, reason });
        }
    }

    /// Posts an entry that concerns no call, unless its amount is zero.
    pub(crate) fn book(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        kind: EntryKind,
        amount: Money,
        reason: &str,
    ) {
        if !amount.is_zero() {
            self.post_entry(
                common,
                step,
                tenant,
                NewEntry { kind, amount, cdr: String::new(), reason: reason.to_owned() },
            );
        }
    }

    /// Posts the entry of a payment, and returns the books that have it.
    pub(crate) fn book_payment(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        entry: NewEntry,
        Receipt { invoice, value_date, date, payee, gateway }: Receipt<'_>,
    ) -> Option<Creditor> {
        self.start_books(common, tenant);
        if let Some(payee) = payee.filter(|_| !legacy::ignores_payees(common))
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.books.claims.admit_payee(common.time, payee);
        }
        let creditor =
            self.claims_on(tenant).filter(|_| !legacy::ignores_payees(common)).and_then(|claims| {
                let settled = self.facts_of_credit(common, tenant, invoice).creditor;
                claims.receiver(settled, payee)
            });
        let facts = match &creditor {
            Some(creditor) => self.facts_in(tenant, creditor),
            None => self.facts_of_credit(common, tenant, invoice),
        };
        let (value_date, gateway) = (value_date.to_owned(), gateway.to_owned());
        self.post(common, step, tenant, entry, Facts { value_date, date, gateway, ..facts });
        creditor
    }

    /// Posts the reversal of a payment in the books that have the payment.
    pub(crate) fn book_reversal(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        entry: NewEntry,
        (creditor, date, gateway): (Option<&Creditor>, Option<Day>, &str),
    ) {
        let facts = creditor.map(|creditor| self.facts_in(tenant, creditor)).unwrap_or_default();
        self.post(common, step, tenant, entry, Facts { date, gateway: gateway.to_owned(), ..facts });
    }

    /// Posts an entry. Returns its number and the new balance.
    pub(crate) fn post_entry(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        entry: NewEntry,
    ) -> (u64, Money) {
        self.post(common, step, tenant, entry, Facts::default())
    }

    /// Posts a charge, or the refund of the one that it `corrects`, unless its amount is zero. From version 5 on,
    /// returns what a later refund needs.
    pub(crate) fn book_charge(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        payer: TenantId,
        entry: NewEntry,
        product: ChargeKind,
        corrects: Option<Corrected>,
    ) -> Option<Corrected> {
        if entry.amount.is_zero() {
            return None;
        }
        let facts = Facts { product: Some(product), corrects, ..Facts::default() };
        let (entry, _) = self.post(common, step, payer, entry, facts);
        let treatment = self.accounts.get(&payer)?.books.treatment.clone()?;
        Some(Corrected { entry, at: step.now, treatment: Some(treatment), call: None })
    }

    /// Appends an entry, and warns if it makes the balance low.
    pub(super) fn post(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        entry: NewEntry,
        facts: Facts,
    ) -> (u64, Money) {
        if let Some(line) = common.tenant(tenant).and_then(|config| config.account.as_ref()?.warn_below) {
            let (former, entries) =
                self.accounts.get(&tenant).map_or((Money(0), 0), |one| (one.balance, one.entries));
            let balance = former.plus(entry.amount);
            if balance < line && (former >= line || entries == 0) {
                step.event(Some(tenant), EventKind::AccountLow(balance));
            }
        }
        self.append(common, step, tenant, entry, facts)
    }

    /// The only place where a balance changes. Returns the entry's number and the new balance.
    pub(super) fn append(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        entry: NewEntry,
        facts: Facts,
    ) -> (u64, Money) {
        self.start_books(common, tenant);
        let corrected = facts.corrects.as_ref().and_then(|charge| self.number_with(common, tenant, charge));
        let account = self.accounts.entry(tenant).or_default();
        let date = facts.date;
        let mut booking = account.books.book(common, tenant, &entry, facts);
        if let Some(booking) = &mut booking {
            booking.undue = account.undue_debits();
            if !legacy::predates_dates(common) {
                account.date_booking(&self.closed_books, step.now, booking, date);
            }
        }
        if let Some(Booking { treatment, product: Some(kind), corrects: Some(charge), .. }) =
            booking.as_deref()
            && entry.amount > Money(0)
        {
            account.note_refund(
                corrected,
                charge,
                &ReversedSubject::of_refund(&entry, charge),
                entry.amount.plus(treatment.added_tax(*kind, entry.amount)),
            );
        }
        account.balance = account.balance.plus(entry.amount);
        account.entries = account.entries.saturating_add(1);
        let (number, balance) = (account.entries, account.balance);
        let author = step.principal.clone();
        let entry = LedgerEntry { tenant, number, at: step.now, entry, balance, author, booking };
        step.effects.push(Publication::LedgerEntry(Box::new(entry)));
        (number, balance)
    }
}

impl Books {
    /// Completes an entry's booking, and adds a charge to the running period. `None` until the books are started.
    fn book(
        &mut self,
        common: &Common,
        tenant: TenantId,
        entry: &NewEntry,
        facts: Facts,
    ) -> Option<Box<Booking>> {
        let current = self.treatment.clone()?;
        let (gateway, reverses) = (facts.gateway.clone(), facts.reverses);
        let Facts { treatment, creditor, product, call, customer, corrects, invoice, value_date, .. } = facts;
        let original =
            corrects.as_ref().and_then(|one| self.treatment_of_corrected(common, tenant, one, &current));
        let treatment = treatment.or(original).unwrap_or(current);
        let of_call = corrects.as_ref().and_then(|charge| charge.call).map(|(kind, _)| kind);
        let product = product.or(of_call).or_else(|| entry.product());
        if let Some(kind) = product.filter(|_| treatment.is_invoiced()) {
            match reverses {
                Some(_) if entry.amount > Money(0) => self.remove_charge(&treatment, kind, entry.amount),
                Some(credit) if self.is_running(credit) => {
                    let currency = common.tenant(tenant).map_or("", |config| &config.currency);
                    self.remove_credit(&treatment, kind, entry.amount.negated(), currency);
                }
                _ => self.add_charge(common, tenant, &treatment, kind, entry.amount.negated()),
            }
        }
        let creditor = creditor.unwrap_or_else(|| self.claims.creditor_of(&treatment.issuer));
        let (reseller, other_balances) = (creditor.reseller, self.claims.add(&creditor, entry.amount));
        Some(Box::new(Booking {
            treatment,
            product,
            call,
            customer,
            corrects,
            invoice,
            reseller,
            other_balances,
            value_date,
            gateway,
            reverses,
            ..Booking::default()
        }))
    }

    /// The treatment with which a refund of this charge would be booked.
    pub(super) fn treatment_of_refund(
        &self,
        common: &Common,
        tenant: TenantId,
        charge: &Corrected,
    ) -> Option<Arc<Treatment>> {
        let current = self.treatment.clone()?;
        self.treatment_of_corrected(common, tenant, charge, &current).or(Some(current))
    }

    /// A correction has the taxes of its charge. If that charge's issuer is deleted, the current one takes its place.
    fn treatment_of_corrected(
        &self,
        common: &Common,
        tenant: TenantId,
        corrected: &Corrected,
        current: &Treatment,
    ) -> Option<Arc<Treatment>> {
        let invoiced = || match common.invoice_with(tenant, corrected) {
            Some(invoice) => invoice.former_treatment(&current.issuer).map(Arc::new),
            // A month that was billed without an invoice had no issuer and no tax.
            None => (corrected.at < self.billed_before).then(Arc::default),
        };
        let replaced = common.invoice_with(tenant, corrected).and_then(|invoice| invoice.replaces.as_ref());
        let booked = replaced.map(|one| &one.treatment).or(corrected.treatment.as_ref());
        let original = booked.cloned().or_else(invoiced).or_else(|| self.first_treatment.clone())?;
        if !original.is_invoiced() || common.find::<Issuer>(TenantId::PROVIDER, &original.issuer).is_some() {
            return Some(original);
        }
        Some(Arc::new(Treatment { issuer: current.issuer.clone(), ..Treatment::clone(&original) }))
    }
}

impl Billing {
    pub(crate) fn account_of<'a>(
        &'a self,
        common: &'a Common,
        tenant: TenantId,
    ) -> Result<&'a Account, Refusal> {
        let account = common.known_tenant(tenant)?.account.as_ref().and(self.accounts.get(&tenant));
        account.ok_or_else(|| {
            Refusal::PaymentRequired(reason!(
                NotAllowed,
                "the tenant has no account; ask your provider for one"
            ))
        })
    }
}

impl Billing {
    /// Books an amount for the tenant, and one for its reseller.
    pub(crate) fn book_one_time_fee(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (own, resold): (Money, Option<(TenantId, Money)>),
        reason: &str,
    ) {
        self.book(common, step, tenant, EntryKind::Order, own, reason);
        if let Some((reseller, amount)) = resold {
            self.book(
                common,
                step,
                reseller,
                EntryKind::Order,
                amount,
                &format!("{}: {reason}", common.tenant_name(tenant)),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archive::ArchivePayload;
    use crate::command::Command;
    use crate::fixture::*;

    const ACME: TenantId = TenantId(1);

    fn manual_entry(kind: EntryKind, amount: &str) -> Command {
        let (amount, reason) = (amount.parse().unwrap(), "paid by bank".to_owned());
        Command::PostEntry { tenant: ACME, entry: NewEntry { kind, amount, cdr: String::new(), reason } }
    }

    #[test]
    fn each_change_of_a_balance_is_an_entry_with_its_author() {
        let mut state = with_account("1.00");
        let applied = run(&mut state, propose(1, 90, manual_entry(EntryKind::TopUp, "25.50")));
        assert_eq!(applied.outcomes, [Ok(Reply::Entered(2, Money(26_500_000)))]);
        let entries = ledger(&applied);
        assert_eq!(
            (entries.len(), entries[0].number, &entries[0].author),
            (1, 2, &propose(1, 1, Command::Tick).principal)
        );
        let applied = run(&mut state, propose(1, 91, manual_entry(EntryKind::Adjustment, "-0.000001")));
        assert_eq!(applied.outcomes, [Ok(Reply::Entered(3, Money(26_499_999)))]);
        assert!(
            applied
                .archive
                .iter()
                .any(|archived| matches!(archived.record.payload, ArchivePayload::Audit(_)))
        );
    }

    #[test]
    fn invalid_entries_and_overdrafts_are_refused() {
        let mut state = with_account("1.00");
        for (seq, (kind, amount)) in [
            (EntryKind::TopUp, "0"),
            (EntryKind::TopUp, "-1"),
            (EntryKind::Refund, "0"),
            (EntryKind::Adjustment, "0"),
            (EntryKind::Opening, "1"),
            (EntryKind::Call, "1"),
            (EntryKind::TopUp, "9223372036854.775807"),
        ]
        .into_iter()
        .enumerate()
        {
            let outcome =
                &run(&mut state, propose(1, 90 + seq as u64, manual_entry(kind, amount))).outcomes[0];
            assert!(matches!(outcome, Err(Refusal::Invalid { .. })), "{kind:?} {amount}: {outcome:?}");
        }
        let applied = run(&mut state, propose(1, 99, manual_entry(EntryKind::Adjustment, "-1.000001")));
        assert_eq!(applied.outcomes, [Err(Refusal::NoCredit)]);
        assert_eq!(state.billing.accounts[&ACME].balance, Money(1_000_000));
    }

    #[test]
    fn rerating_a_call_posts_the_difference_once() {
        let mut state = with_account("0.10");
        let correction =
            Correction { payer: ACME, cdr: "1-1".into(), amount: Money(-250_000), corrects: None };
        let rerate = |after| Command::Rerate {
            tenant: ACME,
            after,
            corrections: vec![correction.clone()],
            reason: "a new list".into(),
        };
        let done = run(&mut state, propose(1, 90, rerate(0)));
        assert_eq!((&done.outcomes[..], ledger(&done).len()), (&[Ok(Reply::Done)][..], 1));
        // The difference is owed even if it takes the balance below the credit limit.
        assert_eq!(state.billing.accounts[&ACME].balance, Money(-150_000));
        let again = run(&mut state, propose(1, 91, rerate(0)));
        assert!(matches!(again.outcomes[0], Err(Refusal::Exists(_))), "{again:?}");
        let other_payer = Correction { payer: TenantId(2), ..correction.clone() };
        let (tenant, reason) = (ACME, "a new list".to_owned());
        let wrong =
            Command::Rerate { tenant, after: 1, corrections: vec![correction.clone(), other_payer], reason };
        assert!(run(&mut state, propose(1, 92, wrong)).outcomes[0].is_err());
        assert_eq!(state.billing.accounts[&ACME].balance, Money(-150_000), "corrections are atomic");
    }

    #[test]
    fn the_low_balance_warning_fires_once_when_the_threshold_is_crossed() {
        let mut state = with_account("1.00");
        let mut config = state.tenant(ACME).unwrap().clone();
        config.account.as_mut().unwrap().warn_below = Some(Money(500_000));
        run(&mut state, propose(1, 80, configure(vec![crate::config::ConfigChange::tenant(config)])));
        let warnings: Vec<usize> = [(90, "-0.40"), (91, "-0.20"), (92, "-0.10"), (93, "1"), (94, "-1")]
            .map(|(seq, amount)| {
                run(&mut state, propose(1, seq, manual_entry(EntryKind::Adjustment, amount))).events.len()
            })
            .to_vec();
        assert_eq!(warnings, [0, 1, 0, 0, 1]);
    }
}
