//! Sealed invoices: old, paid ones whose rows are in a bundle (decision 0164). The state keeps only what `apply` and
//! the audit need of them, in about 20 bytes each.

use std::ops::{Bound, Range};
use std::sync::Arc;

use tandem_encoding::Record;

use super::money::Money;
use super::receivable::REOPENED_MS;
use super::{Billing, Claims, Corrected, NumberSeries};
use crate::bounds::DAY_MS;
use crate::config::{Common, Invoice, Kind, Reference};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::OrdMap;

/// The sealed invoices of one tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SealedInvoices {
    #[n(1)]
    pub(super) total: Money,
    #[n(2)]
    pub(super) tax: Money,
    #[n(3)]
    series: Vec<Series>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct Series {
    #[n(1)]
    prefix: String,
    #[n(2)]
    issuer: String,
    #[n(3)]
    stubs: Vec<Stub>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
struct Stub {
    /// The digits of its number.
    #[n(1)]
    nth: u32,
    /// The day of its issue, in UTC and since 1970.
    #[n(2)]
    day: u32,
    /// Its ledger entries.
    #[n(3)]
    first: u32,
    #[n(4)]
    last: u32,
}

impl Stub {
    /// With the prefix of its number. `None` if a stub cannot stand for it.
    fn of(invoice: &Invoice) -> Option<(&str, Stub)> {
        let coverage = invoice.coverage.as_ref().filter(|one| one.legacy.is_none())?;
        let numbers =
            [NumberSeries::nth_of(&invoice.number)?, invoice.made.0 / DAY_MS, coverage.first, coverage.last];
        let [nth, day, first, last] = numbers.map(|number| u32::try_from(number).ok());
        let (prefix, stub) =
            (prefix_of(&invoice.number), Stub { nth: nth?, day: day?, first: first?, last: last? });
        (stub.number(prefix) == invoice.number).then_some((prefix, stub))
    }

    fn number(&self, prefix: &str) -> String {
        format!("{prefix}{:08}", self.nth)
    }
}

fn prefix_of(number: &str) -> &str {
    number.trim_end_matches(|c: char| c.is_ascii_digit())
}

/// The key of a number's block, and its place there.
fn place_of(number: &str) -> Option<(&str, usize)> {
    let (block, digits) = number.split_at_checked(number.len().checked_sub(2)?)?;
    Some((block, digits.parse().ok().filter(|_| !digits.starts_with('+'))?))
}

impl SealedInvoices {
    fn stubs(&self) -> impl Iterator<Item = (&Series, &Stub)> {
        self.series.iter().flat_map(|series| series.stubs.iter().map(move |stub| (series, stub)))
    }

    /// The numbers of those that may have been issued in a period.
    pub fn numbers(&self, period: Range<ClusterTime>) -> impl Iterator<Item = String> {
        let days = period.start.0 / DAY_MS..=period.end.0 / DAY_MS;
        let issued = self.stubs().filter(move |(_, stub)| days.contains(&u64::from(stub.day)));
        issued.map(|(series, stub)| stub.number(&series.prefix))
    }

    /// The number of the one that has a charge.
    pub(super) fn number_with(&self, charge: &Corrected) -> Option<String> {
        let has = |(series, stub): &(&Series, &Stub)| {
            (u64::from(stub.first)..=u64::from(stub.last)).contains(&charge.entry)
                && charge.treatment.as_ref().is_none_or(|treatment| treatment.issuer == series.issuer)
        };
        self.stubs().find(has).map(|(series, stub)| stub.number(&series.prefix))
    }
}

impl Billing {
    pub fn owner_of_sealed(&self, number: &str) -> Option<TenantId> {
        let (block, at) = place_of(number)?;
        self.sealed_owners.get(block)?.get(at).copied().filter(|owner| *owner != TenantId::PROVIDER)
    }

    /// The tenant of an invoice or credit note, sealed or not.
    pub fn owner_of_invoice(&self, common: &Common, number: &str) -> Option<TenantId> {
        let known = common.find::<Invoice>(TenantId::PROVIDER, number);
        known.map(|invoice| invoice.tenant).or_else(|| self.owner_of_sealed(number))
    }

    /// The number of the invoice that has a charge, sealed or not.
    pub fn number_with(&self, common: &Common, tenant: TenantId, charge: &Corrected) -> Option<String> {
        let known = common.invoice_with(tenant, charge).map(|invoice| invoice.number.clone());
        known.or_else(|| self.sealed.get(&tenant)?.number_with(charge))
    }

    /// The sealed numbers that follow `after`, in order, each with its tenant.
    pub fn sealed_after<'a>(&'a self, after: &'a str) -> impl Iterator<Item = (String, TenantId)> + 'a {
        let start = place_of(after).map_or("", |(block, _)| block);
        let blocks = self.sealed_owners.range::<_, str>((Bound::Included(start), Bound::Unbounded));
        let all = blocks.flat_map(|(block, owners)| {
            let sealed = owners.iter().enumerate().filter(|(_, owner)| **owner != TenantId::PROVIDER);
            sealed.map(move |(at, owner)| (format!("{block}{at:02}"), *owner))
        });
        all.filter(move |(number, _)| number.as_str() > after)
    }

    /// The numbers of a tenant's sealed invoices that may have been unpaid just before a time.
    pub fn sealed_unpaid_before(
        &self,
        now: ClusterTime,
        tenant: TenantId,
        time: ClusterTime,
    ) -> impl Iterator<Item = String> {
        let own = self.sealed.get(&tenant).filter(|_| now.since_ms(time) >= REOPENED_MS);
        own.into_iter().flat_map(move |own| own.numbers(ClusterTime(0)..time))
    }

    /// A tenant's invoices that can leave the state, oldest first, as their bundle will have them.
    pub fn sealable<'a>(
        &'a self,
        common: &'a Common,
        tenant: TenantId,
    ) -> impl Iterator<Item = Invoice> + 'a {
        let old = common.invoices_of(tenant).take_while(|one| common.time.since_ms(one.made) >= REOPENED_MS);
        old.filter_map(move |invoice| self.as_sealed(common, invoice))
    }

    /// An invoice stays for as long as `apply` may need more of it than a stub.
    fn as_sealed(&self, common: &Common, invoice: &Invoice) -> Option<Invoice> {
        let (tenant, number, (prefix, _)) = (invoice.tenant, &invoice.number, Stub::of(invoice)?);
        let changes = self.claims_on(tenant).map(|claims| claims.changes_of(number)).unwrap_or_default();
        let touched = changes.last().map_or(invoice.made, |change| change.since.max(invoice.made));
        let is_settled = common.time.since_ms(touched) >= REOPENED_MS
            && !self.receivables.contains_key(&(tenant, number.clone()))
            && !self.written_off.contains_key(number);
        let own = Reference { kind: Kind::Invoice, key: number.clone() };
        let is_plain = invoice.corrects.is_empty()
            && !invoice.has_open_fault()
            && !invoice.awaits_backfill()
            && common.referring_to(TenantId::PROVIDER, &own).next().is_none();
        // The next number of its series and the next period of its tenant follow from the latest invoices.
        let later = (Bound::Excluded((TenantId::PROVIDER, number.clone())), Bound::Unbounded);
        let is_followed = common
            .config()
            .invoices
            .range(later)
            .next()
            .is_some_and(|((_, next), _)| prefix_of(next) == prefix)
            && common
                .invoices_of(tenant)
                .rev()
                .any(|one| one.until >= invoice.until && one.made > invoice.made);
        let is_at_rest = !common.is_staged(tenant) && !common.is_moving(tenant);
        let unpaid = invoice.unpaid.iter().chain(changes).copied().collect();
        (is_settled && is_plain && is_followed && is_at_rest).then(|| Invoice { unpaid, ..invoice.clone() })
    }

    /// Takes an invoice out of the state, if it can leave.
    pub(crate) fn seal(&mut self, common: &mut Common, tenant: TenantId, number: &str) -> Option<Invoice> {
        let stored = common.find::<Invoice>(TenantId::PROVIDER, number).filter(|one| one.tenant == tenant)?;
        let invoice = self.as_sealed(common, stored)?;
        let (prefix, stub) = Stub::of(&invoice)?;
        let own = Arc::make_mut(self.sealed.entry(tenant).or_default());
        (own.total, own.tax) = (own.total.plus(invoice.total), own.tax.plus(invoice.tax()));
        match own.series.iter_mut().find(|one| one.prefix == prefix && one.issuer == invoice.issuer) {
            Some(series) => series.stubs.push(stub),
            None => own.series.push(Series {
                prefix: prefix.into(),
                issuer: invoice.issuer.clone(),
                stubs: vec![stub],
            }),
        }
        set_owner(&mut self.sealed_owners, number, tenant);
        self.claims_mut(tenant).into_iter().for_each(|claims| claims.forget(number));
        common.take_resource::<Invoice>(TenantId::PROVIDER, number);
        Some(invoice)
    }

    /// Whether the sealed invoice of this number is of the same day, issuer and ledger entries.
    pub(crate) fn is_sealed_copy(&self, invoice: &Invoice) -> bool {
        let own = self.owner_of_sealed(&invoice.number).and_then(|owner| self.sealed.get(&owner));
        let is_same = |(series, stub): (&Series, &Stub)| {
            series.issuer == invoice.issuer && Stub::of(invoice) == Some((series.prefix.as_str(), *stub))
        };
        own.is_some_and(|own| own.stubs().any(is_same))
    }

    /// Puts an invoice into the state, in the place of the sealed one of its number.
    pub(crate) fn unseal(&mut self, common: &mut Common, invoice: &Invoice) {
        common.put_resource(TenantId::PROVIDER, invoice.clone());
        let Some(owner) = self.owner_of_sealed(&invoice.number) else { return };
        let Some(own) = self.sealed.get_mut(&owner).map(Arc::make_mut) else { return };
        (own.total, own.tax) = (own.total.minus(invoice.total), own.tax.minus(invoice.tax()));
        for Series { prefix, stubs, .. } in &mut own.series {
            stubs.retain(|stub| stub.number(prefix) != invoice.number);
        }
        own.series.retain(|series| !series.stubs.is_empty());
        if own.series.is_empty() {
            self.sealed.remove(&owner);
        }
        set_owner(&mut self.sealed_owners, &invoice.number, TenantId::PROVIDER);
    }

    pub(crate) fn reindex_sealed(&mut self) {
        self.sealed_owners = OrdMap::new();
        for (tenant, own) in &self.sealed {
            own.stubs().for_each(|(series, stub)| {
                set_owner(&mut self.sealed_owners, &stub.number(&series.prefix), *tenant)
            });
        }
    }

    fn claims_mut(&mut self, tenant: TenantId) -> Option<&mut Claims> {
        let own = self.accounts.get_mut(&tenant).map(|account| &mut account.books.claims);
        own.or_else(|| self.former_tenants.get_mut(&tenant).map(|former| &mut former.claims))
    }
}

fn set_owner(owners: &mut OrdMap<String, Arc<[TenantId; 100]>>, number: &str, owner: TenantId) {
    let Some((block, at)) = place_of(number) else { return };
    let all =
        Arc::make_mut(owners.entry(block.to_owned()).or_insert_with(|| Arc::new([TenantId::PROVIDER; 100])));
    all.get_mut(at).into_iter().for_each(|one| *one = owner);
    if all.iter().all(|one| *one == TenantId::PROVIDER) {
        owners.remove(block);
    }
}
