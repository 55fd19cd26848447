//! Finds the lines that credit a collection file or return one of its debits, so that their money counts once.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use tandem_state::billing::money::Money;
use tandem_state::commerce::Payment;
use tandem_state::commerce::bank::{BankCredit, Purpose, is_same_account};
use tandem_state::commerce::debit::{DebitScheme, Debits};
use tandem_state::{State, TenantId};

use super::days_between;
use crate::collection_file::{collection_reference, debit_reference};

/// The days from a collection date to its credit. Banks move a date over weekends and holidays.
const CREDIT_DAYS: RangeInclusive<i64> = -1..=6;

type Member<'a> = (TenantId, &'a Payment);

/// A seller's debits by file, and those that the lines of one import have taken.
pub struct Collections<'a> {
    files: BTreeMap<u64, Vec<Member<'a>>>,
    /// The debits of the tenants that this cluster books for, by their references.
    by_reference: BTreeMap<String, Member<'a>>,
    /// The tenants that are moving or gone. A line that would change their balance is left for staff.
    absent: BTreeSet<TenantId>,
    credited: BTreeSet<u64>,
    returned: BTreeSet<u64>,
}

/// The words of a line that can be Tandem's references. Some banks put `EREF+` or a line break next to one.
fn references(line: &BankCredit) -> BTreeSet<String> {
    let text = format!("{} {}", line.text, line.reference).to_ascii_uppercase();
    let at = |(at, _): (usize, &str)| {
        let (prefix, rest) = text.get(at..)?.split_at_checked(2)?;
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        (!digits.is_empty()).then(|| format!("{prefix}{digits}"))
    };
    text.match_indices('D').filter_map(at).collect()
}

impl<'a> Collections<'a> {
    pub fn of(state: &'a State, owner: TenantId) -> Collections<'a> {
        let files = Debits::of(state).collections(owner);
        let is_absent = |tenant: &TenantId| state.tenant(*tenant).is_none() || state.is_moving(*tenant);
        let absent =
            BTreeSet::from_iter(files.values().flatten().map(|(tenant, _)| *tenant).filter(is_absent));
        let present = files.values().flatten().filter(|(tenant, _)| !absent.contains(tenant));
        let by_reference = present.map(|member| (debit_reference(member.1.id), *member)).collect();
        Collections { files, by_reference, absent, credited: BTreeSet::new(), returned: BTreeSet::new() }
    }

    /// The debit that a line names, if it names only one.
    fn named(&self, line: &BankCredit) -> Option<Member<'a>> {
        let mut named = references(line).into_iter().filter_map(|word| self.by_reference.get(&word).copied());
        named.next().filter(|_| named.next().is_none() && line.currency == DebitScheme::Sepa.currency())
    }

    /// Whether a line is about a debit, and so takes back no transfer.
    pub(super) fn concerns(&self, line: &BankCredit) -> bool {
        self.named(line).is_some()
    }

    /// The files whose remaining debits add up to a line's amount, with those debits.
    fn fitting(&self, line: &BankCredit) -> impl Iterator<Item = (u64, Vec<Member<'a>>)> {
        let files = self.files.iter().filter(|_| line.currency == DebitScheme::Sepa.currency());
        files.filter_map(|(id, members)| {
            let remaining = members.iter().copied().filter(|(_, one)| !self.credited.contains(&one.id));
            let credited = Debits::credited_by(remaining, line.amount)?;
            let is_stuck =
                |(tenant, one): &Member<'_>| self.absent.contains(tenant) && one.finished.is_none();
            (!credited.iter().any(is_stuck)).then_some((*id, credited))
        })
    }

    fn take_file(&mut self, (id, members): (u64, Vec<Member<'a>>)) -> Purpose {
        self.credited.extend(members.iter().map(|(_, one)| one.id));
        Purpose::Collection(id)
    }

    /// The purpose of an incoming line that has the reference of a debit, or of a file or all of its debits.
    pub(super) fn take_named_credit(&mut self, line: &BankCredit) -> Option<Purpose> {
        let is_awaited = |(_, one): &Member<'_>| one.awaits_credit() && one.request.amount == line.amount;
        if let Some((tenant, payment)) = self.named(line).filter(is_awaited) {
            return self.credited.insert(payment.id).then_some(Purpose::Debit(tenant, payment.id));
        }
        let words = Some(references(line)).filter(|words| !words.is_empty())?;
        let is_named = |(id, members): &(u64, Vec<Member<'_>>)| {
            words.contains(&collection_reference(*id))
                || members.iter().any(|(_, one)| words.contains(&debit_reference(one.id)))
        };
        let found = self.fitting(line).find(is_named)?;
        Some(self.take_file(found))
    }

    /// The purpose of a line that has only the sum, the date and the account of one file. The amount of a single debit
    /// is too often that of another customer's transfer.
    pub(super) fn take_sum(&mut self, line: &BankCredit) -> Option<Purpose> {
        let is_likely = |(_, members): &(u64, Vec<Member<'_>>)| {
            let Some(debit) = members.get(1).and_then(|(_, one)| one.debit.as_deref()) else { return false };
            let is_own = |iban: &str| line.account.is_empty() || is_same_account(iban, &line.account);
            days_between(&debit.collect_on.to_string(), &line.date)
                .is_some_and(|days| CREDIT_DAYS.contains(&days))
                && debit.collection.as_ref().is_some_and(|file| is_own(&file.iban))
        };
        let [only] = <[_; 1]>::try_from(Vec::from_iter(self.fitting(line).filter(is_likely))).ok()?;
        Some(self.take_file(only))
    }

    /// The purpose of an outgoing line that names a debit. Any amount beyond the debit's is the banks' fee.
    pub(super) fn take_return(&mut self, line: &BankCredit) -> Option<Purpose> {
        let (tenant, payment) = self.named(line).filter(|(_, one)| one.can_come_back())?;
        let fee = Some(line.amount.minus(payment.request.amount)).filter(|fee| *fee >= Money(0))?;
        self.returned.insert(payment.id).then_some(Purpose::Return(tenant, payment.id, fee))
    }

    /// Whether an outgoing line has the amount of a debit that was returned by hand, so that staff must look at it.
    pub(super) fn may_be_return(&self, line: &BankCredit) -> bool {
        let awaits_line = |one: &Payment| one.is_returned() && one.can_come_back();
        self.concerns(line)
            || self
                .by_reference
                .values()
                .any(|(_, one)| awaits_line(one) && one.request.amount == line.amount)
    }

    /// The purpose of a line that staff call a collection: the file with its sum whose date is nearest.
    pub fn file_for(&self, line: &BankCredit) -> Option<Purpose> {
        let nearest = self.fitting(line).min_by_key(|(_, members)| distance(members.first(), line))?;
        Some(Purpose::Collection(nearest.0))
    }

    /// The purpose of a line that staff assign to a tenant, if it fits one of the tenant's debits. A return may include
    /// a fee only if staff name the invoice.
    pub fn debit_for(
        &self,
        line: &BankCredit,
        is_outgoing: bool,
        (tenant, invoice): (TenantId, &str),
    ) -> Option<Purpose> {
        let fits = |member: &&Member<'_>| {
            let (one, is_exact) = (member.1, member.1.request.amount == line.amount);
            let awaits_line = match is_outgoing {
                true => {
                    one.can_come_back()
                        && (is_exact || (!invoice.is_empty() && one.request.amount < line.amount))
                }
                false => {
                    one.awaits_credit() && is_exact && distance(Some(member), line) <= *CREDIT_DAYS.end()
                }
            };
            awaits_line
                && (member.0, &one.currency) == (tenant, &line.currency)
                && (invoice.is_empty() || one.request.invoice == invoice)
        };
        let own = self.by_reference.values().filter(fits);
        let (_, one) = own.min_by_key(|member| (!member.1.is_returned(), distance(Some(member), line)))?;
        Some(match is_outgoing {
            true => Purpose::Return(tenant, one.id, line.amount.minus(one.request.amount)),
            false => Purpose::Debit(tenant, one.id),
        })
    }
}

/// The days between a debit's collection date and a line.
fn distance(member: Option<&Member<'_>>, line: &BankCredit) -> i64 {
    let day = member.and_then(|(_, one)| one.debit.as_ref()).map(|debit| debit.collect_on.to_string());
    day.and_then(|day| days_between(&day, &line.date)).map_or(i64::MAX, i64::abs)
}
