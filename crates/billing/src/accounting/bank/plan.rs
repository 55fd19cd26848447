//! Decides what an import does with each line: it is known, pays invoices, has another purpose, or is left for staff.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::billing::legacy::predates_dates;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{
    BankCredit, BankTransfer, NewTransfer, OUTGOING, Purpose, TransferPart, is_same_account,
};
use tandem_state::commerce::legacy::predates_bank_books;
use tandem_state::config::Invoice;
use tandem_state::{State, TenantId};

use super::payers::words;
use super::reversals::Reversals;
use super::{Accounts, Collections, Debits, Entered, Matcher, Unmatched, UnmatchedReason, is_same_payer};
use crate::accounting::invoice_numbers::plain;

/// The first word of the payer of Stripe's payouts.
const STRIPE: &str = "stripe";

/// The effects of an import.
#[derive(Debug, Default)]
pub struct Plan<'a> {
    /// The transfers that no earlier import had, by date, each with the reason if it is left for staff.
    pub new: Vec<(NewTransfer, Option<Unmatched<'a>>)>,
    /// The number of the others.
    pub known: usize,
    /// The outgoing lines that no earlier import had. One without a purpose is left for staff.
    pub outgoing: Vec<NewTransfer>,
    /// The known lines that are in no books, each with the date and the number under which it is stored.
    pub unbooked: Vec<(BankCredit, (String, u32))>,
    /// The days of which the file has fewer lines than an earlier one, so that its balance is outdated.
    pub incomplete: BTreeSet<String>,
    pub undone: Vec<Undone>,
}

/// A debit that takes back a transfer of an earlier import, that one's date and number, and whether it is booked.
pub type Undone = (BankCredit, (String, u32), bool);

/// A line that no earlier import had.
struct Fresh<'a> {
    number: u32,
    credit: BankCredit,
    /// The stored lines of its day and amount that the file lacks.
    rivals: Vec<&'a BankTransfer>,
}

struct Planner<'a, 'b> {
    state: &'a State,
    owner: TenantId,
    accounts: &'b Accounts,
    matcher: Matcher<'a>,
    /// `None` while the state machine has no books for banks.
    entered: Option<Entered<'a>>,
    collections: Collections<'a>,
    plan: Plan<'a>,
}

impl<'a> Plan<'a> {
    pub fn of(
        state: &'a State,
        (owner, accounts): (TenantId, &Accounts),
        credits: Vec<BankCredit>,
        mut debits: Debits,
    ) -> Plan<'a> {
        let entered = (!predates_bank_books(state)).then(|| Entered::of(state, owner, None));
        let (matcher, plan) = (Matcher::new(state, owner), Plan::default());
        let collections = Collections::of(state, owner);
        let mut planner = Planner { state, owner, accounts, matcher, entered, collections, plan };
        let lines = Vec::from_iter(debits.reversals.iter().chain(&debits.others).cloned());
        for lines in [&mut debits.reversals, &mut debits.others] {
            lines.retain(|line| !planner.collections.concerns(line));
        }
        // Staff must look at a debit that may undo a customer's payment.
        let (mut doubtful, mut reversals) = (debits.reversals.clone(), Reversals::of(debits));
        let count = credits.len();
        for line in planner.fresh("", credits) {
            let debit = reversals.take(&line.credit);
            planner.add_credit(line, debit.is_some());
            doubtful.extend(debit);
        }
        let (known, undone) = (count - planner.plan.new.len(), reversals.of_earlier(state, owner));
        doubtful.extend(undone.iter().map(|(debit, ..)| debit.clone()));
        if planner.entered.is_some() {
            for line in planner.fresh(OUTGOING, lines) {
                let is_doubtful = doubtful.contains(&line.credit);
                planner.add_debit(line, is_doubtful);
            }
        }
        Plan { known, undone, ..planner.plan }
    }
}

impl<'a> Planner<'a, '_> {
    /// Leaves out the lines that are stored, and numbers the others, by day and account.
    fn fresh(&mut self, direction: &str, lines: Vec<BankCredit>) -> Vec<Fresh<'a>> {
        let (state, owner) = (self.state, self.owner);
        let mut groups = BTreeMap::<(String, Option<(&str, &str)>), Vec<BankCredit>>::new();
        for line in lines {
            let account =
                self.accounts.of_line(&line).map(|(one, _)| (one.name.as_str(), one.currency.as_str()));
            groups.entry((line.date.clone(), account)).or_default().push(line);
        }
        let (mut fresh, mut numbers) = (Vec::new(), BTreeMap::<String, u32>::new());
        for ((date, _), lines) in groups {
            let key = format!("{direction}{date}");
            let stored = || state.commerce.transfers_on(owner, &key);
            let has_books = |one: &BankTransfer| state.commerce.account_books(owner, one.account).is_some();
            let account = lines.first().and_then(|line| self.accounts.of_line(line));
            let is_of_account = |(_, one): &(u32, &BankTransfer)| {
                !has_books(one)
                    || account.is_none_or(|(account, is_certain)| !is_certain || account.id == one.account)
            };
            let pairs = Pairs::of(lines, stored().filter(is_of_account).collect(), !direction.is_empty());
            let unbooked = pairs.known.into_iter().filter(|(_, (_, one))| !has_books(one));
            self.plan.unbooked.extend(unbooked.map(|(line, (number, _))| (line, (key.clone(), number))));
            let lacking = || pairs.lacking.iter().map(|(_, one)| *one);
            if pairs.new.is_empty() && lacking().any(|one| one.purpose != Some(Purpose::Duplicate)) {
                self.plan.incomplete.insert(date);
            }
            let last = numbers
                .entry(key.clone())
                .or_insert_with(|| stored().next_back().map_or(0, |(last, _)| last));
            for credit in pairs.new {
                *last = last.saturating_add(1);
                let rivals = lacking().filter(|one| one.credit.amount == credit.amount).collect();
                fresh.push(Fresh { number: *last, credit, rivals });
            }
        }
        fresh
    }

    fn add_credit(&mut self, Fresh { number, credit, rivals }: Fresh<'a>, is_reversed: bool) {
        let state = self.state;
        let is_new = !is_reversed && rivals.is_empty();
        let collected = is_new.then(|| self.collections.take_named_credit(&credit)).flatten();
        let entered = self.entered.as_mut().filter(|_| is_new);
        let mut purpose = collected.or_else(|| entered?.take(false, &credit));
        let hold = |reason, parts: &[TransferPart]| {
            let invoice =
                parts.first().and_then(|part| state.find::<Invoice>(TenantId::PROVIDER, &part.invoice));
            (Vec::new(), Some(Unmatched::of(reason, invoice)))
        };
        // Two formats can word one transfer differently, and a part payment would match twice.
        let has_paid = |part: &TransferPart| {
            rivals.iter().any(|one| one.payments.iter().any(|(tenant, _)| *tenant == part.tenant))
        };
        let (parts, unmatched) = match self.matcher.parts_of(&credit) {
            _ if purpose.is_some() => (Vec::new(), None),
            found if is_reversed => hold(UnmatchedReason::Reversed, &found.unwrap_or_default()),
            Ok(parts) if parts.iter().any(has_paid) => hold(UnmatchedReason::PossibleDuplicate, &parts),
            // It names a debit that another line has credited, or whose file was cancelled.
            Ok(parts) if self.collections.concerns(&credit) => {
                hold(UnmatchedReason::PossibleDuplicate, &parts)
            }
            Ok(parts) => (parts, None),
            Err(unmatched) => {
                let may_be_payout = unmatched.reason == UnmatchedReason::NoInvoice && rivals.is_empty();
                purpose = self.payout(&credit).filter(|_| may_be_payout);
                // A batch's text has its number of debits, which can look like an invoice's.
                if purpose.is_none() && rivals.is_empty() {
                    purpose = self.collections.take_sum(&credit);
                }
                (Vec::new(), Some(unmatched).filter(|_| purpose.is_none()))
            }
        };
        parts.iter().for_each(|part| self.matcher.pay(part));
        if let Some(Purpose::Payment(tenant, id)) = purpose {
            self.matcher.linked.insert((tenant, id));
        }
        let is_reversed = is_reversed && !predates_dates(state);
        let may_be_duplicate =
            self.entered.is_some() && rivals.iter().any(|one| is_same_payer(&one.credit, &credit));
        let new =
            NewTransfer { number, credit, parts, is_reversed, is_outgoing: false, purpose, may_be_duplicate };
        self.plan.new.push((new, unmatched));
    }

    /// Most debits are the seller's own business, and need no staff.
    fn add_debit(&mut self, Fresh { number, credit, .. }: Fresh<'a>, is_doubtful: bool) {
        let mut purpose = self.entered.as_mut().and_then(|entered| entered.take(true, &credit));
        purpose = purpose.or_else(|| self.collections.take_return(&credit));
        let is_doubtful = is_doubtful || self.collections.may_be_return(&credit);
        let may_be_refund =
            self.entered.as_ref().is_some_and(|entered| entered.like(true, &credit).next().is_some());
        if purpose.is_none() && !is_doubtful && !may_be_refund {
            purpose = Some(self.payout(&credit).unwrap_or(Purpose::Other));
        }
        self.plan.outgoing.push(NewTransfer {
            number,
            credit,
            is_outgoing: true,
            purpose,
            ..NewTransfer::default()
        });
    }

    fn payout(&self, line: &BankCredit) -> Option<Purpose> {
        let payer = words(if line.payer.is_empty() { &line.text } else { &line.payer });
        self.entered.as_ref().filter(|_| payer.first().is_some_and(|word| word == STRIPE))?;
        let seller = self.state.tenant(self.owner).map_or("", |reseller| reseller.name.as_str());
        let gateway = self.state.gateway_of_seller(seller, &line.currency)?;
        Some(Purpose::Payout(gateway.name.clone(), Money(0)))
    }
}

/// A stored line with its number.
type Stored<'a> = (u32, &'a BankTransfer);

/// A day's lines of a file, paired one to one with the stored ones.
struct Pairs<'a> {
    known: Vec<(BankCredit, Stored<'a>)>,
    new: Vec<BankCredit>,
    lacking: Vec<Stored<'a>>,
}

impl<'a> Pairs<'a> {
    /// No tenant's balance depends on a debit, so the amount is enough for those.
    fn of(new: Vec<BankCredit>, lacking: Vec<Stored<'a>>, by_amount: bool) -> Pairs<'a> {
        let mut pairs = Pairs { known: Vec::new(), new, lacking };
        // The closest likeness goes first, so that a weaker one does not take another line's partner.
        for likeness in [(true, true), (true, false), (false, true)] {
            pairs.pair(likeness, |_, _| true);
        }
        // Another export, or another release, can have more columns in the text.
        pairs.pair((false, false), |known, new| {
            by_amount || new.text.strip_prefix(known.text.as_str()).is_some_and(|more| more.starts_with(' '))
        });
        pairs
    }

    fn pair(
        &mut self,
        (by_reference, by_text): (bool, bool),
        fits: impl Fn(&BankCredit, &BankCredit) -> bool,
    ) {
        let key = |credit: &BankCredit| {
            let reference = if by_reference { credit.reference.clone() } else { String::new() };
            let text = if by_text { plain(&credit.text) } else { String::new() };
            (credit.amount, credit.currency.clone(), reference, text)
        };
        let mut alike = BTreeMap::<_, Vec<Stored<'a>>>::new();
        for stored in self.lacking.drain(..) {
            alike.entry(key(&stored.1.credit)).or_default().push(stored);
        }
        for credit in std::mem::take(&mut self.new) {
            let is_comparable = by_text || !by_reference || !credit.reference.is_empty();
            let partner = alike.get_mut(&key(&credit)).filter(|_| is_comparable).and_then(|candidates| {
                let at = candidates.iter().position(|(_, known)| {
                    can_be_same(&known.credit, &credit) && fits(&known.credit, &credit)
                })?;
                Some(candidates.remove(at))
            });
            match partner {
                Some(partner) => self.known.push((credit, partner)),
                None => self.new.push(credit),
            }
        }
        self.lacking = alike.into_values().flatten().collect();
    }
}

/// Whether no fact that both have differs. A table often lacks the reference and the account, and shortens names.
fn can_be_same(one: &BankCredit, other: &BankCredit) -> bool {
    let is_open = |one: &str, other: &str| one.is_empty() || other.is_empty() || one == other;
    is_open(&one.reference, &other.reference)
        && (is_open(&one.account, &other.account) || is_same_account(&one.account, &other.account))
        && is_same_payer(one, other)
}
